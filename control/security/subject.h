/* SPDX-License-Identifier: Apache-2.0 */
/* Distinguished names, in the spellings that tools print. */
#ifndef APUS_CONTROL_SECURITY_SUBJECT_H
#define APUS_CONTROL_SECURITY_SUBJECT_H

/** True if two names have the same attributes. Each may follow RFC 4514, RFC 1779 or OpenSSL's
 *  /A=b/C=d. Only attributes of one type must keep their order, forwards or backwards. */
bool subject_equal(const char *a, const char *b);

#endif
