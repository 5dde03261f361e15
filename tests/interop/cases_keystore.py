# SPDX-License-Identifier: Apache-2.0
"""The life of keys: the runbook under traffic, files from the openssl command, and what a refusal says."""

import os
import re
import subprocess
import time
from pathlib import Path

from cases_security import PATIENCE, Keystore, await_more, stream
from lib.runner import case, equal, eventually, expect
from lib.world import Paths, World

RUNBOOK = Path(__file__).resolve().parents[2] / "docs/operate/keys.md"
OPENSSL = r"""
A=keys/enclaves/a
root() { cp keys/public/ca.cert.pem root.pem; cp keys/private/ca.key.pem root.key; }
issue() { openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 99 \
    -subj "$1" -CA $2.pem -CAkey $2.key "${@:3}"; }
ca() { touch $1.index; printf '[ca]\ndefault_ca=d\n[d]\ndatabase=%s.index\ndefault_md=sha256\n' $1 > ca.cnf
    openssl ca -config ca.cnf -cert $1.pem -keyfile $1.key -crldays 1 "${@:2}"; }
sign() { openssl smime -sign -text -in $A/permissions.xml -out $A/permissions.p7s \
    -signer $1.pem -inkey $1.key "${@:2}"; }
"""


def shell(world, script, code=0):
    path = os.path.dirname(os.path.abspath(Paths.program("apus"))) + ":" + os.environ["PATH"]
    done = subprocess.run(["bash", "-ec", OPENSSL + script], cwd=world.directory, env=os.environ | {"PATH": path},
                          capture_output=True, text=True, timeout=PATIENCE)
    equal(done.returncode, code, script + done.stderr)
    return done.stdout + done.stderr


def reader(world, *words):
    return world.sub("apus", "Square", count=0, timeout=300, extra=words)


def expect_refusal(store, text):
    process = stream(store.use("a"))
    process.wait(PATIENCE, 3)
    process.wait_error(text)


@case("security/runbook", extended=True)
def runbook():
    """Runs every block of the page. No reader misses a sample or loses its writer, until one is revoked."""
    deploy, add, *steps, revoke = re.findall(r"```sh\n(.*?)```", RUNBOOK.read_text(), re.S)
    with World(two_hosts=True) as world:
        def enclave(name):
            return "-s", f"security.enclave={world.directory}/hosts/{name}"

        Keystore(world).keys("create", "feed", "monitor")
        shell(world, deploy + "apus keys revoke keys a b; mkdir -p hosts/{feed,monitor}; deploy feed monitor")
        giver = stream(world, "--qos", "history=keep_all", *enclave("feed"))
        monitor = reader(world, *enclave("monitor"))
        shell(world, deploy + add + "test ! -e keys/enclaves/desk/key.pem")
        desk = reader(world, *enclave("desk"))
        for step in steps:
            await_more(desk)
            shell(world, deploy + step)
            for _ in range(15 if "renew" in step else 4):  # each side looks once a second
                await_more(monitor)
        await_more(desk)
        await_more(reader(world, *enclave("desk")))
        served = desk.samples()
        shell(world, deploy + revoke)
        giver.wait_error("CN=/desk: certificate revoked")
        await_more(monitor)
        count = sum(sample.valid for sample in desk.samples())
        await_more(monitor)
        equal(sum(sample.valid for sample in desk.samples()), count, "samples of the revoked reader")
        for samples in (served, monitor.samples()):
            equal([s.valid and s.x - samples[0].x + 1 for s in samples], list(range(1, len(samples) + 1)), "samples")
        expect("is revoked" in shell(world, "apus keys renew keys a", 3), "the old CA's revocation is forgotten")


@case("security/stolen-key")
def stolen_key():
    """`revoke --earlier` excludes the old key and not the new one. No revoked key gets another certificate."""
    with World() as world:
        store = Keystore(world)
        shell(world, "cp -rL $A stolen; apus keys request stolen > old.csr; apus keys renew keys a")
        expect("keeps access" in shell(world, "apus keys revoke keys b --earlier", 3), "nothing was revoked")
        giver = stream(store.use("b"))
        await_more(reader(world, "-s", f"security.enclave={world.directory}/stolen"))
        shell(world, "rm $A/key.pem; apus keys request $A > new.csr; apus keys renew keys a --request new.csr")
        shell(world, "apus keys revoke keys a --earlier; apus keys renew keys a")
        giver.wait_error("CN=/a: certificate revoked")
        await_more(reader(store.use("a")))
        for script in ("apus keys renew keys a --request old.csr",
                       "apus keys revoke keys a; apus keys create keys c --request new.csr",
                       "rm $A/cert.pem; apus keys create keys a"):
            expect("is revoked; delete its key.pem" in shell(world, script, 3), script)
        expect("key.p11" in shell(world, "mkdir token; touch token/key.p11; apus keys request token", 3), "a URI")


@case("security/renewal-keeps-edits")
def renewal_keeps_edits():
    with World() as world:
        store = Keystore(world)
        path, comment = store.path / "enclaves/a/permissions.xml", "<!-- was <not_after>2001-01-01T00:00:00 -->"
        text = path.read_text().replace("<not_after>", comment + "<not_after >")
        path.write_text(text, "utf-16")
        expect("UTF-8" in shell(world, "apus keys renew keys a", 3), "the remedy is not named")
        equal(path.read_text("utf-16"), text, "the refused file")
        path.write_text(text)
        listed = shell(world, "apus keys renew keys a --days 55; apus keys list keys a")
        expect(comment in path.read_text(), "the comment has changed")
        expect(re.search(r" 5[45] days .*permissions.p7s", listed) and "expired" not in listed, listed)


