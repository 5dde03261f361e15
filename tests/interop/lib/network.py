# SPDX-License-Identifier: Apache-2.0
"""Networks as users have them: several links, bridges, routers, rate limits and unequal MTUs.

Hosts are network namespaces named by a letter. Host "a" exists from the start; the others appear
when a link first names them. Nothing leads out of these namespaces.
"""

import json
import os
import subprocess

from .capture import Capture
from .process import Failure
from .runner import Skip, eventually, expect
from .world import World


class Network(World):
    """A World whose hosts and links the test lays out itself."""

    def __init__(self):
        super().__init__()
        self.two_hosts = True
        self._hosts = {"a"}
        self._addresses = {}

    @property
    def interface(self):
        """The first address of each host, for Cyclone DDS and Fast DDS."""
        return self._addresses

    def namespace(self, host):
        if host not in self._hosts:
            self._hosts.add(host)
            self._run([self._netns, "host", self._id, host])
        return f"apus-{self._id}-{host}"

    def on(self, host, *words, text=None):
        """Runs a command on a host, with `text` as its input. Returns its output."""
        done = subprocess.run(["ip", "netns", "exec", self.namespace(host), *map(str, words)], input=text,
                              capture_output=True, text=True, timeout=30, check=False)
        if done.returncode != 0:
            raise Failure(f"{host}: {' '.join(map(str, words))}: {done.stderr.strip()[-300:]}")
        return done.stdout

    def ip(self, host, *commands):
        self.on(host, "ip", "-batch", "-", text="\n".join(commands) + "\n")

    def link(self, device, ends, mtu=None):
        """A cable between two hosts, named `device` on both. ends: {host: "address/bits"}. mtu: {host: bytes}.

        Bursts are cut into packets before they enter the cable: a veth would carry them whole, whatever its MTU.
        """
        one, other = ends
        self.ip(one, f"link add {device} type veth peer name {device} netns {self.namespace(other)}")
        for host, address in ends.items():
            self._addresses.setdefault(host, address.split("/")[0])
            self.ip(host, f"addr add {address} dev {device}" + (" nodad" if ":" in address else ""),
                    f"link set {device} gso_max_segs 1 mtu {(mtu or {}).get(host, 1500)} up")

    def await_carrier(self, host, device):
        """The kernel reports a new link as running up to a second late, and Fast DDS ignores it until then."""
        expect(eventually(lambda: "state UP" in self.on(host, "ip", "link", "show", device)), f"{device} is not up")

    def bridges(self, host, addresses, kind="bridge"):
        """One bridge with a live port for each address, as a container engine leaves them.

        kind "veth" gives plain links instead, which Apus cannot tell from a link to the LAN.
        """
        commands = []
        for address in addresses:
            name = "br" + address.split(".")[1]
            if kind == "bridge":
                commands += [f"link add {name} type bridge", f"link add v{name} type veth peer name p{name}",
                             f"link set v{name} master {name} up"]
            else:
                commands += [f"link add {name} type veth peer name p{name}"]
            commands += [f"addr add {address} dev {name}", f"link set p{name} up", f"link set {name} up"]
        self.ip(host, *commands)

    def router(self, host, gateways, icmp=True):
        """Makes `host` forward. gateways: {other host: the router's address on its link}."""
        self.on(host, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
        for other, gateway in gateways.items():
            self.ip(other, f"route add default via {gateway}")
        if not icmp:
            self._filter(host, "output", "icmp type destination-unreachable drop; icmpv6 type packet-too-big drop")

    def limit_rate(self, host, device, rate, queue="20m", burst="64k"):
        """What `host` sends through `device` waits in a queue that drains at `rate`, such as "2mbit"."""
        try:
            self.on(host, "tc", "qdisc", "add", "dev", device, "root", "tbf", "rate", rate, "burst", burst,
                    "limit", queue)
        except Failure as failure:
            raise Skip(f"the kernel has no tbf: {failure}") from failure

    def deafen(self, host, device):
        """`host` silently drops what arrives through `device`. The link stays up."""
        self._filter(host, "input", f"iifname {device} drop")

    def lose(self, host, percent):
        self._filter(host, "input", f"meta l4proto udp numgen random mod 100 < {percent} drop")

    def drop_from(self, host, address):
        self._filter(host, "input", f"ip saddr {address} drop")

    def drop_nothing(self, host):
        self.on(host, "nft", "delete", "table", "inet", "apus")

    def drop_multicast(self, host):
        self._filter(host, "input", "ip daddr 224.0.0.0/4 drop")

    def drop_fragments(self, host):
        self._filter(host, "prerouting", "ip frag-off & 0x3fff != 0 drop")

    def masquerade(self, host, device):
        """`host` gives each flow that leaves through `device` a random port, and admits only the answers."""
        self._filter(host, "forward", f"iifname {device} ct state new drop")
        self.on(host, "nft", "-f", "-", text="table ip nat { chain out { type nat hook postrouting priority 100; "
                f"oifname {device} masquerade fully-random; }}; }}\n")

    def vanish(self, host, device, neighbours):
        """`host` loses its address without a word, and its neighbours' ARP entries for it expire."""
        self.ip(host, f"addr flush dev {device}")
        for neighbour in neighbours:
            self.ip(neighbour, f"neigh flush dev {device}")

    def record(self, host, device):
        """Captures the UDP traffic of one device, and returns the file's path."""
        path = os.path.join(self.directory, f"{host}-{device}.pcapng")
        self._captures.append(Capture(self.prefix(host), device, path))
        return path

    def sent(self, host, device):
        """The "packets" and "bytes" that have left through `device`."""
        return json.loads(self.on(host, "ip", "-j", "-s", "link", "show", device))[0]["stats64"]["tx"]

    def queued_bytes(self, host, device):
        """What waits in front of a rate limit."""
        return json.loads(self.on(host, "tc", "-j", "-s", "qdisc", "show", "dev", device))[0]["backlog"]

    def sent_datagrams(self, host):
        names, values = [line.split() for line in self.on(host, "cat", "/proc/net/snmp").splitlines()
                         if line.startswith("Udp:")]
        return int(values[names.index("OutDatagrams")])

    def _filter(self, host, hook, rules):
        self.on(host, "nft", "-f", "-",
                text=f"table inet apus {{ chain {hook} {{ type filter hook {hook} priority 0; {rules}; }}; }}\n")
