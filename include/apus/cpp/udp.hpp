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
		const apus_udp_options native = {sizeof(native),     options.port,
						 options.worker_idx, options.group,
						 options.source,     options.queue_length};
		apus_udp *handle;

		if (int code = apus_udp_open(participant.native(), &native, &handle))
			return Error(code);
		return Udp(handle, participant.share());
	}
	explicit Udp(const Participant &participant, const UdpOptions &options = {})
	    : Udp(create(participant, options).value())
	{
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
