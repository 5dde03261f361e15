/* SPDX-License-Identifier: Apache-2.0 */
/* The whole public API of Apus in one include. `man 7 apus` introduces the ten calls that most programs need. */
#ifndef APUS_APUS_H
#define APUS_APUS_H

/* Every program needs these. */
#include <apus/participant.h> /* joining a domain */
#include <apus/writer.h>      /* writing */
#include <apus/reader.h>      /* reading */
#include <apus/qos.h>         /* reliability, history and the other policies */
#include <apus/config.h>      /* settings */
#include <apus/core.h>        /* result codes */
#include <apus/log.h>         /* the causes of errors */

/* Waiting for events. */
#include <apus/event_queue.h> /* one loop for many readers */
#include <apus/status.h>      /* statuses and listeners */
#include <apus/waitset.h>     /* waiting for several entities */

/* Choosing what a reader gets. */
#include <apus/filter.h>       /* SQL filters */
#include <apus/watch.h>        /* lists of keys */
#include <apus/predicate.h>    /* filters built in code */
#include <apus/filter_class.h> /* your own filter language */

/* Late readers, restarts and failover. */
#include <apus/historical.h> /* waiting for earlier samples */
#include <apus/resume.h>     /* continuing from a saved position */
#include <apus/stream.h>     /* redundant writers */

/* Other patterns. */
#include <apus/profile.h>   /* QoS from the settings file */
#include <apus/request.h>   /* request and reply */
#include <apus/identity.h>  /* samples that answer other samples */
#include <apus/group.h>     /* coherent sets */
#include <apus/user_data.h> /* your own bytes in discovery */
#include <apus/ros.h>       /* ROS 2 nodes */
#include <apus/udp.h>       /* your own datagrams on the same network port */

/* For tools and bridges. */
#include <apus/type.h>
#include <apus/observe.h>
#include <apus/diagnose.h>
#include <apus/raw.h>

#endif
