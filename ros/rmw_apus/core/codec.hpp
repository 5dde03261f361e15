/* SPDX-License-Identifier: Apache-2.0 */
/* ROS messages to and from XCDR1. */
#ifndef RMW_APUS_CORE_CODEC_HPP
#define RMW_APUS_CORE_CODEC_HPP

#include "core/layout.hpp"

namespace rmw_apus
{

constexpr size_t encapsulation_bytes = 4;

/** Measures a message, and serialises it when Apus has the memory. The message must not change meanwhile. */
class Encoder : public apus_encoder
{
      public:
	/** Throws APUS_EENCODING if a string or sequence exceeds its bound. */
	Encoder(const Layout &layout, const void *message);

      private:
	const Layout &layout_;
};

/**
 * Fills an initialised message. Returns false if the payload is malformed; the message then has valid but
 * arbitrary values. The payload may lie in memory that another process changes, so each length is read once.
 */
bool decode(const Layout &layout, const void *payload, size_t payload_bytes, void *message_out,
	    size_t fields_offset = encapsulation_bytes);

} // namespace rmw_apus

#endif
