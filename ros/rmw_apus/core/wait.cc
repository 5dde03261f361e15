/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See wait.hpp. Attaching takes locks and memory, and an executor with several threads leaves some members
 * out of each wait. A condition therefore stays attached until it disturbs a wait that it is no part of.
 */
#include "core/wait.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>

namespace rmw_apus
{

/* A new waitable may have the address of a destroyed one. Relaxed: whatever hands a waitable to the
 * waiting thread also orders this count. */
static std::atomic<uint64_t> births;

Waitable::Waitable()
{
	births.fetch_add(1, std::memory_order_relaxed); /* relaxed: see above */
}

Guard::Guard(bool is_cleared_by_wait)
{
	apus_condition *guard;

	check(apus_guard_condition(&guard));
	condition.reset(guard, apus_condition_destroy);
	clears = is_cleared_by_wait;
}

WaitSet::WaitSet()
{
	apus_waitset *waitset;

	check(apus_waitset_create(&waitset));
	waitset_.reset(waitset);
}

void WaitSet::replace_member(const Waitable &member)
{
	apus_condition *condition = member.condition.get();

	if (attached_.try_emplace(condition, member.condition).second) {
		const int result = apus_waitset_attach(waitset_.get(), condition);

		if (result < 0)
			attached_.erase(condition);
		check(result);
	}
	members_.resize(std::max(members_.size(), count_ + 1));
	members_[count_] = {&member, condition, nullptr, member.clears};
}

/* Most waits repeat the previous one. They read no member, each of which would be a cache miss. */
void WaitSet::add(const Waitable &member, void **slot)
{
	const uint64_t born = births.load(std::memory_order_relaxed); /* relaxed: see `births` */

	if (born != births_seen_)
		members_.resize(count_);
	births_seen_ = born;
	if (count_ == members_.size() || members_[count_].waitable != &member)
		replace_member(member);
	members_[count_++].slot = slot;
}

void WaitSet::clear()
{
	count_ = 0;
}

bool WaitSet::has_member(const apus_condition *condition) const
{
	return std::any_of(members_.begin(), members_.end(),
			   [&](const Member &member) { return member.condition == condition; });
}

void WaitSet::detach(apus_condition *condition)
{
	apus_waitset_detach(waitset_.get(), condition);
	attached_.erase(condition);
}

/* The wait set alone still holds the condition of a member that is destroyed. */
void WaitSet::detach_unused()
{
	auto unused = attached_;

	for (const Member &member : members_)
		unused.erase(member.condition);
	for (const auto &entry : unused)
		detach(entry.first);
}

/* Leaves `ready_` empty unless a member is ready. */
void WaitSet::wait_once(int64_t timeout_ns)
{
	ready_.resize(attached_.size());
	const int result = apus_waitset_wait(waitset_.get(), ready_.data(),
					     static_cast<uint32_t>(ready_.size()), timeout_ns);

	ready_.resize(result == APUS_ETIMEDOUT ? 0 : check(result));
	for (; !ready_.empty() && !has_member(ready_.back()); ready_.pop_back())
		detach(ready_.back());
}

/* A trigger that comes just before a guard is cleared is not lost, because the report follows it. */
bool WaitSet::wait(int64_t timeout_ns)
{
	using Clock = std::chrono::steady_clock;
	constexpr size_t spare = 64;
	const auto begun = Clock::now();
	int64_t left_ns = timeout_ns;

	members_.resize(count_);
	clear();
	if (attached_.size() > 2 * members_.size() + spare)
		detach_unused();
	do {
		wait_once(left_ns);
		left_ns = ready_.empty()
				  ? timeout_ns -
					    std::chrono::nanoseconds(Clock::now() - begun).count()
				  : 0;
	} while (left_ns > 0);
	std::sort(ready_.begin(), ready_.end());
	for (const Member &member : members_) {
		if (!std::binary_search(ready_.begin(), ready_.end(), member.condition))
			*member.slot = nullptr;
		else if (member.clears)
			apus_guard_set(member.condition, false);
	}
	return !ready_.empty();
}

} // namespace rmw_apus
