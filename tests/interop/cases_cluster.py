# SPDX-License-Identifier: Apache-2.0
"""Discovery Servers behind service addresses, with and without DDS Security.

Clients are on hosts a and b, and two servers on host s. The router translates each service address to a server's own
address and port, which clients cannot reach.
"""

import functools
import shutil
from pathlib import Path

from cases_security import Keystore
from cases_server import PROGRAM
from lib.network import Network
from lib.runner import Skip, case, eventually, expect

COUNT = 20
SERVICES = {"10.96.0.1": 12001, "10.96.0.2": 12002}


def lay_out(net, masquerades):
    for number, host in enumerate("abs", 1):
        net.link("to" + host, {host: f"10.{number}.0.2/24", "r": f"10.{number}.0.1/24"})
        net.router("r", {host: f"10.{number}.0.1"})
    rules = "".join(f"ip daddr {ip} udp dport 11811 dnat to 10.3.0.2:{port}; " for ip, port in SERVICES.items())
    source = "iifname tos masquerade; " if masquerades else ""
    net.on("r", "nft", "-f", "-", text=f"""table ip cluster {{
        chain in {{ type nat hook prerouting priority -100; {rules} ip daddr 10.3.0.2 drop; }}
        chain out {{ type nat hook postrouting priority 100; {source} }}\n}}\n""")
    net.await_carrier("s", "tos")


def secure_profile(net, store):
    """The options that give a server an enclave."""
    if b"libfastrtps.so.2.9" in Path(shutil.which(PROGRAM)).read_bytes():
        raise Skip("servers have DDS Security since Fast DDS 2.10")
    files = {"auth.builtin.PKI-DH": {"identity_ca": "identity_ca.cert.pem", "identity_certificate": "cert.pem",
                                     "private_key": "key.pem"},
             "access.builtin.Access-Permissions": {"permissions_ca": "permissions_ca.cert.pem",
                                                   "governance": "governance.p7s", "permissions": "permissions.p7s"}}
    values = {"auth.plugin": "builtin.PKI-DH", "access.plugin": "builtin.Access-Permissions",
              "crypto.plugin": "builtin.AES-GCM-GMAC"}
    values |= {f"{plugin}.{key}": f"file://{store.path}/enclaves/server/{name}"
               for plugin, names in files.items() for key, name in names.items()}
    path = Path(net.directory, "server.xml")
    path.write_text(
        '<profiles><participant profile_name="server" is_default_profile="true"><rtps><builtin><discovery_config>'
        "<discoveryProtocol>SERVER</discoveryProtocol></discovery_config></builtin><propertiesPolicy><properties>" +
        "".join(f"<property><name>dds.sec.{key}</name><value>{value}</value></property>"
                for key, value in values.items()) + "</properties></propertiesPolicy></rtps></participant></profiles>")
    return ["-x", str(path)]


def start_server(net, index, options):
    server = net.start([PROGRAM, "-i", str(index), "-l", "10.3.0.2", "-p", str(12001 + index), *options], "server", "s")
    server.wait_event(lambda event: "Server is running" in str(event), "start")
    return server


def exchange(masquerades=False, governance=None, secure_server=False, restarts=False):
    """The subscriber names both services, and the publisher only the second."""
    if not shutil.which(PROGRAM):
        raise Skip(f"{PROGRAM} is not installed")
    with Network() as net:
        store = governance and Keystore(net, governance, "server")
        options = secure_profile(net, store) if secure_server else []
        lay_out(net, masquerades)
        servers = [start_server(net, index, options) for index in range(2)]
        sub = (store.use("b") if store else net).sub(
            "apus", "Square", count=0, timeout=120,
            extra=("--type", "ShapeType", "--set", "shm=off", "--set", "discovery.servers=" + ",".join(SERVICES)))
        for is_second in range(1 + restarts):
            if is_second:
                servers[1].kill()
                start_server(net, 1, options)
            (store.use("a") if store else net).pub("apus", "Square", count=COUNT, matched=1, keep_all=True,
                                                   extra=("--set", "discovery.servers=10.96.0.2")).finish()
        expect(eventually(lambda: sum(s.valid for s in sub.samples()) == COUNT * (1 + restarts)), sub.process.errors)


case("cluster/service-address")(functools.partial(exchange, restarts=True))
case("cluster/nat")(functools.partial(exchange, masquerades=True))
case("cluster/secure-clients")(functools.partial(exchange, governance="sros2", restarts=True))
for kind in ("sros2", "messages"):
    case(f"cluster/secure-server-{kind}")(functools.partial(exchange, True, kind, secure_server=True))
