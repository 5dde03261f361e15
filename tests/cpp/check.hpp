/* SPDX-License-Identifier: Apache-2.0 */
/* What the C++ tests share. */
#ifndef APUS_TESTS_CPP_CHECK_HPP
#define APUS_TESTS_CPP_CHECK_HPP

#include <cstdio>
#include <cstdlib>

#define CHECK(condition) check(static_cast<bool>(condition), #condition, __FILE__, __LINE__)

/** Ends the process unless the condition holds. */
inline void check(bool holds, const char *condition, const char *file, int line)
{
	if (holds)
		return;
	std::fprintf(stderr, "%s:%d: %s\n", file, line, condition);
	std::_Exit(1);
}

/** The calls of operator new on this thread. */
inline thread_local unsigned long allocations;

#endif
