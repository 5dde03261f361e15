/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Participants, and what they know of their domain. This header includes <apus/writer.h> and <apus/reader.h>.
 *
 * Any thread may call, unless a call says otherwise, but not while another thread destroys the entity.
 * <apus/core.h> has the rule for NULL handles.
 *
 * After fork() every handle is dead in the child: calls return APUS_ECLOSED. The child may create
 * participants of its own, but none on a DPDK port (APUS_ENOTSUP) once the parent has had one.
 */
#ifndef APUS_PARTICIPANT_H
#define APUS_PARTICIPANT_H

#include <apus/config.h>
#include <apus/core.h>
#include <apus/filter.h>
#include <apus/qos.h>
#include <apus/reader.h>
#include <apus/type.h>
#include <apus/writer.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_participant;

/* ---- participants -------------------------------------------------------------------------- */

/**
 * Joins a domain: opens ports, starts the control thread and the configured workers.
 * config is copied; NULL means the defaults with apus_config_load_environment() applied.
 * why/why_bytes (may be NULL/0) receive a sentence on failure.
 * Returns 0, APUS_EINVAL, APUS_ENODEV (interface), APUS_EADDRINUSE (ports), APUS_ENOMEM, APUS_EIO,
 * APUS_EEXIST (stats.file is kept by another participant), APUS_ENOTSUP (a plug-in or kernel feature is missing),
 * APUS_EPERM (the enclave is missing or invalid, or a privilege), APUS_ENOENT (no I/O daemon or settings file),
 * APUS_ELIMIT, or APUS_EAGAIN, APUS_ETIMEDOUT and APUS_EENCODING (the I/O daemon is busy, silent or of another version).
 */
APUS_API int apus_participant_create(const struct apus_config *config,
				     struct apus_participant **participant_out, char *why,
				     size_t why_bytes);
/** Deletes the participant and all its entities; announces the departure. Waits for acknowledgements
 *  (as apus_writer_destroy()), for the send backlog (1 s at most), for a store (2 s at most, or 6 s with
 *  discovery.servers), and as long as a
 *  listener is being called by another thread. Returns 0 (NULL included), APUS_ELOST (all is deleted, but a writer
 *  has given up on samples that a reader lacked, or has ended with samples that no store has; that includes the KEEP_ALL
 *  and stored writers that were deleted earlier), APUS_EDEADLK (inside a callback of one
 *  of its listeners: nothing is done), APUS_ECLOSED. */
APUS_API int apus_participant_destroy(struct apus_participant *participant);
/** GUID of the participant. */
APUS_API struct apus_guid apus_participant_guid(const struct apus_participant *participant);
/** Number of workers (1…). */
APUS_API uint32_t apus_participant_worker_count(const struct apus_participant *participant);
/** What was chosen and why (transport kind, fall-backs, interfaces, ports, huge pages), one `key: value`
 *  a line, as text for people and logs. Lines with the key `warning` say what is wrong at present, such as a port
 *  without a carrier or an I/O daemon that is gone. Returns 0 or APUS_ELIMIT. */
APUS_API int apus_participant_report(const struct apus_participant *participant, char *text_out,
				     size_t text_bytes);

/**
 * One poll iteration of worker `idx` (mode driven): receives, admits, sends, runs timers; never blocks.
 * Returns the amount of work done (datagrams and timers; 0 = idle), APUS_EINVAL (no such worker),
 * APUS_EAGAIN (another thread holds the worker's lock), APUS_ENOTSUP (the worker is spawned).
 */
APUS_API int apus_worker_poll(struct apus_participant *participant, uint32_t idx);
/**
 * A descriptor for driven workers that sleep: readable (level-triggered) while worker `idx` has something to
 * receive, a timer that is due, a change of its matches to adopt, or a listener to call. It is lowered by an
 * apus_worker_poll() that returns 0, so poll until then before sleeping. Costs a system call whenever an earlier
 * timer is started. Owned by the participant.
 * Returns it, APUS_EINVAL, APUS_ENOTSUP (the worker is spawned), APUS_EIO, APUS_ECLOSED.
 */
APUS_API int apus_worker_fd(struct apus_participant *participant, uint32_t idx);

/* ---- what is known of the domain ----------------------------------------------------------- */

/** By whose word a participant is known. */
enum apus_known {
	APUS_KNOWN_DIRECTLY = 0, /**< its own; or it is this one */
	APUS_KNOWN_SERVER,       /**< its own, and it is one of the configured discovery.servers */
	APUS_KNOWN_BY_SERVER,    /**< that of such a server */
};