@case("security/chains-and-lists")
def chains():
    with World() as world:
        store = Keystore(world)
        shell(world, r"""root
            issue /CN=Site root -addext basicConstraints=critical,CA:true -keyout site.key -out site.pem
            issue '/CN=\/a' site -keyout $A/key.pem -out $A/cert.pem; cat site.pem >> $A/cert.pem""")
        giver = stream(store.use("b"))
        await_more(reader(store.use("a")))
        shell(world, "ca root -revoke site.pem")
        shell(world, "(ca root -gencrl; ca site -gencrl) > crl.pem; cp crl.pem keys/enclaves/b")
        giver.wait_error("a CA in cert.pem of CN=/a: certificate revoked")
        giver.wait_error("crl.pem expires on")
        equal(store.keys("list").count("enclaves/b/crl.pem"), 2, "listed lists")
        expect("another CA has issued" in shell(world, "apus keys revoke keys a", 3), "a foreign certificate")
        # The entry of b's copy has reached a's list. Now the intermediate CA is a trusted one.
        shell(world, "cat site.pem >> keys/public/ca.cert.pem")
        shell(world, "openssl x509 -in $A/cert.pem -out leaf; mv leaf $A/cert.pem")
        expect_refusal(store, "a CA in identity_ca.cert.pem of CN=/a: certificate revoked")
        text = shell(world, "ln -sf $PWD/crl.pem $A; apus keys revoke keys b", 3)
        expect("enclaves/a/crl.pem is not updated" in text, text)
        giver.wait_error("CN=/b: certificate revoked")
        equal((store.path / "enclaves/b/crl.pem").read_text().count("BEGIN"), 2, "lists in the copy")


@case("security/weak-and-locked-keys")
def weak_and_locked():
    with World() as world:
        store = Keystore(world)
        shell(world, "root; cp -rL $A good; echo sesame > pass")
        shell(world, "openssl req -x509 -newkey rsa:1024 -nodes -subj /CN=W -keyout weak.key -out weak.pem")
        for script, text in (("sign root -md sha1", "weak or unknown digest"),
                             ("cat weak.pem >> $A/permissions_ca.cert.pem; sign weak", "too weak"),
                             (r"issue '/CN=\/a' root -sha1 -keyout $A/key.pem -out $A/cert.pem", "too weak"),
                             ("ca root -gencrl -md sha1 > $A/crl.pem", "crl.pem is too weak"),
                             ("ca weak -gencrl > $A/crl.pem", "crl.pem has no list"),
                             ("ca root -gencrl -crl_nextupdate 20200101000000Z > $A/crl.pem", "expired on 2020"),
                             ("openssl pkey -in good/key.pem -aes256 -passout file:pass -out $A/key.pem",
                              "security.passphrase_file")):
            shell(world, "rm -r $A; cp -r good $A; " + script)
            expect_refusal(store, text)
        shell(world, "openssl req -new -key weak.key -subj /CN=c -out c.csr")
        shell(world, "apus keys create keys c --request c.csr", 3)
        stream(store.use("b"))
        for script in ("apus keys renew keys a", "mv $A/key.pem locked; echo file:$PWD/locked > $A/key.p11"):
            shell(world, script)
            await_more(reader(store.use("a"), "-s", f"security.passphrase_file={world.directory}/pass"))


@case("security/wrong-clock")
def wrong_clock():
    with World() as world:
        store = Keystore(world)
        store.edit("a/permissions.xml", not_before="2200-01-01T00:00:00", not_after="2201-01-01T09:00:00+09:00")
        expect("2201-01-01T00:00:00Z" in store.keys("list"), "the list ignores the zone")
        expect_refusal(store, "security.clock_wait")
        stream(store.use("a"), "-s", "security.clock_wait=600s").wait_error("Apus waits")
        store.edit("a/permissions.xml", not_before=time.strftime("%FT%T", time.gmtime(time.time() + 2)))
        await_more(reader(store.use("b")))


@case("security/advice-names-the-cause")
def advice():
    with World() as world:
        def advises(text):
            process = world.apus("sub", "Square", "--type", "ShapeType", "--count", 1, "--timeout", 1)
            process.wait(PATIENCE, 1)
            return text in process.errors and "--domain" not in process.errors

        stream(world, "-s", "domain.tag=desk", "-s", "announce.period=200ms")
        expect(eventually(lambda: advises('domain.tag is "desk"'), PATIENCE), "the tag is not named")
        stream(Keystore(world, name="foreign").use("a"))
        Keystore(world).use("b")
        expect(eventually(lambda: advises("identity_ca.cert.pem"), PATIENCE), "the CA is not named")


@case("security/ros-node-without-the-graph-topic")
def ros_node():
    with World() as world:
        store = Keystore(world, "sros2", "--publish", "rt/chatter", "--subscribe", "rt/chatter")
        shell(world, "mkdir -p std_msgs/msg; echo string data > std_msgs/msg/String.msg")
        words = ("--type", "std_msgs/msg/String", "--msg-path", world.directory, "--timeout", PATIENCE)
        store.use("a").apus("pub", "--ros", "/chatter", *words, "--rate", 20, "--count", 9999, '{"data":"hello"}')
        taker = store.use("b").apus("sub", "--ros", "/chatter", *words, "--count", 1, "--json")
        expect("hello" in str(taker.wait(PATIENCE)), "no message")
        equal(taker.errors.count("ros_discovery_info"), 1, "warnings")
        world.apus("pub", "--ros", "/other", *words, '{"data":"x"}').wait(PATIENCE, 3)
