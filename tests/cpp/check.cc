/* SPDX-License-Identifier: Apache-2.0 */
/* Counts allocations; see check.hpp. */
#include "tests/cpp/check.hpp"

void *operator new(size_t bytes)
{
	allocations++;
	return std::malloc(bytes ? bytes : 1);
}

void operator delete(void *memory) noexcept
{
	std::free(memory);
}

void operator delete(void *memory, size_t) noexcept
{
	std::free(memory);
}
