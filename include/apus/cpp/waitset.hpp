/* SPDX-License-Identifier: Apache-2.0 */
/* Waiting for several things at once; see <apus/waitset.h>. The objects can end in any order. */
#ifndef APUS_CPP_WAITSET_HPP
#define APUS_CPP_WAITSET_HPP

#include <apus/cpp/reader.hpp>
#include <apus/cpp/writer.hpp>
#include <apus/waitset.h>

namespace apus
{

namespace detail
{

/** What a Condition shares with the waitsets that keep it. */
struct Trigger {
	using Handle = std::unique_ptr<apus_condition, void (*)(apus_condition *)>;

	explicit Trigger(apus_condition *given) noexcept : handle(given, apus_condition_destroy) {}

	bool is_true() const noexcept
	{
		return apus_condition_triggered(handle.get()) ||
		       apus_condition_triggered(unread.get());
	}

	apus_observer observer = {}; /* for an endpoint that has none of its own */
	Handle handle;
	Handle unread{nullptr, apus_condition_destroy}; /* a second cause, or NULL */
	std::shared_ptr<std::function<void()>> handler;
};

} // namespace detail

class Condition
{
public:
	/** True while `reader` has samples that `select` and `filter` admit. */
	template <class T>
	static Result<Condition> create(const ReaderView<T> &reader, const Filter &filter = {},
					const Select &select = {})
	{
		detail::FilterCall call(filter);
		apus_condition *handle;
		const int code =
			call.expression
				? apus_reader_query_condition(
					  reader.native(), select.native(), call.expression,
					  call.parameters.data(), call.count, &call.error, &handle)
				: apus_reader_read_condition(reader.native(), select.native(),
							     &handle);

		if (code < 0)
			return call.error_of(code);
		return Condition(handle);
	}
	/** A guard condition, which set() makes true or false. */
	static Result<Condition> create()
	{
		apus_condition *handle;

		if (int code = apus_guard_condition(&handle))
			return Error(code);
		return Condition(handle);
	}
	template <class T>
	explicit Condition(const ReaderView<T> &reader, const Filter &filter = {},
			   const Select &select = {})
	    : Condition(create(reader, filter, select).value())
	{
	}
	template <class T, class States, class = std::enable_if_t<std::is_same_v<States, Select>>>
	Condition(const ReaderView<T> &reader, const States &select) : Condition(reader, {}, select)
	{
	}
	Condition() : Condition(create().value()) {}
	/** Takes over a condition that a C call has created. */
	explicit Condition(apus_condition *handle) noexcept
	    : trigger_(std::make_shared<detail::Trigger>(handle))
	{
	}
	Condition(Condition &&) noexcept = default;
	Condition &operator=(Condition &&) noexcept = default;

	apus_condition *native() const noexcept
	{
		return trigger_ ? trigger_->handle.get() : nullptr;
	}
	bool triggered() const noexcept { return trigger_ && trigger_->is_true(); }
	Status set(bool is_triggered) const noexcept
	{
		return Status(apus_guard_set(native(), is_triggered));
	}
	/** Sets what WaitSet::dispatch() calls while the condition is true. An empty function removes
	 *  it. Call it from a handler, or while no other thread dispatches. */
	void handler(std::function<void()> callback) const
	{
		trigger_->handler =
			callback ? std::make_shared<std::function<void()>>(std::move(callback))
				 : nullptr;
	}
	/** Takes the samples that make the condition true; with `take<N>()` up to N. `reader` is the
	 *  one it was created for. */
	template <uint32_t N = 0, class T>
	[[nodiscard]] detail::SamplesOf<T, N> take(const ReaderView<T> &reader) const noexcept
	{
		return access<N, true>(reader);
	}
	template <uint32_t N = 0, class T>
	[[nodiscard]] detail::SamplesOf<T, N> read(const ReaderView<T> &reader) const noexcept
	{
		return access<N, false>(reader);
	}

protected:
	std::shared_ptr<detail::Trigger> trigger_;

private:
	friend class WaitSet;

