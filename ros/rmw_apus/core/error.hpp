/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The core is the whole plug-in but for rmw's own types, so it builds without ROS. Its calls throw
 * Error or std::bad_alloc. Any thread may call unless a class says otherwise.
 */
#ifndef RMW_APUS_CORE_ERROR_HPP
#define RMW_APUS_CORE_ERROR_HPP

#include <apus/apus.h>

#include <memory>
#include <stdexcept>
#include <string>

namespace rmw_apus
{

struct Error : std::runtime_error {
	Error(int result, const std::string &text) : std::runtime_error(text), code(result)
	{
	}

	int code; /* APUS_E… */
};

/** Passes on the result of a call of Apus, or throws. */
template <class Result> Result check(Result result)
{
	if (result < 0)
		throw Error(static_cast<int>(result), apus_last_error(static_cast<int>(result)));
	return result;
}

/** The same for an apus_ros_ call. */
template <class Result> Result check_ros(Result result)
{
	if (result < 0)
		throw Error(static_cast<int>(result), apus_ros_error());
	return result;
}

template <auto destroy> struct Deleter {
	template <class Handle> void operator()(Handle *handle) const
	{
		destroy(handle);
	}
};

template <class Handle, auto destroy> using Owned = std::unique_ptr<Handle, Deleter<destroy>>;

} // namespace rmw_apus

#endif
