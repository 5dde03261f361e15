/* SPDX-License-Identifier: Apache-2.0 */
/* The end of a driver of Cyclone DDS. */
#ifndef APUS_TESTS_CYCLONE_LEAVE_H
#define APUS_TESTS_CYCLONE_LEAVE_H

#include <dds/dds.h>
#include <signal.h>
#include <unistd.h>

static volatile sig_atomic_t cyclone_exit_code;

static void cyclone_give_up(int signal_number)
{
	(void)signal_number;
	_exit(cyclone_exit_code);
}

/* With the participant alone deleted, the process may end before its good-bye has left. Deleting the
 * domain waits for that, but on the tests' VLAN 0.10.2 never returns from it. Returns `code`, or exits with it. */
static inline int cyclone_leave(dds_entity_t participant, int code)
{
	dds_delete(participant);
	cyclone_exit_code = code;
	signal(SIGALRM, cyclone_give_up);
	alarm(2);
	dds_delete(DDS_CYCLONEDDS_HANDLE);
	return code;
}

#endif
