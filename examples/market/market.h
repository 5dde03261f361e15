/* SPDX-License-Identifier: Apache-2.0 */
/* What the feed and its subscribers agree on. This file does not depend on a DDS library. */
#ifndef APUS_EXAMPLES_MARKET_MARKET_H
#define APUS_EXAMPLES_MARKET_MARKET_H

#include <stdint.h>
#include <stdlib.h>
#include <time.h>

#define MARKET_DOMAIN  42
#define MARKET_TOPIC   "Quotes"
#define MARKET_SYMBOLS 5000
#define MARKET_TOPICS  16 /* of a bursty market */
#define MARKET_BURST   8  /* its mean number of quotes in a burst */

#define MS     INT64_C(1000000)
#define SECOND (1000 * MS)
/* A feed promises a quote for each symbol this often. */
#define MARKET_DEADLINE_NS (2 * SECOND)
/* A feed that is frozen or cut off loses its symbols to the standby after this time. */
#define MARKET_LEASE_NS SECOND
/* Each program prints a line of JSON this often. */
#define MARKET_REPORT_NS (500 * MS)

static inline int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * SECOND + now.tv_nsec;
}

static inline int number_of(const char *argument)
{
	return (int)strtol(argument, NULL, 10);
}

#endif
