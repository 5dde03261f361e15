/* SPDX-License-Identifier: Apache-2.0 */
/* Hides the differences between Fast DDS 2 (Fast CDR 1) and Fast DDS 3 (Fast CDR 2) from the peers. */
#ifndef INTEROP_FASTDDS_VERSIONS_H
#define INTEROP_FASTDDS_VERSIONS_H

#include <functional>

#include <fastcdr/Cdr.h>
#include <fastdds/dds/publisher/DataWriter.hpp>
#include <fastdds/dds/publisher/qos/DataWriterQos.hpp>
#include <fastdds/dds/topic/TopicDataType.hpp>

namespace fast = eprosima::fastdds::dds;

#if __has_include(<fastdds/config.hpp>)
#define IS_FASTDDS_3 1

#include <fastdds/config.hpp>
#include <fastdds/rtps/common/WriteParams.hpp>
#include <fastdds/rtps/transport/UDPv4TransportDescriptor.hpp>
#include <fastdds/rtps/transport/UDPv6TransportDescriptor.hpp>
#include <fastdds/rtps/transport/shared_mem/SharedMemTransportDescriptor.hpp>
#include <fastdds/utils/IPLocator.hpp>
#include <fastdds/utils/md5.hpp>

namespace rtps = eprosima::fastdds::rtps;
using eprosima::fastdds::MD5;
constexpr auto plain_cdr = eprosima::fastcdr::CdrVersion::XCDRv1;

inline size_t serialized_bytes(const eprosima::fastcdr::Cdr &cdr)
{
	return cdr.get_serialized_data_length();
}

inline auto &heartbeat_period(fast::DataWriterQos &qos)
{
	return qos.reliable_writer_qos().times.heartbeat_period;
}

/* Gives a type the interface of Fast DDS 2. */
class PeerType : public fast::TopicDataType
{
      public:
	virtual bool serialize(void *data, rtps::SerializedPayload_t *payload) = 0;
	virtual bool deserialize(rtps::SerializedPayload_t *payload, void *data) = 0;
	virtual std::function<uint32_t()> getSerializedSizeProvider(void *data) = 0;
	virtual void *createData() = 0;
	virtual void deleteData(void *data) = 0;
	virtual bool getKey(void *data, rtps::InstanceHandle_t *handle, bool force_md5) = 0;

	void describe(const char *name, uint32_t max_bytes, bool has_key)
	{
		set_name(name);
		max_serialized_type_size = max_bytes;
		is_compute_key_provided = has_key;
	}

	bool serialize(const void *data, rtps::SerializedPayload_t &payload,
		       fast::DataRepresentationId_t) final
	{
		return serialize(const_cast<void *>(data), &payload);
	}

	bool deserialize(rtps::SerializedPayload_t &payload, void *data) final
	{
		return deserialize(&payload, data);
	}

	uint32_t calculate_serialized_size(const void *data, fast::DataRepresentationId_t) final
	{
		return getSerializedSizeProvider(const_cast<void *>(data))();
	}

	void *create_data() final
	{
		return createData();
	}

	void delete_data(void *data) final
	{
		deleteData(data);
	}

	bool compute_key(const void *data, rtps::InstanceHandle_t &handle, bool force_md5) final
	{
		return getKey(const_cast<void *>(data), &handle, force_md5);
	}

	bool compute_key(rtps::SerializedPayload_t &payload, rtps::InstanceHandle_t &handle,
			 bool force_md5) final
	{
		void *data = createData();
		const bool has_key =
			deserialize(&payload, data) && getKey(data, &handle, force_md5);

		deleteData(data);
		return has_key;
	}
};

#else
#define IS_FASTDDS_3 0

#include <fastdds/rtps/transport/UDPv4TransportDescriptor.h>
#include <fastdds/rtps/transport/UDPv6TransportDescriptor.h>
#include <fastdds/rtps/transport/shared_mem/SharedMemTransportDescriptor.h>
#include <fastrtps/config.h>
#include <fastrtps/utils/IPLocator.h>
#include <fastrtps/utils/md5.h>

#define FASTDDS_VERSION_STR FASTRTPS_VERSION_STR

namespace rtps = eprosima::fastrtps::rtps;
using eprosima::fastrtps::Duration_t;
using eprosima::fastrtps::types::ReturnCode_t;
constexpr auto RETCODE_OK = ReturnCode_t::RETCODE_OK;
constexpr auto plain_cdr = eprosima::fastcdr::Cdr::DDS_CDR;

inline size_t serialized_bytes(const eprosima::fastcdr::Cdr &cdr)
{
	return cdr.getSerializedDataLength();
}

inline auto &heartbeat_period(fast::DataWriterQos &qos)
{
	return qos.reliable_writer_qos().times.heartbeatPeriod;
}

struct PeerType : fast::TopicDataType {
	void describe(const char *name, uint32_t max_bytes, bool has_key)
	{
		setName(name);
		m_typeSize = max_bytes;
		m_isGetKeyDefined = has_key;
		auto_fill_type_object(false);
		auto_fill_type_information(false);
	}
};
#endif

/* DataWriter::write() reports success by true in version 2, and by 0 in version 3. */
inline bool write_sample(fast::DataWriter *writer, void *sample)
{
	return static_cast<bool>(writer->write(sample)) != IS_FASTDDS_3;
}

#endif