	template <uint32_t N, bool is_take, class T>
	detail::SamplesOf<T, N> access(const ReaderView<T> &reader) const noexcept
	{
		static constexpr apus_select own = {}; /* stands for the condition's selection */

		return detail::access<T, N, is_take>(
			reader, &own, false,
			[&](apus_sample *out, uint32_t max, const apus_select *) {
				return (is_take ? apus_take_where : apus_read_where)(native(), out,
										     max);
			});
	}
};

/**
 * True while a status of `mask`, such as APUS_STATUS_SUBSCRIPTION_MATCHED, has changed since it was
 * last read from the endpoint, as with matched_status(). APUS_STATUS_DATA_AVAILABLE is true while the
 * reader has unread samples. Read the statuses on the thread that waits; other threads pass an
 * observer of their own.
 */
class StatusCondition : public Condition
{
public:
	static Result<StatusCondition> create(const detail::View<apus_writer> &writer,
					      uint32_t mask = APUS_STATUS_WRITER_MASK)
	{
		StatusCondition made(mask);

		made.writer_ = writer;
		return made.watch(made.writer_, mask, apus_writer_status_condition);
	}
	static Result<StatusCondition> create(const detail::View<apus_reader> &reader,
					      uint32_t mask = APUS_STATUS_READER_MASK)
	{
		const uint32_t others = mask & ~uint32_t{APUS_STATUS_DATA_AVAILABLE};
		StatusCondition made(mask);
		apus_condition *unread;

		made.reader_ = reader;
		if (mask == others)
			return made.watch(made.reader_, others, apus_reader_status_condition);
		if (int code = apus_reader_read_condition(reader.native(),
							  Select().unread().native(), &unread))
			return Error(code);
		(others ? made.trigger_->unread : made.trigger_->handle).reset(unread);
		if (others)
			return made.watch(made.reader_, others, apus_reader_status_condition);
		return made;
	}
	explicit StatusCondition(const detail::View<apus_writer> &writer,
				 uint32_t mask = APUS_STATUS_WRITER_MASK)
	    : StatusCondition(create(writer, mask).value())
	{
	}
	explicit StatusCondition(const detail::View<apus_reader> &reader,
				 uint32_t mask = APUS_STATUS_READER_MASK)
	    : StatusCondition(create(reader, mask).value())
	{
	}

	/** The statuses that make the condition true now, as a mask. */
	uint32_t changes() const noexcept
	{
		const uint32_t others = mask_ & ~uint32_t{APUS_STATUS_DATA_AVAILABLE};
		const auto &unread = others ? trigger_->unread : trigger_->handle;
		int changed = 0;

		if (writer_.native())
			changed = apus_writer_status_changes(writer_.native(), observer(), others);
		else if (others && reader_.native())
			changed = apus_reader_status_changes(reader_.native(), observer(), others);
		return static_cast<uint32_t>(
			std::max(changed, 0) |
			(apus_condition_triggered(unread.get()) ? APUS_STATUS_DATA_AVAILABLE : 0));
	}
	/** What the condition compares the statuses with. Pass it to the status calls of an endpoint
	 *  that no Writer or Reader owns, such as that of a Requester. */
	apus_observer *observer() const noexcept
	{
		detail::Seen *const seen = writer_.native()   ? writer_.seen_
					   : reader_.native() ? reader_.seen_
							      : nullptr;

		return seen ? &seen->observer : &trigger_->observer;
	}

private:
	explicit StatusCondition(uint32_t mask) noexcept : Condition(nullptr), mask_(mask) {}

	/* Moves this object into the result. */
	template <class View, class Create>
	Result<StatusCondition> watch(const View &view, uint32_t mask, Create create_native)
	{
		apus_condition *handle;
		const int code = create_native(view.native(), mask, observer(), &handle);

		if (code == APUS_EINVAL && view.native())
			return Error(code,
				     "the mask of a status condition is empty, or has a status "
				     "that this kind of endpoint lacks");
		if (code < 0)
			return Error(code);
		trigger_->handle.reset(handle);
		if (view.seen_) /* relaxed: see View::status_of() */
			view.seen_->is_used.store(true, std::memory_order_relaxed);
		return std::move(*this);
	}

	detail::View<apus_writer> writer_{nullptr};
	detail::View<apus_reader> reader_{nullptr};
	uint32_t mask_;
};

class WaitSet
{
public:
	static Result<WaitSet> create()
	{
		apus_waitset *handle;

		if (int code = apus_waitset_create(&handle))
			return Error(code);
		return WaitSet(handle);
	}
	WaitSet() : WaitSet(create().value()) {}
	WaitSet(WaitSet &&) noexcept = default;
	WaitSet &operator=(WaitSet &&) noexcept = default;

