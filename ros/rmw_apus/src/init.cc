/* SPDX-License-Identifier: Apache-2.0 */
/* Errors, init options, contexts and nodes. */
#include <rcutils/strdup.h>
#include <rmw/features.h>
#include <rmw/validate_full_topic_name.h>
#include <rmw/validate_namespace.h>
#include <rmw/validate_node_name.h>

#include "src/glue.hpp"

using namespace rmw_apus;

static rmw_ret_t fail(rmw_ret_t result, const char *text)
{
	if (text || !rmw_error_is_set()) {
		rmw_reset_error();
		RMW_SET_ERROR_MSG(text ? text : "a function of rmw has failed");
	}
	return result;
}

rmw_ret_t rmw_apus::report_exception()
{
	try {
		throw;
	} catch (const Failure &failure) {
		return fail(failure.result, failure.text);
	} catch (const Error &error) {
		switch (error.code) {
		case APUS_ENOMEM: return fail(RMW_RET_BAD_ALLOC, error.what());
		case APUS_ETIMEDOUT: return fail(RMW_RET_TIMEOUT, error.what());
		case APUS_ENOENT: return fail(RMW_RET_NODE_NAME_NON_EXISTENT, error.what());
		default: return fail(RMW_RET_ERROR, error.what());
		}
	} catch (const std::bad_alloc &) {
		return fail(RMW_RET_BAD_ALLOC, "no memory");
	} catch (const std::exception &error) {
		return fail(RMW_RET_ERROR, error.what());
	}
}

static void check_name(const char *name, rmw_ret_t (*validate)(const char *, int *, size_t *),
		       const char *(*explain)(int))
{
	int result = 0;

	not_null(name);
	check_rmw(validate(name, &result, nullptr));
	require(result == 0, explain(result));
}

void rmw_apus::check_node_name(const char *name, const char *name_space)
{
	check_name(name, rmw_validate_node_name, rmw_node_name_validation_result_string);
	check_name(name_space, rmw_validate_namespace, rmw_namespace_validation_result_string);
}

void rmw_apus::check_topic_name(const char *name)
{
	check_name(name, rmw_validate_full_topic_name,
		   rmw_full_topic_name_validation_result_string);
}

const char *rmw_get_implementation_identifier()
{
	return identifier;
}

bool rmw_feature_supported(rmw_feature_t feature)
{
	return feature == RMW_FEATURE_MESSAGE_INFO_PUBLICATION_SEQUENCE_NUMBER ||
	       feature == RMW_FEATURE_MESSAGE_INFO_RECEPTION_SEQUENCE_NUMBER;
}

rmw_ret_t rmw_set_log_severity(rmw_log_severity_t severity)
{
	const apus_log_level level = severity <= RMW_LOG_SEVERITY_DEBUG  ? APUS_LOG_DEBUG
				     : severity <= RMW_LOG_SEVERITY_INFO ? APUS_LOG_INFO
				     : severity <= RMW_LOG_SEVERITY_WARN ? APUS_LOG_WARNING
									 : APUS_LOG_ERROR;

	return guarded([&] { check(apus_set_log_handler(nullptr, nullptr, level)); });
}

/* ---- init options ---- */

template <class Rmw> static void check_initialised(const Rmw *object)
{
	require(object && object->implementation_identifier, "an argument is not initialised");
	check_ours(object);
}

template <class Rmw> static void check_zero(const Rmw *object)
{
	require(object && !object->implementation_identifier,
		"an argument is not zero-initialised");
}

rmw_ret_t rmw_init_options_init(rmw_init_options_t *init_options, rcutils_allocator_t allocator)
{
	return guarded([&] {
		rmw_init_options_t options = rmw_get_zero_initialized_init_options();

		check_zero(init_options);
		require(rcutils_allocator_is_valid(&allocator), "the allocator is invalid");
		options.implementation_identifier = identifier;
		options.allocator = allocator;
		options.domain_id = RMW_DEFAULT_DOMAIN_ID;
#if RMW_SINCE(7, 1, 0)
		check_rmw(rmw_discovery_options_init(&options.discovery_options, 0, &allocator));
#endif
		*init_options = options;
	});
}

static rmw_ret_t free_options(rmw_init_options_t *options)
{
	rmw_ret_t result =
		rmw_security_options_fini(&options->security_options, &options->allocator);

	options->allocator.deallocate(options->enclave, options->allocator.state);
#if RMW_SINCE(7, 1, 0)
	if (result == RMW_RET_OK && options->discovery_options.static_peers)
		result = rmw_discovery_options_fini(&options->discovery_options);
#endif
	*options = rmw_get_zero_initialized_init_options();
	return result;
}

rmw_ret_t rmw_init_options_copy(const rmw_init_options_t *src, rmw_init_options_t *dst)
{
	return guarded([&] {
		check_initialised(src);
		check_zero(dst);
		require(rcutils_allocator_is_valid(&src->allocator), "the allocator is invalid");
		rmw_init_options_t copy = *src;
		Owned<rmw_init_options_t, free_options> undo(&copy);

		copy.enclave = rcutils_strdup(src->enclave, copy.allocator);
		copy.security_options = rmw_get_zero_initialized_security_options();
#if RMW_SINCE(7, 1, 0)
		copy.discovery_options = rmw_get_zero_initialized_discovery_options();
		check_rmw(rmw_discovery_options_copy(&src->discovery_options, &copy.allocator,
						     &copy.discovery_options));
#endif
		require(copy.enclave || !src->enclave, "no memory", RMW_RET_BAD_ALLOC);
		check_rmw(rmw_security_options_copy(&src->security_options, &copy.allocator,
						    &copy.security_options));
		*dst = *undo.release();
	});
}

