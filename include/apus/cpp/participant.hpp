/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Participants, publishers, subscribers, and what writers and readers have in common.
 *
 * An entity shares the ownership of its parent, so the objects can be destroyed in any order. The
 * participant leaves the domain with the last of them, unless that ends on its worker's thread.
 */
#ifndef APUS_CPP_PARTICIPANT_HPP
#define APUS_CPP_PARTICIPANT_HPP

#include <apus/cpp/endpoint.hpp>
#include <apus/cpp/filter.hpp>
#include <apus/cpp/qos.hpp>
#include <apus/cpp/result.hpp>
#include <apus/cpp/status.hpp>
#include <apus/cpp/type.hpp>
#include <apus/raw.h>
#include <apus/resume.h>
#include <apus/group.h>
#include <apus/profile.h>
#include <apus/status.h>

#include <cstdio>
#include <memory>

namespace apus
{

namespace detail
{

/** A move-only handle that its children keep alive. */
template <class Handle> class Parent
{
public:
	Parent(Parent &&) noexcept = default;
	Parent &operator=(Parent &&) noexcept = default;

	/** The handle for the C API. It stays the property of this object. */
	Handle *native() const noexcept { return handle_.get(); }
	/** A reference that keeps the handle alive. */
	const std::shared_ptr<Handle> &share() const noexcept { return handle_; }

protected:
	explicit Parent(std::shared_ptr<Handle> handle) noexcept : handle_(std::move(handle)) {}

private:
	std::shared_ptr<Handle> handle_;
};

/** A handle that ends before its parent does, also when it is assigned to. */
template <class Handle, auto destroy> class Child : public Parent<Handle>
{
public:
	/** Takes over a handle that a C call has created. */
	Child(Handle *handle, std::shared_ptr<void> parent)
	    : Parent<Handle>(std::shared_ptr<Handle>(
		      handle, [parent = std::move(parent)](Handle *child) mutable {
			      destroy(child);
			      parent.reset(); /* a view keeps this deleter */
		      }))
	{
	}
};

template <class T>
using IfNumber = std::enable_if_t<std::is_integral_v<decltype(+std::declval<T>())>, int>;

} // namespace detail

/** Names and values of settings, as in {{"domain", "7"}, {"shm", "off"}}. */
using Settings = std::initializer_list<std::pair<std::string, std::string>>;

class Participant : public detail::Parent<apus_participant>
{
public:
	/** Applies `settings` to the defaults, and then the environment. */
	static Result<Participant> create(Settings settings = {})
	{
		return create<Settings>(settings);
	}
	/** The same for any range of pairs of strings, such as a std::map. */
	template <class Range, class = decltype(std::declval<const Range &>().begin())>
	static Result<Participant> create(const Range &settings)
	{
		const std::unique_ptr<apus_config, void (*)(apus_config *)> config(
			apus_config_create(), apus_config_destroy);
		char why[512] = "";

		if (!config)
			return Error(APUS_ENOMEM, "there is no memory for a configuration");
		for (const auto &[name, value] : settings)
			if (int code =
				    apus_config_set(config.get(), std::string(name).c_str(),
						    std::string(value).c_str(), why, sizeof(why)))
				return Error(code, why);
		if (int code = apus_config_load_environment(config.get(), why, sizeof(why)))
			return Error(code, why);
		return create(*config);
	}
	/** Joins a domain. The environment overrides it, with a warning. */
	template <class Id, detail::IfNumber<Id> = 0> static Result<Participant> create(Id domain)
	{
		return create({{"domain", std::to_string(+domain)}});
	}
	/** Uses `config` as it is. */
	static Result<Participant> create(const apus_config &config)
	{
		apus_participant *handle;
		char why[512] = "";

		if (int code = apus_participant_create(&config, &handle, why, sizeof(why)))
			return why[0] ? Error(code, why) : Error(code);
		return Participant(std::shared_ptr<apus_participant>(handle, destroy));
	}
	Participant() : Participant(create().value()) {}
	explicit Participant(Settings settings) : Participant(create(settings).value()) {}
	template <class Range, class = decltype(std::declval<const Range &>().begin())>
	explicit Participant(const Range &settings) : Participant(create(settings).value())
	{
	}
	template <class Id, detail::IfNumber<Id> = 0>
	explicit Participant(Id domain) : Participant(create(domain).value())
	{
	}
	explicit Participant(const apus_config &config) : Participant(create(config).value()) {}

	/** Shares a participant that a C call has created. */
	explicit Participant(std::shared_ptr<apus_participant> handle) noexcept
	    : Parent(std::move(handle))
	{
	}

