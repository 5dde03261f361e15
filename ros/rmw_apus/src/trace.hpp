/* SPDX-License-Identifier: Apache-2.0 */
/* The tracepoints of `ros2 trace`, as far as the installed tracetools has them. */
#ifndef RMW_APUS_SRC_TRACE_HPP
#define RMW_APUS_SRC_TRACE_HPP

#include <apus/apus.h>
#include <tracetools/tracetools.h>

#include <chrono>
#include <optional>

#ifdef TRACETOOLS_TRACEPOINT
#define RMW_APUS_TRACE TRACETOOLS_TRACEPOINT
#else
#define RMW_APUS_TRACE TRACEPOINT
#endif

#ifdef RMW_APUS_TRACES_SERVICES
#define RMW_APUS_TRACE_SERVICE RMW_APUS_TRACE
#else
#define RMW_APUS_TRACE_SERVICE(...) ((void)0)
#endif

namespace rmw_apus
{

/** Before version 8.4, tracetools reads 24 bytes of a gid, also where rmw has 16. */
struct TracedGid {
	apus_guid guid;
	uint8_t padding[8]{};
};

inline int64_t wall_time_ns()
{
	return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch())
		.count();
}

/** Returns the source time that the message must have, because that links it to its takes in a trace. */
inline std::optional<int64_t> trace_publish([[maybe_unused]] const void *publisher,
					    [[maybe_unused]] const void *message)
{
#ifdef RMW_APUS_TRACES_TIME
	if (TRACETOOLS_TRACEPOINT_ENABLED(rmw_publish)) {
		const int64_t time_ns = wall_time_ns();

		TRACETOOLS_DO_TRACEPOINT(rmw_publish, publisher, message, time_ns);
		return time_ns;
	}
#else
	RMW_APUS_TRACE(rmw_publish, message);
#endif
	return {};
}

} // namespace rmw_apus

#endif
