# SPDX-License-Identifier: Apache-2.0
"""Instances of every keyed type shape, as the peers name them on the wire.

The programs are tests/idlc/keys_cyclone.c and keys_fastdds.cc: the peer writes, disposes and unregisters,
and Apus in the same process says whether each notice led to the right instance. Here the key hashes that
the peer sent are compared with those that Apus computes for it.
"""

import hashlib
import os
import re

import checks
from lib import capture
from lib.runner import Skip, case, equal, expect
from lib.world import Paths, VENDOR, World

DATA_FRAG = 0x16
CYCLONE = ("<CycloneDDS><Domain><General><Interfaces><NetworkInterface address='127.0.0.1'/></Interfaces>"
           "</General><Internal><GenerateKeyhash>{}</GenerateKeyhash></Internal></Domain></CycloneDDS>")


def run_peer(world, peer, suffix, env=None):
    """The hashes it should send, and those it sent (in PID_KEY_HASH, little-endian)."""
    program = os.path.join(Paths.peers, "tests", "idlc", "keys-" + peer)
    if not os.access(program, os.X_OK):
        raise Skip(f"not built: {program}")
    path = world.capture()
    process = world.start([program, suffix], "keys-" + peer, env={**os.environ, **(env or {})})
    samples = process.wait(60)
    world.stop_captures()
    sent = set()
    for vendor, payload in capture.tshark_fields(path, "rtps", ["rtps.vendorId", "udp.payload"]):
        if vendor.split(",")[0] == VENDOR[peer]:
            sent.update(re.findall("70001000([0-9a-f]{32})", payload.replace(":", "")))
    return samples, sent


def cyclone_hash(sample):
    """In clear where this key is short enough."""
    key = bytes.fromhex(sample["key"])
    return key.ljust(16, b"\0").hex() if len(key) <= 16 else hashlib.md5(key).hexdigest()


# Writers of XCDR1 (final types) hash what XCDR1's alignment makes of the key, which for these is neither the
# rule's form nor that of Fast DDS: keys out of id order, and a key cut off at 16 bytes.
CYCLONE_ALONE = {"s_key_ids_f", "s_key_arrays_f"}

for suffix, shapes in (("f", 26), ("a", 28), ("m", 28)):
    def cyclone(suffix=suffix, shapes=shapes):
        """Cyclone's notices with key payloads and key hashes: each finds its instance."""
        with World() as world:
            samples, sent = run_peer(world, "cyclone", suffix, {"CYCLONEDDS_URI": CYCLONE.format("true")})
            equal(len(samples), 3 * shapes, "samples")
            forms = {sample["shape"]: {cyclone_hash(sample)} | ({sample["fast"]} if suffix == "f" else set())
                     for sample in samples if sample["n"] == 1}
            equal({shape for shape, hashes in forms.items() if not hashes & sent},
                  CYCLONE_ALONE if suffix == "f" else set(), "shapes with a key hash of Cyclone's own")
    case(f"keys/cyclone-{suffix}")(cyclone)

for suffix, shapes in (("f", 26), ("a", 28)):
    def fastdds(suffix=suffix, shapes=shapes):
        """Fast DDS's notices, which carry a key hash only: each finds its instance, also where that is not
        the hash of the rule."""
        with World() as world:
            samples, sent = run_peer(world, "fastdds", suffix, {"APUS_TYPE_MATCHING": "lenient"})
            equal(len(samples), 3 * shapes, "samples")
            for sample in samples:
                if sample["n"] > 0:
                    expect(sample["fast"] in sent, f"{sample['shape']}: no such key hash: {sample['fast']}")
            differ = {sample["shape"] for sample in samples if sample["fast"] != sample["rule"]}
            expect(len(differ) >= (5 if samples[0]["fast_version"] == 2 else 1), f"the hashes differ for {differ} only")
    case(f"keys/fastdds-{suffix}")(fastdds)


def echo(world, *arguments):
    """Runs tests/idlc/peers/echo_cyclone.c, and returns how many shapes went both ways."""
    program = os.path.join(Paths.peers, "tests", "idlc", "peers", "echo-cyclone")
    if not os.access(program, os.X_OK):
        raise Skip(f"not built: {program}")
    uri = CYCLONE.format("false").replace("/></Interfaces>", " multicast='true'/></Interfaces>")
    result = world.start([program, *arguments], "echo-cyclone", env={**os.environ, "CYCLONEDDS_URI": uri}).wait(90)[-1]
    equal(result["failures"], 0, "shapes that failed")
    return result["shapes"]


@case("keys/echo-default")
def echo_default():
    """One default writer of each shape reaches a default Cyclone reader and an Apus reader at once."""
    with World() as world:
        expect(echo(world, "default", "default") > 200, "too few shapes")


@case("keys/echo-xcdr2")
def echo_xcdr2():
    """The keyed shapes in XCDR2."""
    with World() as world:
        expect(echo(world, "xcdr2", "xcdr2", "s_key") > 70, "too few shapes")


@case("keys/echo-fragments")
def echo_fragments():
    """Announcements and samples that are changed for Cyclone also go in fragments, and are well-formed."""
    with World() as world:
        path = world.capture()
        # Not a mutable shape: in XCDR1, tshark loses its place after a member of odd length.
        equal(echo(world, "default", "default", "s_arrays_large_a", "256"), 1, "shapes")
        checks.traffic_is_clean(world, path)
        expect(capture.count_kind(path, DATA_FRAG, VENDOR["apus"]) > 12, "too few fragments")


@case("keys/echo-loss")
def echo_loss():
    """Repairs of converted samples and of their fragments are converted too."""
    with World(loss=5) as world:
        expect(echo(world, "default", "default", "s_arrays", "256") > 10, "too few shapes")
