/* SPDX-License-Identifier: Apache-2.0 */
/* Plain UDP on a participant's network; see <apus/udp.h>. */
#ifndef APUS_CPP_UDP_HPP
#define APUS_CPP_UDP_HPP

#include <apus/cpp/waitset.hpp>
#include <apus/udp.h>

namespace apus
{

/** The members of apus_udp_options. Used during creation only. */
struct UdpOptions {
	uint32_t port = 0;
	const char *group = nullptr;
	const char *source = nullptr;
	size_t queue_length = 0;
	uint32_t worker_idx = 0;
	const char *interface = nullptr;
};

/** The members of apus_udp_group. Used during Udp::join() only. */
struct UdpGroup {
	const char *address = nullptr;
	uint32_t port = 0;
	const char *source = nullptr;
	const char *interface = nullptr;
};

/** What one Udp::receive() has lent. The bytes are valid until the next one. */
class Datagrams
{
public:
	const apus_datagram *begin() const noexcept { return all_; }
	const apus_datagram *end() const noexcept { return all_ + size(); }
	const apus_datagram &operator[](size_t idx) const noexcept { return all_[idx]; }
	size_t size() const noexcept { return code_ > 0 ? static_cast<size_t>(code_) : 0; }
	bool empty() const noexcept { return code_ <= 0; }
	Status status() const noexcept { return Status(code_); }
	/** The index of a datagram's group, or APUS_UDP_NO_GROUP. */
	int group(size_t idx) const noexcept { return apus_datagram_group(&all_[idx]); }

private:
	friend class Udp;

	explicit Datagrams(apus_udp *udp) noexcept
	{
		code_ = apus_udp_receive(udp, all_, APUS_UDP_BURST_MAX);
	}

	int code_;
	apus_datagram all_[APUS_UDP_BURST_MAX];
};

class Udp : public detail::Child<apus_udp, apus_udp_close>
{
public:
	using Child::Child;

	static Result<Udp> create(const Participant &participant, const UdpOptions &options = {})
	{
		const apus_udp_options native = {
			sizeof(native), options.port,         options.worker_idx, options.group,
			options.source, options.queue_length, options.interface};
		apus_udp *handle;

		if (int code = apus_udp_open(participant.native(), &native, &handle))
			return Error(code);
		return Udp(handle, participant.share());
	}
	explicit Udp(const Participant &participant, const UdpOptions &options = {})
	    : Udp(create(participant, options).value())
	{
	}

	/** Joins one more group, and returns its index. */
	Result<int> join(const UdpGroup &group) const
	{
		const apus_udp_group native_group = {sizeof(native_group), group.address,
						     group.port, group.source, group.interface};
		const int code = apus_udp_join(native(), &native_group);

		if (code < 0)
			return Error(code);
		return code;
	}
	Status leave(int group_idx) const noexcept
	{
		return Status(apus_udp_leave(native(), group_idx));
	}

	[[nodiscard]] Datagrams receive() const noexcept { return Datagrams(native()); }
	Status send(const sockaddr *to, const void *bytes, size_t length) const noexcept
	{
		return Status(apus_udp_send(native(), to, bytes, length));
	}
	uint16_t port() const noexcept { return apus_udp_port(native()); }
	uint64_t dropped() const noexcept { return apus_udp_dropped(native()); }
	/** A condition for a WaitSet, which is true while the port has a datagram. */
	Result<Condition> condition() const
	{
		apus_condition *handle;

		if (int code = apus_udp_condition(native(), &handle))
			return Error(code);
		return Condition(handle);
	}
};

} // namespace apus

#endif
