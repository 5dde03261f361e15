/* Made from IDL by the Apus back-end of idlc. Do not edit. */
#ifndef APUS_IDL_FLEET_H_913F179B
#define APUS_IDL_FLEET_H_913F179B

#include <apus/type.h>

#ifdef __cplusplus
extern "C" {
#endif

#define fleet_LEGS ((int32_t)INT64_C(3))

enum fleet_Mode {
	fleet_IDLE = 0,
	fleet_RUN = 1,
};

#define fleet_Flags_HOT (UINT8_C(1) << 0)
#define fleet_Flags_LOUD (UINT8_C(1) << 6)

/* fleet::Leg */
struct fleet_Leg {
	char *name;
	double angle;
};

/* fleet::Goal */
struct fleet_Goal {
	int32_t _d; /* fleet_Mode */
	union {
		int32_t since;
		struct apus_sequence path; /* of double */
	} _u;
};

/* fleet::Tick */
struct fleet_Tick {
	uint64_t id;
	double price;
	int32_t size;
	int32_t venue;
};

/* fleet::Robot */
struct fleet_Robot {
	char name[16 + 1];
	int32_t mode; /* fleet_Mode */
	uint8_t flags; /* fleet_Flags */
	struct apus_sequence legs; /* of struct fleet_Leg, at most 3 */
	struct fleet_Goal goal;
	int32_t *battery; /* optional */
	struct fleet_Leg *tail;
	double pose[2][2];
};

/* fleet::Note */
struct fleet_Note {
	int16_t channel;
	char *text;
	bool is_urgent;
};

extern const struct apus_type fleet_Mode_type; /* fleet::Mode */
extern const struct apus_type fleet_Flags_type; /* fleet::Flags */
extern const struct apus_type fleet_Leg_type; /* fleet::Leg */
extern const struct apus_type fleet_Goal_type; /* fleet::Goal */
extern const struct apus_type fleet_Tick_type; /* fleet::Tick */
extern const struct apus_type fleet_Robot_type; /* fleet::Robot */
extern const struct apus_type fleet_Note_type; /* fleet::Note */

#ifdef __cplusplus
}

extern "C++" {
inline const struct apus_type *apus_type_of(struct fleet_Leg **) { return &fleet_Leg_type; }
inline const struct apus_type *apus_type_of(struct fleet_Goal **) { return &fleet_Goal_type; }
inline const struct apus_type *apus_type_of(struct fleet_Tick **) { return &fleet_Tick_type; }
inline const struct apus_type *apus_type_of(struct fleet_Robot **) { return &fleet_Robot_type; }
inline const struct apus_type *apus_type_of(struct fleet_Note **) { return &fleet_Note_type; }
}
#endif

#endif
