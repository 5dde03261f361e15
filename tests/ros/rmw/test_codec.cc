/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the plug-in serialises ROS's C and C++ messages as Apus does, and survives any payload.
 * Method: each message passes through both languages, and through the type that Apus reads from its .msg file.
 */
#include <rosidl_typesupport_introspection_c/message_introspection.h>
#include <rosidl_typesupport_introspection_cpp/message_introspection.hpp>
#include <test_msgs/msg/detail/arrays__rosidl_typesupport_introspection_c.h>
#include <test_msgs/msg/detail/bounded_sequences__rosidl_typesupport_introspection_c.h>
#include <test_msgs/msg/detail/empty__rosidl_typesupport_introspection_c.h>
#include <test_msgs/msg/detail/strings__rosidl_typesupport_introspection_c.h>
#include <test_msgs/msg/detail/unbounded_sequences__rosidl_typesupport_introspection_c.h>
#include <test_msgs/msg/detail/w_strings__rosidl_typesupport_introspection_c.h>

#include <fstream>

#include "support.hpp"

using namespace rmw_apus;
using namespace test_msgs::msg;
using Bytes = std::vector<uint8_t>;

#define IN_C(Name) \
	rosidl_typesupport_introspection_c__get_message_type_support_handle__test_msgs__msg__##Name()

static Bytes encode(const Layout &type, const void *message)
{
	const Encoder encoder(type, message);
	Bytes payload(encoder.payload_bytes, 0xee);

	encoder.encode(&encoder, payload.data());
	return payload;
}

static const apus_type *read_msg_file(apus_ros_types *types, const std::string &name)
{
	std::ifstream file("/usr/share/test_interface_files/msg/" + name + ".msg");
	const std::string text(std::istreambuf_iterator<char>(file), {});
	const apus_type *type;

	check_ros(apus_ros_types_add(types, ("test_msgs/" + name).c_str(), text.c_str(), &type));
	return type;
}

static void compare_with_apus(const Layout &own, const char *name, const Bytes &payload)
{
	char hash[APUS_ROS_HASH_BYTES], expected[APUS_ROS_HASH_BYTES];
	Bytes image(65536), arena(65536), again(65536);
	apus_ros_types *files;
	Types types;

	check_ros(apus_ros_types_create(nullptr, 0, &files));
	for (const char *nested : {"BasicTypes", "Constants", "Defaults"})
		read_msg_file(files, nested);
	const apus_type *type = read_msg_file(files, name);

	check_ros(apus_ros_type_hash(type, expected));
	check_ros(apus_ros_type_hash(types.describe(own), hash));
	assert_string_equal(hash, expected);
	check(apus_type_decode(type, payload.data(), payload.size(), false, image.data(),
			       arena.data(), arena.size()));
	assert_int_equal(
		apus_type_encode(type, image.data(), APUS_XCDR1, false, again.data(), again.size()),
		(payload.size() + 3) / 4 * 4);
	assert_memory_equal(&again[4], &payload[4], payload.size() - 4);
	apus_ros_types_destroy(files);
}

/* The intact payload comes last, so it has to replace whatever the others have left. */
static void decode_with_damage(const Layout &type, Bytes payload, void *message)
{
	for (size_t at = 0; at < payload.size(); at++) {
		assert_false(decode(type, Bytes(payload.data(), &payload[at]).data(), at, message));
		payload[at] ^= 0x82;
		(void)decode(type, payload.data(), payload.size(), message);
		payload[at] ^= 0x82;
	}
	assert_true(decode(type, payload.data(), payload.size(), message));
}

template <class Message>
static void round_trip(const Message &message, const rosidl_message_type_support_t *in_c)
{
	const auto *members =
		static_cast<const rosidl_typesupport_introspection_c__MessageMembers *>(in_c->data);
	const Layout cpp = layout<Message>(), c = layout_of(in_c);
	const Bytes payload = encode(cpp, &message);
	Bytes c_message(members->size_of_);
	Message copy;

	assert_string_equal(c.dds_name.c_str(), cpp.dds_name.c_str());
	compare_with_apus(cpp, members->message_name_, payload);
	decode_with_damage(cpp, payload, &copy);
	assert_true(copy == message);
	members->init_function(c_message.data(), ROSIDL_RUNTIME_C_MSG_INIT_ALL);
	decode_with_damage(c, payload, c_message.data());
	assert_true(encode(c, c_message.data()) == payload);
	members->fini_function(c_message.data());
}

