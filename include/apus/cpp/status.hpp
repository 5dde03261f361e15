/* SPDX-License-Identifier: Apache-2.0 */
/* Statuses and counters as values. <apus/status.h> and docs/reference/counters.md describe them. */
#ifndef APUS_CPP_STATUS_HPP
#define APUS_CPP_STATUS_HPP

#include <apus/cpp/result.hpp>
#include <apus/participant.h>
#include <apus/status.h>

#include <map>

namespace apus
{

/** The counters of one entity, by name. */
using Counters = std::map<std::string, uint64_t>;

namespace detail
{

template <class Handle, class Value>
Result<Value> status_of(int (*get)(Handle *, apus_observer *, Value *), Handle *handle,
			apus_observer *observer)
{
	Value value = {};

	if (int code = get(handle, observer, &value); code < 0)
		return Error(code);
	return value;
}

/* No exception may pass through the library, so running out of memory here ends the program. */
inline void add_counter(const apus_stat *stat, void *counters) noexcept
{
	(*static_cast<Counters *>(counters))[stat->name] = stat->value;
}

template <class Visit, class Handle> Result<Counters> counters_of(Visit visit, Handle *handle)
{
	Counters counters;

	if (int code = visit(handle, add_counter, &counters); code < 0)
		return Error(code);
	return counters;
}

} // namespace detail

} // namespace apus

#endif
