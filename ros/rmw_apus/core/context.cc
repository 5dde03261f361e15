/* SPDX-License-Identifier: Apache-2.0 */
/* See context.hpp. */
#include "core/context.hpp"

#include <cerrno>

namespace rmw_apus
{

static apus_ros_context *join(apus_ros_context_options options, const char *keys)
{
	const Owned<apus_config, apus_config_destroy> config(apus_config_create());
	apus_ros_context *context;
	char why[512] = "";

	if (!config)
		throw std::bad_alloc();
	options.config = config.get();
	/* The user's settings replace these four. decode() is safe in another process's memory. */
	(void)apus_config_set(options.config, "security.enclave", "none", why, sizeof(why));
	(void)apus_config_set(options.config, "reader.ros_rules", "on", why, sizeof(why));
	(void)apus_config_set(options.config, "participant.name", program_invocation_short_name,
			      why, sizeof(why));
	if (apus_config_set(options.config, "shm.lend", "all", why, sizeof(why)) != 0 ||
	    apus_config_load_environment(options.config, why, sizeof(why)) != 0 ||
	    (keys &&
	     apus_config_set(options.config, "security.enclave", keys, why, sizeof(why)) != 0) ||
	    apus_config_set(options.config, "worker.mode", "spawned", why, sizeof(why)) != 0)
		throw Error(APUS_EINVAL, why);
	/* Without shared memory, the plug-in's own choice would cause a warning. */
	if (apus_config_origin(options.config, "shm.lend", nullptr, 0) == APUS_ORIGIN_CALL &&
	    apus_config_get(options.config, "shm", why, sizeof(why)) == 0 &&
	    std::string(why) == "off")
		(void)apus_config_set(options.config, "shm.lend", "fixed", why, sizeof(why));
	check_ros(apus_ros_context_create(&options, &context));
	return context;
}

Context::Context(const apus_ros_context_options &options, const char *keys)
    : handle(join(options, keys)), graph(handle.get())
{
}

/* A locator reads "udp4://127.0.0.1:7411 (default)" or "udp6://[::1]:7411 (default)". */
static bool add_locators(const apus_participant_info *info, void *locators) noexcept
{
	for (uint32_t i = 0; info->local && i < info->locator_count; i++) {
		const std::string text = info->locators[i];
		const bool is_ipv6 = text.find('[') != std::string::npos;
		const size_t start = text.find("//") + 2 + is_ipv6, colon = text.rfind(':');

		if (text.rfind("udp", 0) == 0 && text.find("(default") != std::string::npos)
			static_cast<std::vector<Locator> *>(locators)->push_back(
				{is_ipv6, text.substr(start, colon - is_ipv6 - start),
				 static_cast<uint16_t>(
					 std::strtoul(&text[colon + 1], nullptr, 10))});
	}
	return !info->local;
}

std::vector<Locator> Context::locators() const
{
	std::vector<Locator> found;

	check(apus_visit_participants(apus_ros_context_participant(handle.get()), add_locators,
				      &found));
	return found;
}

Node::Node(std::shared_ptr<Context> owner, const char *name, const char *name_space)
    : context(std::move(owner))
{
	apus_ros_node *node;

	check_ros(apus_ros_context_add_node(context->handle.get(), name, name_space, &node));
	handle.reset(node);
}

} // namespace rmw_apus