	apus_guid guid() const noexcept { return apus_participant_guid(native()); }
	/** The setting participant.name, as the peers see it. */
	std::string name() const
	{
		char text[256] = "";

		apus_visit_participants(
			native(),
			[](const apus_participant_info *info, void *out) noexcept {
				if (info->local)
					std::snprintf(static_cast<char *>(out), sizeof(text), "%s",
						      info->name);
				return !info->local;
			},
			text);
		return text;
	}
	Result<Counters> counters() const
	{
		return detail::counters_of(apus_visit_stats, native());
	}
	/** A profile of the settings file, as a QoS that can be changed further. */
	Result<Qos> profile(const std::string &name) const
	{
		apus_qos sides[2];

		for (bool is_writer : {false, true})
			if (int code = apus_qos_from_profile(native(), name.c_str(), is_writer,
							     &sides[is_writer]))
				return Error(code);
		return Qos::copy_of(sides[true], sides[false]);
	}
	/** Runs a driven worker once. The code is the amount of work done. */
	Status poll(uint32_t worker_idx = 0) const noexcept
	{
		return Status(apus_worker_poll(native(), worker_idx));
	}
	/** Calls the listeners that are due, on this thread. The code is their number. */
	Status dispatch() const noexcept
	{
		const auto handle = share(); /* a listener may destroy all other owners */

		return Status(apus_participant_dispatch(handle.get()));
	}
	/** A descriptor that is readable while dispatch() may have work, or a negative code. */
	int fd() const noexcept { return apus_participant_fd(native()); }
	Status assert_liveliness() const noexcept
	{
		return Status(apus_participant_assert_liveliness(native()));
	}

private:
	static void destroy(apus_participant *handle) noexcept
	{
		if (apus_participant_destroy(handle) == APUS_EDEADLK)
			apus_log_failure(
				0,
				"a participant stays in its domain, because its own listener has "
				"destroyed its last object; keep the Participant on another thread");
	}
};

namespace detail
{

template <class Group, class Handle, auto make, auto destroy>
class GroupBase : public Child<Handle, destroy>
{
public:
	using Child<Handle, destroy>::Child;

	static Result<Group> create(const Participant &participant,
				    const apus_group_options &options = {})
	{
		Handle *handle;

		if (int code = make(participant.native(), &options, &handle))
			return Error(code);
		return Group(handle, participant.share());
	}
	explicit GroupBase(const Participant &participant, const apus_group_options &options = {})
	    : GroupBase(create(participant, options).value())
	{
	}
};

} // namespace detail

/** Writers whose changes are presented together; see <apus/group.h>. */
class Publisher : public detail::GroupBase<Publisher, apus_publisher, apus_publisher_create,
					   apus_publisher_destroy>
{
public:
	using GroupBase::GroupBase;

	Status begin_coherent() const noexcept
	{
		return Status(apus_publisher_begin_coherent(native()));
	}
	Status end_coherent() const noexcept
	{
		return Status(apus_publisher_end_coherent(native()));
	}
	Status suspend() const noexcept { return Status(apus_publisher_suspend(native())); }
	Status resume() const noexcept { return Status(apus_publisher_resume(native())); }
};

/** Readers whose changes are presented together. */
class Subscriber : public detail::GroupBase<Subscriber, apus_subscriber, apus_subscriber_create,
					    apus_subscriber_destroy>
{
public:
	using GroupBase::GroupBase;

	Status begin_access() const noexcept
	{
		return Status(apus_subscriber_begin_access(native()));
	}
	Status end_access() const noexcept { return Status(apus_subscriber_end_access(native())); }
};

/** The options that few endpoints need. Used during creation only. */
struct WriterOptions {
	uint32_t loans = 0;
	uint32_t worker_idx = 0;
	const char *type_name = nullptr;
	const Publisher *publisher = nullptr;
	const apus_endpoint_data *data = nullptr;
	uint32_t stores = 0;
	bool waits_for_stores_only = false;
	const char *stream = nullptr;
};

struct ReaderOptions {
	/** The arena for strings and sequences. With 0 it follows use. */
	uint32_t value_bytes = 0;
	uint32_t worker_idx = 0;
	const char *type_name = nullptr;
	const Subscriber *subscriber = nullptr;
	const char *filter_name = nullptr;
	const char *filter_class = nullptr;
	bool last_value = false;
	bool ignores_own = false;
	bool never_blocks = false;
	const apus_endpoint_data *data = nullptr;
	const Keys *watch = nullptr;
	const char *watch_member = nullptr;
	const apus_start *resume = nullptr;
	const apus_stream_range *range = nullptr;
	bool confirmed_only = false;
	uint32_t stores = 0;
};

namespace detail
{

/** Creates endpoints in a participant. <apus/cpp/ros.hpp> has a class like it for a node. */
struct DomainFactory {
	static constexpr auto create_writer = apus_writer_new;
	static constexpr auto create_reader = apus_reader_new;

	static void destroy(apus_writer *writer, void *) { apus_writer_destroy(writer); }
	static void destroy(apus_reader *reader, void *) { apus_reader_destroy(reader); }
	static Error error_of(int code) { return Error(code); }
	/** An endpoint keeps its group alive, and the group keeps the participant alive. */
	template <class Group>
	static std::shared_ptr<void> parent(const Participant &participant, const Group *group)
	{
		if (group)
			return group->share();
		return participant.share();
	}
};

/** The QoS of an endpoint, from apus_writer_qos() or apus_reader_qos(). */
template <class Get, class Handle> Result<Qos> qos_of(Get get, Handle *handle)
{
	for (std::vector<const char *> names(16);; names.resize(2 * names.size())) {
		apus_qos qos;
		const int code =
			get(handle, &qos, names.data(), static_cast<uint32_t>(names.size()));

		if (code == 0)
			return Qos::copy_of(qos, qos);
		if (code != APUS_ELIMIT)
			return Error(code);
	}
}

/** Fills the members that apus_writer_options and apus_reader_options share. */
template <class T, class Native, class Options>
Native endpoint_options(const std::string &topic, const Qos::Native &qos,
			const Options &options) noexcept
{
	Native native = {};

	native.size = sizeof(native);
	native.topic = topic.c_str();
	native.type = type_of<T>();
	native.type_name = options.type_name;
	native.qos = qos.get();
	native.data = options.data;
	native.worker_idx = options.worker_idx;
	return native;
}

} // namespace detail

} // namespace apus

#endif