rmw_ret_t rmw_init_options_fini(rmw_init_options_t *init_options)
{
	return guarded([&] {
		check_initialised(init_options);
		require(rcutils_allocator_is_valid(&init_options->allocator),
			"the allocator is invalid");
		return free_options(init_options);
	});
}

/* ---- contexts ---- */

static std::shared_ptr<Context> create_context(const rmw_init_options_t &from, size_t domain_id)
{
	const std::string domain = std::to_string(domain_id);
	apus_ros_context_options options{};
	const char *keys = from.security_options.security_root_path;
	std::string peers;

	require((keys && *keys) ||
			from.security_options.enforce_security != RMW_SECURITY_ENFORCEMENT_ENFORCE,
		"security is enforced, but the enclave has no folder; check ROS_SECURITY_KEYSTORE",
		RMW_RET_ERROR);
	options.enclave = from.enclave;
	options.domain = domain.c_str();
	options.distro = RMW_GID_STORAGE_SIZE == sizeof(apus_guid) ? "jazzy" : "humble";
	options.range = "SUBNET";
#if RMW_SINCE(7, 1, 0)
	const rmw_discovery_options_t &discovery = from.discovery_options;

	for (size_t i = 0; i < discovery.static_peers_count; i++)
		peers += std::string(discovery.static_peers[i].peer_address) + ";";
	if (discovery.automatic_discovery_range == RMW_AUTOMATIC_DISCOVERY_RANGE_OFF)
		options.range = "OFF";
	else if (discovery.automatic_discovery_range <= RMW_AUTOMATIC_DISCOVERY_RANGE_LOCALHOST)
		options.range = "LOCALHOST";
#endif
#if !RMW_SINCE(7, 4, 3)
	if (from.localhost_only == RMW_LOCALHOST_ONLY_ENABLED)
		options.range = "LOOPBACK";
#endif
	options.static_peers = peers.c_str();
	return std::make_shared<Context>(options, keys);
}

rmw_ret_t rmw_init(const rmw_init_options_t *options, rmw_context_t *context)
{
	return guarded([&] {
		rmw_context_t result = rmw_get_zero_initialized_context();
		auto impl = std::make_unique<rmw_context_impl_t>();

		check_initialised(options);
		check_zero(context);
		not_null(options->enclave);
		result.instance_id = options->instance_id;
		result.implementation_identifier = identifier;
		result.actual_domain_id =
			options->domain_id == RMW_DEFAULT_DOMAIN_ID ? 0 : options->domain_id;
		impl->core = create_context(*options, result.actual_domain_id);
		check_rmw(rmw_init_options_copy(options, &result.options));
		result.impl = impl.release();
		*context = result;
	});
}

static rmw_context_impl_t &impl_of(const rmw_context_t *context)
{
	check_initialised(context);
	not_null(context->impl);
	return *context->impl;
}

/* A signal's thread may shut a context down while another thread creates a node. */
static std::mutex shutdown_lock;

static std::shared_ptr<Context> core_of(const rmw_context_t *context)
{
	const std::lock_guard hold(shutdown_lock);

	require(!impl_of(context).is_shut_down, "the context has been shut down");
	return context->impl->core;
}

/* The participant now ends with its last node. rclpy finalises a context only when it collects garbage. */
rmw_ret_t rmw_shutdown(rmw_context_t *context)
{
	return guarded([&] {
		std::shared_ptr<Context> released;
		const std::lock_guard hold(shutdown_lock);

		impl_of(context).is_shut_down = true;
		released.swap(context->impl->core);
	});
}

rmw_ret_t rmw_context_fini(rmw_context_t *context)
{
	return guarded([&] {
		require(impl_of(context).is_shut_down, "the context has not been shut down");
		const rmw_ret_t result = free_options(&context->options);

		delete context->impl;
		*context = rmw_get_zero_initialized_context();
		return result;
	});
}

/* ---- nodes ---- */

rmw_node_t *rmw_create_node(rmw_context_t *context, const char *name, const char *namespace_)
{
	return guarded([&] {
		const std::shared_ptr<Context> core = core_of(context);

		check_node_name(name, namespace_);
		auto *node = new NodeHandle(NodeData{std::make_shared<Node>(core, name, namespace_),
						     name,
						     namespace_,
						     {identifier, &core->graph.guard(), context}});

		node->name = node->core.name.c_str();
		node->namespace_ = node->core.name_space.c_str();
		node->context = context;
		return node;
	});
}

rmw_ret_t rmw_destroy_node(rmw_node_t *node)
{
	return guarded([&] {
		const std::unique_ptr<NodeHandle> own(&NodeHandle::of(node));

		destroy_servers_of(node);
	});
}

const rmw_guard_condition_t *rmw_node_get_graph_guard_condition(const rmw_node_t *node)
{
	return guarded([&] { return &NodeHandle::of(node).core.graph_guard; });
}
