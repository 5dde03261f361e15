/* SPDX-License-Identifier: Apache-2.0 */
/* Messages outside an endpoint, and the optional calls on types that Apus does not offer. */
#include "core/codec.hpp"
#include "src/glue.hpp"

#if RMW_SINCE(7, 1, 0)
#include <rmw/dynamic_message_type_support.h>
#endif

using namespace rmw_apus;

const char *rmw_get_serialization_format()
{
	return "cdr";
}

void *rmw_apus::resize(rmw_serialized_message_t &message, size_t bytes)
{
	if (message.buffer_capacity < bytes &&
	    rmw_serialized_message_resize(&message, bytes) != RMW_RET_OK)
		return nullptr;
	message.buffer_length = bytes;
	return message.buffer;
}

rmw_ret_t rmw_serialize(const void *ros_message, const rosidl_message_type_support_t *type_support,
			rmw_serialized_message_t *serialized_message)
{
	return guarded([&] {
		not_null(ros_message, type_support, serialized_message);
		const Layout layout = layout_of(type_support);
		const Encoder encoder(layout, ros_message);

		require(resize(*serialized_message, encoder.payload_bytes), nullptr,
			RMW_RET_BAD_ALLOC);
		encoder.encode(&encoder, serialized_message->buffer);
	});
}

rmw_ret_t rmw_deserialize(const rmw_serialized_message_t *serialized_message,
			  const rosidl_message_type_support_t *type_support, void *ros_message)
{
	return guarded([&] {
		not_null(serialized_message, type_support, ros_message);
		require(decode(layout_of(type_support), serialized_message->buffer,
			       serialized_message->buffer_length, ros_message),
			"the bytes are no message of this type", RMW_RET_ERROR);
	});
}

static constexpr char no_bounds[] =
	"rmw_apus takes no message bounds; declare limits with APUS_ settings";

rmw_ret_t rmw_get_serialized_message_size(const rosidl_message_type_support_t *,
					  const rosidl_runtime_c__Sequence__bound *, size_t *)
{
	return unsupported(no_bounds);
}

rmw_ret_t rmw_init_publisher_allocation(const rosidl_message_type_support_t *,
					const rosidl_runtime_c__Sequence__bound *,
					rmw_publisher_allocation_t *)
{
	return unsupported(no_bounds);
}

rmw_ret_t rmw_fini_publisher_allocation(rmw_publisher_allocation_t *)
{
	return unsupported(no_bounds);
}

rmw_ret_t rmw_init_subscription_allocation(const rosidl_message_type_support_t *,
					   const rosidl_runtime_c__Sequence__bound *,
					   rmw_subscription_allocation_t *)
{
	return unsupported(no_bounds);
}

rmw_ret_t rmw_fini_subscription_allocation(rmw_subscription_allocation_t *)
{
	return unsupported(no_bounds);
}

#if RMW_SINCE(7, 1, 0)
static constexpr char no_dynamic[] = "rmw_apus has no dynamic messages; take serialised ones";

rmw_ret_t rmw_take_dynamic_message(const rmw_subscription_t *,
				   rosidl_dynamic_typesupport_dynamic_data_t *, bool *,
				   rmw_subscription_allocation_t *)
{
	return unsupported(no_dynamic);
}

rmw_ret_t rmw_take_dynamic_message_with_info(const rmw_subscription_t *,
					     rosidl_dynamic_typesupport_dynamic_data_t *, bool *,
					     rmw_message_info_t *, rmw_subscription_allocation_t *)
{
	return unsupported(no_dynamic);
}

rmw_ret_t rmw_serialization_support_init(const char *, rcutils_allocator_t *,
					 rosidl_dynamic_typesupport_serialization_support_t *)
{
	return unsupported(no_dynamic);
}
#endif
