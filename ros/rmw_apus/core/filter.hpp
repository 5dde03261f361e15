/* SPDX-License-Identifier: Apache-2.0 */
/* Content filters as ROS programs write them. */
#ifndef RMW_APUS_CORE_FILTER_HPP
#define RMW_APUS_CORE_FILTER_HPP

#include "core/layout.hpp"

namespace rmw_apus
{

struct Filter {
	std::string expression; /* empty: no filter */
	std::vector<std::string> parameters;

	std::vector<const char *> parameter_pointers() const;
	/** The expression for Apus. Publishers of Apus up to 0.7 find a float32 of 0.1 unequal to `0.1`. So
	 *  each number that meets a float32 field is replaced by the nearest float32. */
	std::string adapted(const Layout &layout) const;
};

} // namespace rmw_apus

#endif
