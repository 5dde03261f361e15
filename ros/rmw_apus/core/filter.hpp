/* SPDX-License-Identifier: Apache-2.0 */
/* Content filters as ROS programs write them. */
#ifndef RMW_APUS_CORE_FILTER_HPP
#define RMW_APUS_CORE_FILTER_HPP

#include <string>
#include <vector>

namespace rmw_apus
{

struct Filter {
	std::string expression; /* empty: no filter */
	std::vector<std::string> parameters;

	std::vector<const char *> parameter_pointers() const
	{
		std::vector<const char *> pointers;

		pointers.reserve(parameters.size());
		for (const std::string &parameter : parameters)
			pointers.push_back(parameter.c_str());
		return pointers;
	}
};

} // namespace rmw_apus

#endif
