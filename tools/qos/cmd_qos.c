/* SPDX-License-Identifier: Apache-2.0 */
/* `apus qos`: the command line. */
#include <string.h>

#include "tools/apus/commands.h"
#include "toolkit/common/terminal.h"
#include "tools/qos/import.h"

static const struct option options[] = {
	{"strict", NULL, "exit with 3 if anything was not carried over", OPTION_FLAG},
};

static int run(const struct command *command, int argc, char **argv)
{
	bool is_strict = false;
	int count, rc = options_parse(command, argc, argv, &is_strict, &count);

	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (count < 2 || strcmp(argv[0], "import") != 0)
		return complain("name the action and a file, as in: apus qos import profiles.xml");
#ifdef APUS_HAVE_EXPAT
	return qos_import(argv + 1, count - 1, is_strict);
#else
	return complain_failed("this build cannot read XML; install libexpat1-dev and build again");
#endif
}

const struct command cmd_qos = {
	"qos",
	"import FILE...",
	"Convert the XML QoS profiles of another DDS into a settings file.",
	"Reads the formats of the OMG (DDS-XML), Connext and Fast DDS. Name all files that inherit from each other.\n"
	"Prints the profiles on stdout, and lists on stderr what it has changed or could not carry over.\n"
	"For example: apus qos import USER_QOS_PROFILES.xml > qos.conf\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
