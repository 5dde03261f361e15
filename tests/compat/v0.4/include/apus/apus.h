/* SPDX-License-Identifier: Apache-2.0 */
/* The whole public API of Apus in one include. */
#ifndef APUS_APUS_H
#define APUS_APUS_H

#include <apus/config.h>
#include <apus/core.h>
#include <apus/diagnose.h>
#include <apus/filter.h>
#include <apus/filter_class.h>
#include <apus/group.h>
#include <apus/historical.h>
#include <apus/host.h>
#include <apus/identity.h>
#include <apus/log.h>
#include <apus/observe.h>
#include <apus/options.h>
#include <apus/participant.h>
#include <apus/predicate.h>
#include <apus/qos.h>
#include <apus/raw.h>
#include <apus/relay.h>
#include <apus/request.h>
#include <apus/resume.h>
#include <apus/ros.h>
#include <apus/ros_context.h>
#include <apus/stats.h>
#include <apus/status.h>
#include <apus/store.h>
#include <apus/stream.h>
#include <apus/type.h>
#include <apus/user_data.h>
#include <apus/waitset.h>
#include <apus/watch.h>

#endif
