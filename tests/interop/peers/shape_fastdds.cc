/* SPDX-License-Identifier: Apache-2.0 */
/* ShapeType for Fast DDS. See shape_fastdds.h. */
#include "shape_fastdds.h"

#include <cstring>

#include <fastcdr/Cdr.h>
#include <fastcdr/FastBuffer.h>
#if IS_FASTDDS_3
#include <fastdds/dds/domain/DomainParticipantFactory.hpp>
#include <fastdds/dds/xtypes/dynamic_types/DynamicTypeBuilder.hpp>
#include <fastdds/dds/xtypes/dynamic_types/DynamicTypeBuilderFactory.hpp>
#include <fastdds/dds/xtypes/dynamic_types/MemberDescriptor.hpp>
#include <fastdds/dds/xtypes/dynamic_types/TypeDescriptor.hpp>
#else
#include <fastrtps/types/DynamicDataFactory.h>
#include <fastrtps/types/DynamicTypeBuilder.h>
#include <fastrtps/types/DynamicTypeBuilderFactory.h>
#include <fastrtps/types/DynamicTypeBuilderPtr.h>
#include <fastrtps/types/DynamicTypePtr.h>
#include <fastrtps/types/TypeObjectFactory.h>
#endif

using eprosima::fastcdr::Cdr;
using eprosima::fastcdr::FastBuffer;
using rtps::InstanceHandle_t;
using rtps::SerializedPayload_t;

/* Bound of the key, and the largest payload: header, length, 128 bytes and NUL, padding, three longs. */
static const uint32_t color_bound = 128;
static const uint32_t payload_max = 4 + 4 + (color_bound + 1) + 3 + 12;

ShapeTypeSupport::ShapeTypeSupport()
{
	describe("ShapeType", payload_max, true);
}

bool ShapeTypeSupport::serialize(void *data, SerializedPayload_t *payload)
{
	Shape *shape = static_cast<Shape *>(data);
	FastBuffer buffer(reinterpret_cast<char *>(payload->data), payload->max_size);
	Cdr cdr(buffer, Cdr::LITTLE_ENDIANNESS, plain_cdr);

	try {
		payload->encapsulation = CDR_LE;
		cdr.serialize_encapsulation();
		cdr << shape->color << shape->x << shape->y << shape->shapesize;
	} catch (eprosima::fastcdr::exception::Exception &) {
		return false;
	}
	payload->length = static_cast<uint32_t>(serialized_bytes(cdr));
	return true;
}

bool ShapeTypeSupport::deserialize(SerializedPayload_t *payload, void *data)
{
	Shape *shape = static_cast<Shape *>(data);
	FastBuffer buffer(reinterpret_cast<char *>(payload->data), payload->length);
	Cdr cdr(buffer, Cdr::DEFAULT_ENDIAN, plain_cdr);

	try {
		cdr.read_encapsulation();
		cdr >> shape->color >> shape->x >> shape->y >> shape->shapesize;
	} catch (eprosima::fastcdr::exception::Exception &) {
		return false;
	}
	return true;
}

std::function<uint32_t()> ShapeTypeSupport::getSerializedSizeProvider(void *)
{
	return []() { return payload_max; };
}

void *ShapeTypeSupport::createData()
{
	return new Shape;
}

void ShapeTypeSupport::deleteData(void *data)
{
	delete static_cast<Shape *>(data);
}

bool ShapeTypeSupport::getKey(void *data, InstanceHandle_t *handle, bool)
{
	const std::string &color = static_cast<Shape *>(data)->color;
	uint32_t length = static_cast<uint32_t>(color.size()) + 1;
	unsigned char key[4 + color_bound + 1] = {
		static_cast<unsigned char>(length >> 24), static_cast<unsigned char>(length >> 16),
		static_cast<unsigned char>(length >> 8), static_cast<unsigned char>(length)};
	MD5 md5;

	if (length > color_bound + 1)
		return false;
	std::memcpy(key + 4, color.c_str(), length);
	md5.init();
	md5.update(key, 4 + length);
	md5.finalize();
	for (int i = 0; i < 16; i++)
		handle->value[i] = md5.digest[i];
	return true;
}

#if IS_FASTDDS_3
void register_shape_type_object()
{
	using namespace eprosima::fastdds::dds;
	auto factory = DynamicTypeBuilderFactory::get_instance();
	auto shape = traits<TypeDescriptor>::make_shared();
	xtypes::TypeIdentifierPair identifiers;

	shape->kind(TK_STRUCTURE);
	shape->name("ShapeType");
	auto builder = factory->create_type(shape);
	for (const char *name : {"color", "x", "y", "shapesize"}) {
		auto member = traits<MemberDescriptor>::make_shared();

		member->name(name);
		member->is_key(strcmp(name, "color") == 0);
		member->type(member->is_key() ? factory->create_string_type(color_bound)->build()
					      : factory->get_primitive_type(TK_INT32));
		builder->add_member(member);
	}
	/* The filter looks a type up by its name, under which a dynamic type is not registered. */
	auto &registry = DomainParticipantFactory::get_instance()->type_object_registry();
	xtypes::TypeObject object;

	registry.register_typeobject_w_dynamic_type(builder->build(), identifiers);
	const auto &first = identifiers.type_identifier1();
	registry.get_type_object(
		first._d() == xtypes::EK_COMPLETE ? first : identifiers.type_identifier2(), object);
	xtypes::TypeIdentifierPair named;
	registry.register_type_object("ShapeType", object.complete(), named);
}
#else
void register_shape_type_object()
{
	using namespace eprosima::fastrtps::types;
	DynamicTypeBuilderFactory *factory = DynamicTypeBuilderFactory::get_instance();
	DynamicTypeBuilder *builder = factory->create_struct_builder();
	DynamicType_ptr type;
	TypeObject object;

	builder->set_name("ShapeType");
	builder->add_member(0, "color", factory->create_string_type(color_bound));
	builder->add_member(1, "x", factory->create_int32_type());
	builder->add_member(2, "y", factory->create_int32_type());
	builder->add_member(3, "shapesize", factory->create_int32_type());
	type = builder->build();
	factory->build_type_object(type, object, true);
	factory->delete_builder(builder);
}
#endif
