/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The socket calls of the data plane, without what a C library does around them. In a process of several threads those
 * of glibc are cancellation points: two atomic exchanges a call, 26 ns of the 190 that an empty recvfrom() takes. And a
 * thread must not be cancelled here at all, since it holds the turn and nobody would give it back.
 *
 * Arguments, results and errno are those of the calls of the same names; none blocks, for the callers say MSG_DONTWAIT.
 * On x86-64 the instruction stands where the call is made, elsewhere syscall() serves. Where a system has no such
 * numbers (socketcall) the library's own call does.
 */
#ifndef APUS_DATAPLANE_IO_CALLS_H
#define APUS_DATAPLANE_IO_CALLS_H

#include <errno.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The simulator compiles the users of this file again, with calls that the linker can redirect. */
#if defined(__x86_64__) && defined(__LP64__) && !defined(APUS_DP_NO_INLINE_CALLS)

/* The kernel takes the fourth argument in r10 and writes over rcx and r11; -4095 … -1 is an errno. */
static inline long apus_dp_call(long number, long a, long b, long c, long d, long e, long f)
{
	register long r10 __asm__("r10") = d;
	register long r8 __asm__("r8") = e;
	register long r9 __asm__("r9") = f;
	long result;

	__asm__ volatile("syscall"
			 : "=a"(result)
			 : "a"(number), "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
			 : "rcx", "r11", "memory");
	if (__builtin_expect((unsigned long)result <= -4096UL, 1))
		return result;
	errno = (int)-result;
	return -1;
}

#define APUS_DP_ARG(x) ((long)(intptr_t)(x))
#define APUS_DP_CALL6(name, a, b, c, d, e, f)                                                    \
	apus_dp_call(SYS_##name, APUS_DP_ARG(a), APUS_DP_ARG(b), APUS_DP_ARG(c), APUS_DP_ARG(d), \
		     APUS_DP_ARG(e), APUS_DP_ARG(f))
#define APUS_DP_CALL3(name, a, b, c)       APUS_DP_CALL6(name, a, b, c, 0, 0, 0)
#define APUS_DP_CALL4(name, a, b, c, d)    APUS_DP_CALL6(name, a, b, c, d, 0, 0)
#define APUS_DP_CALL5(name, a, b, c, d, e) APUS_DP_CALL6(name, a, b, c, d, e, 0)

#else

/* All systems have the numbers of all six calls, or of none. */
#if defined(SYS_recvfrom) && defined(SYS_sendto) && defined(SYS_recvmmsg) && defined(SYS_sendmmsg)
#define APUS_DP_CALL(name, ...) syscall(SYS_##name, __VA_ARGS__)
#else
#define APUS_DP_CALL(name, ...) name(__VA_ARGS__)
#endif
#define APUS_DP_CALL3 APUS_DP_CALL
#define APUS_DP_CALL4 APUS_DP_CALL
#define APUS_DP_CALL5 APUS_DP_CALL
#define APUS_DP_CALL6 APUS_DP_CALL

#endif

static inline ssize_t apus_dp_sys_recvfrom(int fd, void *to, size_t bytes, int flags,
					   struct sockaddr *from, socklen_t *from_bytes)
{
	return APUS_DP_CALL6(recvfrom, fd, to, bytes, flags, from, from_bytes);
}

static inline ssize_t apus_dp_sys_recvmsg(int fd, struct msghdr *message, int flags)
{
	return APUS_DP_CALL3(recvmsg, fd, message, flags);
}

static inline int apus_dp_sys_recvmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
	return (int)APUS_DP_CALL5(recvmmsg, fd, messages, count, flags, NULL);
}

/** to: NULL for a connected socket. */
static inline ssize_t apus_dp_sys_sendto(int fd, const void *from, size_t bytes, int flags,
					 const struct sockaddr *to, socklen_t to_bytes)
{
	return APUS_DP_CALL6(sendto, fd, from, bytes, flags, to, to_bytes);
}

static inline ssize_t apus_dp_sys_sendmsg(int fd, const struct msghdr *message, int flags)
{
	return APUS_DP_CALL3(sendmsg, fd, message, flags);
}

static inline int apus_dp_sys_sendmmsg(int fd, struct mmsghdr *messages, unsigned count, int flags)
{
	return (int)APUS_DP_CALL4(sendmmsg, fd, messages, count, flags);
}

#endif
