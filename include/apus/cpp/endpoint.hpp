/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who keeps a writer or reader alive. Applications call nothing in this file.
 *
 * The Writer or Reader object, its loans and its ranges share the ownership of the C handle. A view
 * does not, but it notices the end of the handle.
 */
#ifndef APUS_CPP_ENDPOINT_HPP
#define APUS_CPP_ENDPOINT_HPP

#include <apus/cpp/status.hpp>

#include <atomic>
#include <memory>
#include <mutex>

namespace apus
{

class StatusCondition;

namespace detail
{

/** What the application has seen of an endpoint's statuses since it has had a StatusCondition. */
struct Seen {
	std::atomic<bool> is_used{false};
	std::mutex lock;
	apus_observer observer = {};
};

template <class Handle> class View
{
public:
	explicit View(Handle *handle) noexcept : handle_(handle) {}
	/** A view of a handle that ends with `owner`. `seen` may be NULL. */
	View(Handle *handle, std::weak_ptr<void> owner, Seen *seen = nullptr) noexcept
	    : handle_(handle), owner_(std::move(owner)), seen_(seen), has_owner_(true)
	{
	}

	/** NULL once the owner has deleted the endpoint. */
	Handle *native() const noexcept
	{
		return has_owner_ && owner_.expired() ? nullptr : handle_;
	}
	/** False for a view of a handle of the C API. */
	bool has_owner() const noexcept { return has_owner_; }
	/** A reference that keeps the endpoint alive, if it has an owner. */
	std::shared_ptr<void> share() const noexcept { return owner_.lock(); }

protected:
	template <class Value>
	Result<Value> status_of(int (*get)(Handle *, apus_observer *, Value *),
				apus_observer *observer) const
	{
		Handle *const handle = native();

		/* Relaxed: the lock and the creation of the condition order the observer. */
		if (observer || !handle || !seen_ ||
		    !seen_->is_used.load(std::memory_order_relaxed))
			return detail::status_of(get, handle, observer);
		const std::lock_guard<std::mutex> guard(seen_->lock);

		return detail::status_of(get, handle, &seen_->observer);
	}

private:
	friend StatusCondition;

	Handle *handle_;
	std::weak_ptr<void> owner_;
	Seen *seen_ = nullptr;
	bool has_owner_ = false;
};

inline int set_listener(apus_writer *writer, const apus_listener *listener) noexcept
{
	return apus_writer_set_listener(writer, listener);
}
inline int set_listener(apus_reader *reader, const apus_listener *listener) noexcept
{
	return apus_reader_set_listener(reader, listener);
}

/** Makes a view move-only and the owner of its handle. The handle ends before what it uses. */
template <class Calls, class Handle> class Owner : public Calls
{
public:
	using Destroy = void (*)(Handle *, void *parent);

	/** Takes over a handle that a C call has created. `parent` is released after `destroy`. */
	Owner(Handle *handle, std::shared_ptr<void> parent, Destroy destroy) noexcept
	    : Owner(std::make_shared<Held>(handle, std::move(parent), destroy))
	{
	}
	Owner(Owner &&other) noexcept
	    : Calls(std::exchange<Calls>(other, Calls(nullptr))),
	      listener_(std::move(other.listener_)), held_(std::move(other.held_))
	{
	}
	Owner &operator=(Owner &&other) noexcept
	{
		Owner old(std::move(other));

		std::swap<Calls>(*this, old);
		listener_.swap(old.listener_);
		held_.swap(old.held_);
		return *this;
	}
	/* The listener ends here, also if a range or loan keeps the endpoint. */
	~Owner()
	{
		if (this->native() && (listener_ || held_.use_count() > 1))
			set_listener(this->native(), nullptr);
	}

protected:
	/** Installs a listener, and then releases the old one. */
	template <class Listener> Result<> replace_listener(Listener listener)
	{
		auto held = std::make_shared<Listener>(std::move(listener));
		const apus_listener callbacks = held->native();
		const int code = set_listener(this->native(), &callbacks);

		if (code == 0)
			listener_ = std::move(held);
		return result_of(code);
	}

private:
	struct Held {
		Held(Handle *given, std::shared_ptr<void> its_parent, Destroy end) noexcept
		    : handle(given), parent(std::move(its_parent)), destroy(end)
		{
		}
		~Held()
		{
			if (handle)
				destroy(handle, parent.get());
		}

		Handle *handle;
		std::shared_ptr<void> parent;
		Destroy destroy;
		Seen seen;
	};

	explicit Owner(std::shared_ptr<Held> held) noexcept
	    : Calls(held->handle, held, &held->seen), held_(std::move(held))
	{
	}

	std::shared_ptr<void> listener_;
	std::shared_ptr<Held> held_;
};

} // namespace detail

} // namespace apus

#endif
