#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: every setting of a release still takes the values that it took then.

Method: its settings.jsonl has, for each setting, the released default, both ends of its range and
each of its words, with the text that `apus config` showed for the value. A default may change.

Usage: test_settings.py APUS           checks
       test_settings.py APUS --record  prints the settings.jsonl of a release
"""
import json
import re
import subprocess
import sys
import tempfile

from interface import RELEASE, REMOVED, run

# For settings whose range is a description, by its first word. The values are only parsed.
EXAMPLES = {
    "path": ["/tmp/apus"], "up": ["robot-1"], "auto": ["lo", "127.0.0.1"], "address": ["127.0.0.0/8,::1/128"],
    "host": ["127.0.0.1:7400,localhost"], "device": ["net_memif0,role=server"], "IPv6": ["fd77::1/64"],
    "IPv4": ["10.77.0.1/24"], "MAC": ["02:00:00:00:00:01"], "arguments": ["--no-huge"], "core": ["0-3,5"],
    "name": ["0"], "dpdk.gateway": ["10.77.0.2"], "dpdk.neighbours": ["10.77.0.2=02:00:00:00:00:02"],
    "dpdk.second.gateway": ["10.78.0.2"], "dpdk.second.neighbours": ["10.78.0.2=02:00:00:00:00:03"],
    "multicast.groups": ["239.255.1.0/24", "Quotes*=239.255.2.1,Orders=off"], "send.interfaces": ["lo"],
    "send.dscp": ["off", "10=34,20=46"],
}


def shown(apus, name, *words):
    """The value of a setting after these options, or the command's complaint."""
    done = subprocess.run([apus, "config", "--json", *words], capture_output=True, text=True, timeout=30)
    values = {row["name"]: row["value"] for row in map(json.loads, done.stdout.splitlines())}
    return values.get(name, {"refused": done.stderr})


def record(apus):
    for setting in map(json.loads, run(apus, "config", "--json").splitlines()):
        name, words = setting["name"], re.split(r" \| |…", setting["range"])
        if len(words) == 1 or not all(re.fullmatch(r"\w+", word) for word in words):
            words = EXAMPLES.get(name) or EXAMPLES[re.match(r"\w+", words[0]).group()]
        values = {value: shown(apus, name, "--set", f"{name}={value}") for value in [setting["default"], *words]}
        assert all(isinstance(text, str) for text in values.values()), values
        print(json.dumps({"name": name, "values": values}))


def check(apus):
    settings = [json.loads(line) for line in (RELEASE / "settings.jsonl").read_text().splitlines()]
    settings = [setting for setting in settings if setting["name"] not in REMOVED]
    wrong = []
    for setting in settings:
        for value, then in setting["values"].items():
            now = shown(apus, setting["name"], "--set", f"{setting['name']}={value}")
            if now != then:
                wrong.append(f"{setting['name']} = {value}: was {then!r}, is {now!r}")
    assert not wrong, "\n".join(wrong)
    # A saved listing of the released defaults, with both kinds of section.
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(f"# comment\n{setting['name']} = {next(iter(setting['values']))}\n" for setting in settings)
        file.write("[application]\ndomain = 5\n[worker]\ndomain = 6\n")
        file.flush()
        domain = shown(apus, "domain", "--config", file.name)
        assert domain == "5", domain
    print(f"{len(settings)} settings, {sum(len(setting['values']) for setting in settings)} values")


if __name__ == "__main__":
    (record if sys.argv[2:] == ["--record"] else check)(sys.argv[1])