/* The defaults of these types already fill a sequence or an array of each primitive. */
template <class Message> static Message with_structs()
{
	Message message;

	message.defaults_values.resize(2);
	message.defaults_values[1].int64_value = -7;
	message.constants_values.resize(3);
	message.alignment_check = 42;
	return message;
}

static void messages_agree_in_both_languages(void **)
{
	WStrings wide;

	wide.unbounded_sequence_of_wstrings = {u"", u"é\U0001F600"};
	round_trip(wide, IN_C(WStrings));
	round_trip(Empty(), IN_C(Empty));
	round_trip(Strings().set__bounded_string_value(std::string(22, 'x')), IN_C(Strings));
	round_trip(Arrays(), IN_C(Arrays));
	round_trip(with_structs<BoundedSequences>(), IN_C(BoundedSequences));
	round_trip(with_structs<UnboundedSequences>(), IN_C(UnboundedSequences));
}

static void big_endian_is_read(void **)
{
	const char payload[] = "\0\0\0\0"
			       "\0\0\0\2a\0\0\0"
			       "\x40\0\0\0\0\0\0\0"
			       "\0\0\0\1\x3f\x80\0\0\xc0\0\0\0"
			       "\0\0\0\1\7";
	Cloud cloud;

	assert_true(decode(layout<Cloud>(), payload, sizeof(payload), &cloud));
	assert_true(cloud.frame == "a" && cloud.range == 2 && cloud.data == Bytes{7});
	assert_true(cloud.points.at(0).x == 1 && cloud.points[0].y == -2);
}

/* Like rosidl::Buffer, this container holds its elements behind a pointer. */
static void a_container_need_not_be_a_vector(void **)
{
	namespace cpp = rosidl_typesupport_introspection_cpp;
	using Buffer = std::shared_ptr<Bytes>;
	rosidl_message_type_support_t support = *cpp::get_message_type_support_handle<Cloud>();
	cpp::MessageMembers members = *static_cast<const cpp::MessageMembers *>(support.data);
	cpp::MessageMember data = members.members_[members.member_count_ - 1];
	Buffer sent = std::make_shared<Bytes>(300, 7), received = std::make_shared<Bytes>();

	data.offset_ = 0;
	data.size_function = [](const void *at) {
		return (*static_cast<const Buffer *>(at))->size();
	};
	data.get_const_function = [](const void *at, size_t i) -> const void * {
		return &(*static_cast<const Buffer *>(at))->at(i);
	};
	data.get_function = [](void *at, size_t i) -> void * {
		return &(*static_cast<Buffer *>(at))->at(i);
	};
	data.resize_function = [](void *at, size_t count) {
		(*static_cast<Buffer *>(at))->resize(count);
	};
	members.members_ = &data;
	members.member_count_ = 1;
	members.size_of_ = sizeof(Buffer);
	support.data = &members;
	const Layout type = layout_of(&support);

	decode_with_damage(type, encode(type, &sent), &received);
	assert_true(*received == *sent);
	assert_true(layout<Cloud>().fields.back().is_byte_vector);
}

static void bounds_hold(void **)
{
	const Strings strings = Strings().set__bounded_string_value(std::string(23, 'x'));
	const UnboundedSequences four = UnboundedSequences().set__int32_values({1, 2, 3, 4});
	const Bytes payload = encode(layout<UnboundedSequences>(), &four);
	BoundedSequences three;

	assert_int_equal(error_of([&] { encode(layout<Strings>(), &strings); }), APUS_EENCODING);
	assert_false(decode(layout<BoundedSequences>(), payload.data(), payload.size(), &three));
}

int run_codec_tests()
{
	const CMUnitTest tests[] = {
		cmocka_unit_test(messages_agree_in_both_languages),
		cmocka_unit_test(big_endian_is_read),
		cmocka_unit_test(a_container_need_not_be_a_vector),
		cmocka_unit_test(bounds_hold),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
