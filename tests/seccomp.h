/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a test's process meet a system that refuses a call. */
#ifndef APUS_TESTS_SECCOMP_H
#define APUS_TESTS_SECCOMP_H

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>

/** From now on, the system call `number` fails with `error` if its first argument is `first`, or always if that is
 *  negative. Returns false if the kernel takes no filter. */
static inline bool refuse_system_call_with(unsigned number, int first, unsigned error)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (unsigned)first, 0, first >= 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = {sizeof(code) / sizeof(*code), code};

	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	       prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/** From now on, the system call `number` fails with EPERM. */
static inline bool refuse_system_call(unsigned number)
{
	return refuse_system_call_with(number, -1, EPERM);
}

#endif
