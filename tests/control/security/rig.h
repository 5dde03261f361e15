/* SPDX-License-Identifier: Apache-2.0 */
/* Two security plug-ins that talk through memory, and their keystore in a temporary directory. */
#ifndef TESTS_CONTROL_SECURITY_RIG_H
#define TESTS_CONTROL_SECURITY_RIG_H

#include "control/security/frame.h"

#define WRITER    0x102
#define READER    0x107
#define SECRET    "\0\1\0\0top secret!"
#define KEYS(...) rig_keys((char *[]){__VA_ARGS__, NULL})

struct datagram {
	uint8_t bytes[16384];
	size_t length;
};

struct node {
	struct apus_sec *s;
	struct datagram announcement;
	bool has_peer;
	int evictions;
	size_t sent_bytes;
};

/** nodes[0] begins the handshake. */
extern struct node nodes[2];
extern char last_warning[APUS_SEC_WHY_BYTES];
/** May change a datagram that the plug-in sends by itself. A length of 0 loses it. */
extern void (*rig_meddle)(struct datagram *d);

/** Enters a new keystore with the enclaves a and b, and removes it. */
int rig_open(void **state);
int rig_close(void **state);
void rig_keys(char **words);
/** Replaces the first occurrence of a text in a file. */
void rig_replace(const char *path, const char *from, const char *to);
/** Signs a governance with these protection kinds. Without `discovery`, that is ENCRYPT. */
void rig_govern_all(uint8_t rtps, uint8_t metadata, uint8_t data, uint8_t discovery);
void rig_govern(uint8_t rtps, uint8_t metadata, uint8_t data);

void rig_start(void);
void rig_stop(void);
/** Both announce themselves, and all that follows is delivered. True if both have admitted the other. */
bool rig_run(void);
/** Loses the datagrams that are in flight. */
void rig_lose_all(void);
/** Lets the timers of both run, as if this time had passed. */
void rig_wait(int seconds);
/** Matches a writer of nodes[0] with a reader of nodes[1]. */
void rig_match(uint32_t writer, uint32_t reader);
/** Starts both with this governance, and matches WRITER with READER. */
void rig_connect(uint8_t rtps, uint8_t metadata, uint8_t data);
struct peer *rig_peer(int at);
/** An endpoint of nodes[0]. */
struct local *rig_local(uint32_t eid);

struct datagram rig_sample(int from, uint32_t writer, struct span payload);
struct datagram rig_seal(int from, uint32_t lane, const struct datagram *clear);
/** SECRET, as this writer of nodes[0] seals it. */
struct datagram rig_secret(uint32_t writer);
/** True if nodes[1] gets SECRET out of a datagram. */
bool rig_arrives(struct datagram d);
const struct apus_dp_rx *rig_receive(int at, uint32_t lane, const struct datagram *d);

#endif