/** A participant of the domain, this one included. Pointers are valid during the callback. */
struct apus_participant_info {
	struct apus_guid guid;
	const char *name;   /**< "" if none was announced */
	const char *vendor; /**< "Cyclone DDS", "Fast DDS", "Apus", … or "vendor XX.XX" */
	int64_t lease_ns;
	bool local;                  /**< this participant */
	int known;                   /**< enum apus_known */
	const char *const *locators; /**< text form "udp4://127.0.0.1:7411 (default)" */
	uint32_t locator_count;
};

/**
 * Returns the process id that a participant has announced, or 0. The id is that of the participant's
 * own PID namespace. `*program_out` becomes the name of its program, or ""; the pointer may be NULL.
 * Call it inside a callback of apus_visit_participants() or of a graph watch, on that thread, with
 * the pointer that the callback got. The name is valid during the callback. It cannot fail.
 */
APUS_API uint32_t apus_participant_info_process(const struct apus_participant_info *info,
						const char **program_out);
/** Returns the host name that a participant of another vendor has announced, or "". Call it as
 *  apus_participant_info_process(). The name is valid during the callback. It cannot fail. */
APUS_API const char *apus_participant_info_host(const struct apus_participant_info *info);

/** Bytes of a type's hash. */
#define APUS_TYPE_HASH_BYTES 14

/** A writer or reader of the domain. Pointers are valid during the callback. */
struct apus_endpoint_info {
	struct apus_guid guid;
	bool is_writer;
	bool local;
	const char *topic;
	const char *type_name;
	const struct apus_qos *qos;
	const char *filter_class;      /**< NULL if the reader announced no filter */
	const char *filter_expression; /**< NULL likewise */
	const char *const *filter_parameters;
	uint32_t filter_parameter_count;
	const char *const *locators; /**< its own; may be 0 */
	uint32_t locator_count;
	/** EquivalenceHash (XTypes 1.3 §7.3.4.8, APUS_TYPE_HASH_BYTES) of the minimal and the complete
	 *  TypeObject of its type; NULL if not announced. */
	const uint8_t *minimal_hash;
	const uint8_t *complete_hash;
};

/** Visits every known participant in discovery order until `visit` returns false. The callback must not
 *  call into the library. Returns the number visited or a negative APUS_E…. */
APUS_API int apus_visit_participants(struct apus_participant *participant,
				     bool (*visit)(const struct apus_participant_info *, void *),
				     void *user);
/** Visits every known endpoint (local ones first, then in discovery order); as above. */
APUS_API int apus_visit_endpoints(struct apus_participant *participant,
				  bool (*visit)(const struct apus_endpoint_info *, void *),
				  void *user);

/**
 * Finds out the type of a writer or reader of the domain: of a remote one by the TypeLookup service (XTypes 1.3
 * §7.6.3.3), which its participant must offer. The descriptor may be used to create readers and writers of
 * this participant, and lives as long as that. Waits up to timeout_ns for answers.
 * Returns 0; APUS_ENOENT (no such endpoint, or it does not announce its type), APUS_ETIMEDOUT (not
 * answered), APUS_ENOTSUP (a type a descriptor cannot express, such as a map), APUS_ELIMIT, APUS_ENOMEM.
 * Any thread but that of a callback.
 */
APUS_API int apus_type_lookup(struct apus_participant *participant,
			      const struct apus_guid *endpoint, int64_t timeout_ns,
			      const struct apus_type **type_out);

/**
 * Why a writer and a reader of the domain do not match, types compared as well, from what is known now:
 * APUS_POLICY_NONE if they do, else the first policy that differs (enum apus_policy). why_out (may be NULL)
 * receives a sentence where the types differ, else "". Two remote endpoints are compared by the rules
 * of this participant.
 * Returns the policy (0 or positive), APUS_EAGAIN (parts of the types are being asked for: try again
 * soon; why_out has any difference found so far), APUS_ENOENT (no such endpoint), APUS_EINVAL (not a writer and a reader).
 */
APUS_API int apus_pair_mismatch(struct apus_participant *participant,
				const struct apus_guid *writer, const struct apus_guid *reader,
				char *why_out, size_t why_bytes);

/** Why traffic goes to an address, or to none. */
enum apus_route_reason {
	APUS_ROUTE_NONE = 0, /**< no address is announced that the settings and interfaces allow */
	APUS_ROUTE_UNPROVED, /**< it has not answered at any of its addresses yet */
	APUS_ROUTE_ENDPOINT, /**< the nearest of the endpoint's own addresses */
	APUS_ROUTE_PARTICIPANT, /**< the nearest of its participant's default addresses */
	APUS_ROUTE_PROCESS,     /**< both are this participant's: handed over without an address */
	APUS_ROUTE_SHM, /**< both are on this host: through shared memory, without an address */
};

