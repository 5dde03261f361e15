/* SPDX-License-Identifier: Apache-2.0 */
/* Wait sets as ROS uses them: the caller names all members anew for each wait. */
#ifndef RMW_APUS_CORE_WAIT_HPP
#define RMW_APUS_CORE_WAIT_HPP

#include <unordered_map>
#include <vector>

#include "core/error.hpp"

namespace rmw_apus
{

/** Wait sets share the condition, so a member may be destroyed between two waits. */
struct Waitable {
	Waitable();
	Waitable(const Waitable &) = delete;

	std::shared_ptr<apus_condition> condition;
	bool clears = false; /* a wait that reports it makes it false */
};

struct Guard : Waitable {
	explicit Guard(bool is_cleared_by_wait = true);

	void set(bool is_true = true) const
	{
		apus_guard_set(condition.get(), is_true);
	}
};

/** One thread at a time. */
class WaitSet
{
      public:
	WaitSet();

	/** Adds a member for the next wait. That wait sets `*slot` to null unless the member is ready. */
	void add(const Waitable &member, void **slot);
	/** Returns false after the time-out. */
	bool wait(int64_t timeout_ns);
	/** Forgets the members that were added. */
	void clear();

      private:
	struct Member {
		const Waitable *waitable;
		apus_condition *condition;
		void **slot;
		bool clears;
	};

	void replace_member(const Waitable &member);
	bool has_member(const apus_condition *condition) const;
	void detach(apus_condition *condition);
	void detach_unused();
	void wait_once(int64_t timeout_ns);

	std::unordered_map<apus_condition *, std::shared_ptr<apus_condition>> attached_;
	Owned<apus_waitset, apus_waitset_destroy> waitset_;
	std::vector<Member>
		members_; /* from `count_` on, those of the previous wait; all attached */
	std::vector<apus_condition *> ready_;
	size_t count_ = 0;
	uint64_t births_seen_ = 0;
};

} // namespace rmw_apus

#endif
