/* SPDX-License-Identifier: Apache-2.0 */
/* The states of samples and instances by name, and selections of them (DDS 1.4 §2.2.2.5.1). */
#ifndef APUS_CPP_STATE_HPP
#define APUS_CPP_STATE_HPP

#include <apus/reader.h>

namespace apus
{

enum class InstanceState : uint8_t {
	alive = APUS_STATE_ALIVE,
	disposed = APUS_STATE_DISPOSED,
	no_writers = APUS_STATE_NO_WRITERS,
};

constexpr InstanceState instance_state(const apus_sample_info &info) noexcept
{
	return static_cast<InstanceState>(info.instance_state);
}

/* For `info.instance_state == InstanceState::alive`. */
constexpr bool operator==(uint8_t bits, InstanceState state) noexcept
{
	return bits == static_cast<uint8_t>(state);
}
constexpr bool operator!=(uint8_t bits, InstanceState state) noexcept
{
	return !(bits == state);
}

constexpr const char *name_of(InstanceState state) noexcept
{
	if (state == InstanceState::alive)
		return "alive";
	return state == InstanceState::disposed ? "disposed" : "no_writers";
}

/** The samples that a take, a read or a condition is for; by default all. States of one kind add up,
 *  and a sample must fit each kind: `Select().unread().disposed().no_writers()`. */
class Select
{
public:
	constexpr Select() noexcept = default;
	/** Copies the C struct. NULL selects all samples. */
	constexpr Select(const apus_select *select) noexcept
	    : native_(select ? *select : apus_select{}), is_set_(select != nullptr)
	{
	}

	[[nodiscard]] constexpr Select state(InstanceState wanted) const noexcept
	{
		return with(&apus_select::instance_states, static_cast<uint8_t>(wanted));
	}
	[[nodiscard]] constexpr Select alive() const noexcept
	{
		return state(InstanceState::alive);
	}
	[[nodiscard]] constexpr Select disposed() const noexcept
	{
		return state(InstanceState::disposed);
	}
	[[nodiscard]] constexpr Select no_writers() const noexcept
	{
		return state(InstanceState::no_writers);
	}
	[[nodiscard]] constexpr Select unread() const noexcept
	{
		return with(&apus_select::sample_states, APUS_SAMPLE_NOT_READ);
	}
	[[nodiscard]] constexpr Select read_before() const noexcept
	{
		return with(&apus_select::sample_states, APUS_SAMPLE_READ);
	}
	[[nodiscard]] constexpr Select new_view() const noexcept
	{
		return with(&apus_select::view_states, APUS_VIEW_NEW);
	}
	[[nodiscard]] constexpr Select old_view() const noexcept
	{
		return with(&apus_select::view_states, APUS_VIEW_NOT_NEW);
	}
	/** One instance. APUS_INSTANCE_NONE, which a failed lookup returns, selects nothing. */
	[[nodiscard]] constexpr Select instance(apus_instance handle) const noexcept
	{
		return at(handle ? handle : UINT64_MAX, false);
	}
	/** The first instance after `previous` that has such samples. Begin with APUS_INSTANCE_NONE. */
	[[nodiscard]] constexpr Select next_instance(apus_instance previous) const noexcept
	{
		return at(previous, true);
	}

	/** The C struct, or NULL for all samples. It is valid as long as this object. */
	constexpr const apus_select *native() const noexcept
	{
		return is_set_ ? &native_ : nullptr;
	}

private:
	constexpr Select with(uint8_t apus_select::*mask, uint8_t bit) const noexcept
	{
		Select wider(&native_);

		wider.native_.*mask = static_cast<uint8_t>(native_.*mask | bit);
		return wider;
	}
	constexpr Select at(apus_instance handle, bool is_next) const noexcept
	{
		Select narrower(&native_);

		narrower.native_.instance = handle;
		narrower.native_.next_instance = is_next;
		return narrower;
	}

	apus_select native_ = {};
	bool is_set_ = false;
};

} // namespace apus

#endif
