/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The C++17 interface of Apus: inline wrappers of the C API. docs/guides/cpp.md is its guide.
 *
 * Each member has the thread rule and the error codes of the C call that it wraps. Members that
 * are noexcept do not allocate either, except for a value of `apus-idlc --cpp`, and to grow the memory
 * that each thread keeps for conversions and ranges. A moved-from object can only be assigned to or destroyed.
 */
#ifndef APUS_APUS_HPP
#define APUS_APUS_HPP

#if __cplusplus < 201703L
#error "the C++ interface of Apus needs C++17 or later: compile with -std=c++17"
#endif

#include <apus/apus.h>
#include <apus/cpp/event_queue.hpp>
#include <apus/cpp/filter.hpp>
#include <apus/cpp/listener.hpp>
#include <apus/cpp/participant.hpp>
#include <apus/cpp/qos.hpp>
#include <apus/cpp/reader.hpp>
#include <apus/cpp/request.hpp>
#include <apus/cpp/result.hpp>
#include <apus/cpp/ros.hpp>
#include <apus/cpp/type.hpp>
#include <apus/cpp/udp.hpp>
#include <apus/cpp/waitset.hpp>
#include <apus/cpp/writer.hpp>

#endif
