/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See wait.hpp. Attaching takes locks and memory, and an executor with several threads leaves some members
 * out of each wait. A condition therefore stays attached until it disturbs a wait that it is no part of.
 */
#include "core/wait.hpp"

#include <chrono>

namespace rmw_apus
{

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

void WaitSet::add(const Waitable &member, void **slot)
{
	Attached &attached = attached_[member.condition.get()];

	if (!attached.member.condition) {
		check(apus_waitset_attach(waitset_.get(), member.condition.get()));
		attached.member = member;
	}
	attached.round = round_;
	attached.is_ready = false;
	members_.emplace_back(&attached, slot);
}

void WaitSet::clear()
{
	members_.clear();
	round_++;
}

/* The wait set alone still holds the condition of a member that is destroyed. */
void WaitSet::detach_unused()
{
	for (auto it = attached_.begin(); it != attached_.end();) {
		if (it->second.round == round_) {
			++it;
			continue;
		}
		apus_waitset_detach(waitset_.get(), it->second.member.condition.get());
		it = attached_.erase(it);
	}
}

/* A trigger that comes just before a guard is cleared is not lost, because the report follows it. */
bool WaitSet::wait_once(int64_t timeout_ns)
{
	const int result = apus_waitset_wait(waitset_.get(), ready_.data(),
					     static_cast<uint32_t>(ready_.size()), timeout_ns);
	const int count = result == APUS_ETIMEDOUT ? 0 : check(result);
	bool has_ready = false;

	for (int i = 0; i < count; i++) {
		Attached &attached = attached_.at(ready_[i]);

		if (attached.round != round_) {
			apus_waitset_detach(waitset_.get(), ready_[i]);
			attached_.erase(ready_[i]);
			continue;
		}
		has_ready = attached.is_ready = true;
		if (attached.member.clears)
			apus_guard_set(ready_[i], false);
	}
	return has_ready;
}

bool WaitSet::wait(int64_t timeout_ns)
{
	constexpr size_t spare = 64;
	const auto begun = std::chrono::steady_clock::now();
	int64_t left_ns = timeout_ns;
	bool has_ready;

	if (attached_.size() > 2 * members_.size() + spare)
		detach_unused();
	ready_.resize(attached_.size());
	do {
		has_ready = wait_once(left_ns);
		left_ns = has_ready ? 0
				    : timeout_ns - std::chrono::nanoseconds(
							   std::chrono::steady_clock::now() - begun)
							   .count();
	} while (left_ns > 0);
	for (const auto &[attached, slot] : members_)
		if (!attached->is_ready)
			*slot = nullptr;
	clear();
	return has_ready;
}

} // namespace rmw_apus