/** Bytes of an address as text: "udp4://127.0.0.1:7411". */
#define APUS_LOCATOR_TEXT_BYTES 64

/** Why a match does not go through shared memory (setting `shm`). From APUS_SHM_VERSION on: both are on this host and
 *  have it on, and yet their samples take the network; counted as shm.fallbacks.…, and warned of in the report. */
enum apus_shm_reason {
	APUS_SHM_USED = 0, /**< it does */
	APUS_SHM_POSSIBLE, /**< nothing speaks against it: it is being settled, or is between two others */
	APUS_SHM_PROCESS, /**< both are of one worker of this participant */
	APUS_SHM_OFF,     /**< this participant has it off */
	APUS_SHM_NOT_OFFERED, /**< the other side (of two others: one of them) has it off, or is no Apus */
	APUS_SHM_HOST,        /**< it is on another host */
	APUS_SHM_GONE,        /**< it is just leaving */
	APUS_SHM_VERSION,   /**< it speaks another version of what is said there */
	APUS_SHM_USER,      /**< it belongs to another user */
	APUS_SHM_DIRECTORY, /**< its shm.directory is another one, or mounted from somewhere else */
	APUS_SHM_UNREACHABLE, /**< it does not answer there */
	APUS_SHM_READERS,     /**< the writer's slots are divided up among others (shm.readers) */
	APUS_SHM_MATCHES,     /**< one of both has as many such matches as it may (shm.matches) */
	APUS_SHM_SIZE,        /**< what would be shared is too large */
	APUS_SHM_MEMORY,      /**< there is no memory to share, or to map it */
	APUS_SHM_SILENT,      /**< nothing was offered in time */
	APUS_SHM_REFUSED,     /**< it was refused without a reason */
	APUS_SHM_REASONS      /**< their number */
};

/** Where the traffic of a writer and a reader goes. Addresses are "" where there is none. */
struct apus_route {
	/** It is a match of this participant. Otherwise both belong to others (or do not match), and this is
	 *  where this participant would send. */
	bool matched;
	int data_reason; /**< enum apus_route_reason, of `data` */
	int acks_reason; /**< of `acks` */
	char data
		[APUS_LOCATOR_TEXT_BYTES]; /**< samples, fragments, heartbeats, gaps: the reader's */
	char multicast
		[APUS_LOCATOR_TEXT_BYTES]; /**< used instead of `data` while it reaches other readers
						  *   at once, and for their shared repairs */
	char acks[APUS_LOCATOR_TEXT_BYTES]; /**< acknowledgements and requests: the writer's */
	int shm_reason; /**< enum apus_shm_reason; of two others: by what they announce */
};

/**
 * Tells where the traffic of a writer and a reader of the domain goes, and why. Whether they match is not asked
 * (apus_pair_mismatch()). Returns 0, APUS_ENOENT (no such endpoint), APUS_EINVAL (not a writer and a
 * reader), APUS_ECLOSED. Any thread.
 */
APUS_API int apus_pair_route(struct apus_participant *participant, const struct apus_guid *writer,
			     const struct apus_guid *reader, struct apus_route *route_out);
/** An enum apus_route_reason in words; "unknown" for other numbers. */
APUS_API const char *apus_route_reason_text(int reason);
/** An enum apus_shm_reason in words that complete "not through shared memory: …"; "unknown" for other numbers. */
APUS_API const char *apus_shm_reason_text(int reason);

/** Why two endpoints do not match, by topic, type name and QoS alone: APUS_POLICY_NONE if they do, else the first policy that differs
 *  (APUS_POLICY_TOPIC and APUS_POLICY_TYPE included). */
APUS_API int apus_endpoint_mismatch(const struct apus_endpoint_info *writer,
				    const struct apus_endpoint_info *reader);

/* ---- counters ------------------------------------------------------------------------------ */

/** One named counter ("rx.malformed", "reader.rejected.filter" …). */
struct apus_stat {
	const char *name;
	uint64_t value;
};

/** Visits the counters of the participant (all workers summed). Returns their number. */
APUS_API int apus_visit_stats(struct apus_participant *participant,
			      void (*visit)(const struct apus_stat *, void *), void *user);
/** Visits the counters of one reader or writer. */
APUS_API int apus_visit_reader_stats(struct apus_reader *reader,
				     void (*visit)(const struct apus_stat *, void *), void *user);
/** The same of a writer. */
APUS_API int apus_visit_writer_stats(struct apus_writer *writer,
				     void (*visit)(const struct apus_stat *, void *), void *user);

#ifdef __cplusplus
}
#endif

#endif
