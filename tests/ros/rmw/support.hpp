/* SPDX-License-Identifier: Apache-2.0 */
/* The generated messages and their layouts. */
#ifndef APUS_TESTS_RMW_SUPPORT_HPP
#define APUS_TESTS_RMW_SUPPORT_HPP

#include <messages.hpp>
#include <rosidl_typesupport_introspection_cpp/message_type_support_decl.hpp>
#include <rosidl_typesupport_introspection_cpp/service_type_support_decl.hpp>

#include <csetjmp>
#include <cstdarg>

#include "core/codec.hpp"
#include "core/service.hpp"
#include "core/topic.hpp"

extern "C" {
#include <cmocka.h>
}

template <class Message> rmw_apus::Layout layout()
{
	return rmw_apus::layout_of(
		rosidl_typesupport_introspection_cpp::get_message_type_support_handle<Message>());
}

/** The code of the Error that a call throws, or 0. */
template <class Call> int error_of(Call call)
{
	try {
		call();
	} catch (const rmw_apus::Error &error) {
		return error.code;
	}
	return 0;
}

int run_codec_tests();

#endif