	apus_waitset *native() const noexcept { return state_ ? state_->handle.get() : nullptr; }
	/** The condition stays attached until it is detached or destroyed. */
	Result<> attach(const Condition &condition) const { return add(condition, false); }
	/** The waitset keeps a temporary alive. */
	Result<> attach(const Condition &&condition) const { return add(condition, true); }
	Result<> detach(const Condition &condition) const
	{
		const int code = apus_waitset_detach(native(), condition.native());

		if (code < 0)
			return Error(code);
		if (condition.trigger_->unread)
			apus_waitset_detach(native(), condition.trigger_->unread.get());
		const std::lock_guard<std::mutex> guard(state_->lock);

		state_->entries.erase(condition.native());
		state_->entries.erase(condition.trigger_->unread.get());
		return std::monostate();
	}
	/** As in the OMG's interface: the waitset keeps the condition alive until `-=`, attaching twice
	 *  does nothing, and a failure is raised. */
	const WaitSet &operator+=(const Condition &condition) const
	{
		if (const Result<> result = add(condition, true);
		    !result && result.error().code() != APUS_EEXIST)
			result.check();
		return *this;
	}
	const WaitSet &operator-=(const Condition &condition) const
	{
		detach(condition).check();
		return *this;
	}
	/** Waits until a condition is true. Condition::triggered() says which. */
	Status wait(Duration timeout = forever) const noexcept
	{
		apus_condition *first;

		return Status(apus_waitset_wait(native(), &first, 1, timeout.ns()));
	}
	/** Waits as wait() does, and calls the handler of each true condition on this thread. The code is
	 *  the number of calls. A handler may attach, detach and destroy anything, and may throw. */
	Status dispatch(Duration timeout = forever) const
	{
		const std::shared_ptr<State> state = state_;
		std::vector<apus_condition *> ready = state->borrow_list();
		const int count = apus_waitset_wait(
			native(), ready.data(), static_cast<uint32_t>(ready.size()), timeout.ns());
		const auto end = ready.begin() + std::max(count, 0);
		int calls = 0;

		for (auto it = ready.begin(); it != end; ++it) {
			const auto trigger = state->find(*it);
			const auto handler = trigger ? trigger->handler : nullptr;

			if (!handler ||
			    (*it != trigger->handle.get() &&
			     std::find(ready.begin(), end, trigger->handle.get()) != end))
				continue;
			/* An earlier handler may have made the condition false. */
			if (calls == 0 || trigger->is_true()) {
				calls++;
				(*handler)();
			}
		}
		const std::lock_guard<std::mutex> guard(state->lock);

		state->list.swap(ready);
		return Status(count < 0 ? count : calls);
	}
	/** A descriptor that is readable while a condition may be true, or a negative code. */
	int fd() const noexcept { return apus_waitset_fd(native()); }

private:
	struct Entry {
		std::weak_ptr<detail::Trigger> trigger;
		std::shared_ptr<detail::Trigger> kept;
	};
	struct State {
		explicit State(apus_waitset *given) noexcept : handle(given, apus_waitset_destroy)
		{
		}

		/* Room for all conditions. The waitset keeps it between calls. */
		std::vector<apus_condition *> borrow_list()
		{
			const std::lock_guard<std::mutex> guard(lock);

			list.resize(entries.size() + 1);
			return std::exchange(list, {});
		}
		std::shared_ptr<detail::Trigger> find(apus_condition *condition)
		{
			const std::lock_guard<std::mutex> guard(lock);
			const auto found = entries.find(condition);

			return found == entries.end() ? nullptr : found->second.trigger.lock();
		}
		/* Forgets destroyed conditions whenever the entries have doubled. */
		void prune()
		{
			if (entries.size() < 2 * pruned_size)
				return;
			for (auto it = entries.begin(); it != entries.end();)
				it = it->second.trigger.expired() ? entries.erase(it)
								  : std::next(it);
			pruned_size = entries.size() + 8;
		}

		std::mutex lock; /* for the next three */
		std::map<apus_condition *, Entry> entries;
		std::vector<apus_condition *> list;
		size_t pruned_size = 0;
		std::unique_ptr<apus_waitset, void (*)(apus_waitset *)> handle;
	};

	explicit WaitSet(apus_waitset *handle) : state_(std::make_shared<State>(handle)) {}

	Result<> add(const Condition &condition, bool keeps) const
	{
		if (!state_ || !condition.native())
			return detail::result_of(apus_waitset_attach(native(), condition.native()));
		const std::lock_guard<std::mutex> guard(state_->lock);
		const auto &trigger = condition.trigger_;

		state_->prune();
		for (apus_condition *part : {trigger->handle.get(), trigger->unread.get()}) {
			if (!part)
				break;
			if (int code = apus_waitset_attach(native(), part))
				return Error(code);
			state_->entries[part] = {trigger, keeps ? trigger : nullptr};
		}
		return std::monostate();
	}

	std::shared_ptr<State> state_;
};

} // namespace apus

#endif
