#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: `apus qos import` converts each vendor's profiles and names every loss, and the commands use profiles.

Method: imports small files, loads each result with `apus config`, and compares the sections.
Usage: scripts/lib/alone test_qos.py APUS [TEST...]
"""

import fnmatch
import functools
import itertools
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

APUS = os.path.abspath(sys.argv.pop(1))

BASE = """<dds><qos_library name="Base">
<qos_profile name="State" base_name="BuiltinQosLibExp::Generic.KeepLastReliable.TransientLocal">
  <datawriter_qos><liveliness><kind>DDS_MANUAL_BY_TOPIC_LIVELINESS_QOS</kind></liveliness></datawriter_qos>
  <participant_qos><participant_name><name>tower</name></participant_name></participant_qos>
</qos_profile></qos_library></dds>"""
CONNEXT = """<dds><qos_library name="Air">
<qos_profile name="Plans" base_name="Base::State" is_default_qos="true">
  <datawriter_qos topic_filter="Alarm*"><history><kind>KEEP_ALL_HISTORY_QOS</kind></history></datawriter_qos>
  <datawriter_qos>
    <history><depth> 5 </depth></history>
    <liveliness><lease_duration><sec>1</sec><nanosec>500000000</nanosec></lease_duration></liveliness>
    <protocol><push_on_write>false</push_on_write></protocol>
  </datawriter_qos>
</qos_profile>
<qos_profile name="Radar">
  <base_name><element>BuiltinQosSnippetLib::QosPolicy.Reliability.BestEffort</element><element>Gone</element></base_name>
  <datareader_qos base_name="Plans"><history><depth>$(DEPTH)</depth></history></datareader_qos>
</qos_profile></qos_library></dds>"""
OMG = """<d:dds xmlns:d="http://www.omg.org/dds/"><d:qos_profile name="Groups">
<d:publisher_qos><d:partition><d:name><d:element>a,"b#</d:element><d:element/></d:name></d:partition>
  <d:presentation><d:access_scope>TOPIC_PRESENTATION_QOS</d:access_scope><d:ordered_access>true</d:ordered_access>
  </d:presentation></d:publisher_qos>
<d:topic_qos><d:deadline><d:period><d:sec>DURATION_INFINITE_SEC</d:sec></d:period></d:deadline>
  <d:resource_limits><d:max_samples>LENGTH_UNLIMITED</d:max_samples></d:resource_limits></d:topic_qos>
</d:qos_profile></d:dds>"""
FAST = """<profiles><data_writer profile_name="/scan" is_default_profile="true">
  <topic><historyQos><depth>9</depth></historyQos><resourceLimitsQos><max_samples>3</max_samples></resourceLimitsQos></topic>
  <qos><ownershipStrength><value>4</value></ownershipStrength><publishMode><kind>ASYNCHRONOUS</kind></publishMode></qos>
</data_writer>
<subscriber profile_name="/scan"><qos><partition><names><name>A</name><name>B</name></names></partition></qos>
</subscriber></profiles>"""

RELIABLE = "<reliability><kind>RELIABLE_RELIABILITY_QOS</kind></reliability>"
BEST_EFFORT = "<reliability><kind>BEST_EFFORT_RELIABILITY_QOS</kind></reliability>"
DURABLE = "<durability><kind>TRANSIENT_LOCAL_DURABILITY_QOS</kind></durability>"
KEEP_ALL = "<history><kind>KEEP_ALL_HISTORY_QOS</kind></history>"
NORTH = "<partition><name><element>north</element></name></partition>"


def xml(tag, *children, **attributes):
    words = "".join(f' {name}="{value}"' for name, value in attributes.items())
    return f"<{tag}{words}>{''.join(map(str, children))}</{tag}>"


dds, writer_qos, reader_qos = (functools.partial(xml, tag) for tag in ("dds", "datawriter_qos", "datareader_qos"))


def profile(name, *entities, **attributes):
    return xml("qos_profile", *entities, name=name, **attributes)


def depth(count):
    return xml("history", xml("depth", count))


def limits(**counts):
    return xml("resource_limits", *itertools.starmap(xml, counts.items()))


def word_of(lines, side, word):
    words = dict(line.split(" = ") for line in lines)
    return words.get(f"{side}.{word}", words.get(word))


def run(*words):
    return subprocess.run([APUS, *words], capture_output=True, text=True, timeout=60, check=False)


class Profiles(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        os.chdir(scratch.name)

    def convert(self, *texts, code=0, options=(), encoding="utf-8"):
        """Returns the lines of each section as the library has read them, and the report."""
        for i, text in enumerate(texts):
            Path(f"{i}.xml").write_text(text, encoding)
        done = run("qos", "import", *options, *(f"{i}.xml" for i in range(len(texts))))
        if "cannot read XML" in done.stderr:
            self.skipTest("built without Expat")
        self.assertEqual(done.returncode, code, done.stderr)
        Path("qos.conf").write_text(done.stdout)
        listing = run("config", "--config", "qos.conf", "--changed")
        self.assertEqual(listing.returncode, 0, listing.stderr)
        parts = [part.splitlines() for part in listing.stdout.split("\n\n") if part.startswith("[")]
        return {lines[0]: lines[1:] for lines in parts}, done.stderr

    def test_connext(self):
        sections, report = self.convert(CONNEXT, BASE)
        self.assertEqual(sections["[profile Air::Plans]"], [
            "reliability = reliable", "durability = transient_local", "writer.history = keep_last:5",
            "reader.history = keep_last:1", "writer.liveliness = manual_by_topic:1500ms"])
        self.assertIn("writer.history = keep_all", sections["[profile Air::Plans/Alarm*]"])
        self.assertEqual(sections["[profile Air::Radar]"][:2],
                         ["writer.reliability = best_effort", "reader.reliability = reliable"])
        self.assertEqual(sections["[qos defaults]"], ["Alarm* = Air::Plans/Alarm*", "* = Air::Plans"])
        losses = ("0.xml:7: not carried over: datawriter_qos/protocol", "0.xml:11: autodispose stays on",
                  "0.xml:11: not carried over: the base Gone", '"$(DEPTH)"', "1.xml:2: not carried over: any depth",
                  "participant.name")
        for loss, line in zip(losses, report.splitlines(), strict=True):
            self.assertIn(loss, line)

    def test_a_given_built_in_library_wins(self):
        library = CONNEXT.replace("Air", "BuiltinQosLibExp").replace("Plans", "Generic.KeepLastReliable.TransientLocal")
        sections, report = self.convert(BASE, library.replace("Base::State", ""))
        self.assertIn("writer.history = keep_last:5", sections["[profile Base::State]"])
        self.assertNotIn("Builtin", "".join(sections) + report)

    def test_omg(self):
        self.assertEqual(self.convert(OMG, options=["--strict"]), ({"[profile Groups]": [
            "writer.presentation = topic;ordered", 'writer.partition = "a,""b#;"', "max_samples = auto",
            "deadline = inf"]}, ""))

    def test_fast_dds(self):
        sections, report = self.convert(FAST, options=["--strict"], code=3)
        self.assertEqual(sections["[profile /scan]"], [
            "writer.durability = transient_local", "writer.history = keep_last:9", "reader.partition = A;B",
            "writer.max_samples = 3", "writer.strength = 4"])
        self.assertNotIn("reader.partition = A;B", sections["[profile fast_dds_default]"])
        self.assertIn("qos/publishMode", report)
        self.assertIn("max_samples is too small", report)

    def test_a_keep_all_history_keeps_its_length_or_names_the_limit(self):
        for given, wanted, reported in (
                ({}, [None, None], 1024),
                ({"max_samples": "LENGTH_UNLIMITED", "max_samples_per_instance": -1}, ["auto", "auto"], 1024),
                ({"max_samples_per_instance": 2000}, [None, "2000"], 2000),
                ({"max_samples": 50000}, ["50000", "50000"], None),
                ({"max_samples": 50000, "max_samples_per_instance": 7}, ["50000", "7"], None),
                ({"max_instances": 10, "max_samples_per_instance": 500}, ["5000", "500"], None)):
            for side, entity in (("writer", writer_qos), ("reader", reader_qos)):
                text = dds(profile("B", entity(limits(**given))),
                           profile("P", entity(KEEP_ALL, RELIABLE), base_name="B"))
                sections, report = self.convert(text, options=["--strict"], code=3 if reported else 0)
                self.assertEqual([word_of(sections["[profile P]"], side, word)
                                  for word in ("max_samples", "max_samples_per_instance")], wanted)
                self.assertRegex(report, f"limits to {reported} samples" if reported else "^$")
        self.assertEqual(self.convert(dds(profile("P", writer_qos(KEEP_ALL, DURABLE))))[1], "")
        self.assertEqual(self.convert(dds(profile("P", reader_qos(KEEP_ALL))))[1], "")
        fast = xml("data_reader", xml("topic", xml("historyQos", xml("kind", "KEEP_ALL"))), profile_name="P")
        self.assertIn("reader.max_samples_per_instance = 5000", self.convert(xml("profiles", fast))[0]["[profile P]"])

    def test_a_profile_without_a_group_joins_the_default_one(self):
        ordered = xml("presentation", xml("ordered_access", "true"))
        text = dds(profile("Plain", reader_qos(RELIABLE)), profile("Own", xml("subscriber_qos")),
                   profile("Site", xml("subscriber_qos", NORTH, ordered), is_default_qos="true"))
        sections, report = self.convert(text, options=["--strict"])
        self.assertEqual(sections["[profile Plain]"], ["reader.reliability = reliable"] + sections["[profile Site]"])
        self.assertEqual((len(sections["[profile Site]"]), sections["[profile Own]"]), (2, []))
        self.assertRegex(report, "takes the partition and presentation.*\n.*own subscriber_qos, so it lacks")
        fast = xml("profiles", xml("data_reader", profile_name="Plain"),
                   xml("data_reader", xml("qos", NORTH), profile_name="Site", is_default_profile="true"))
        self.assertEqual(self.convert(fast)[0]["[profile Plain]"], ["reader.partition = north"])

    def test_the_release_of_connext_decides_autodispose(self):
        def schema(folder):
            return {"xsi:noNamespaceSchemaLocation": folder + "/rti_dds_qos_profiles.xsd"}

        keeps = writer_qos(xml("writer_data_lifecycle", xml("autodispose_unregistered_instances", "true")))
        for attributes, body, wanted, advice in (
                ({"version": "7.3.0"}, profile("P"), "off", "autodispose = off"),
                (schema("/opt/v2.1/rti_connext_dds-7.0.0/resource/schema"), profile("P"), "off", "autodispose = off"),
                ({"version": "7.3.0"}, profile("P", keeps), "on", ""),
                ({"version": "7.3.0"}, profile("P", base_name="BuiltinQosLib::Baseline.5.3.0"), "on", ""),
                ({}, profile("P", base_name="BuiltinQosLib::Baseline.7.1.0"), "off", ""),
                ({"version": "5.3.1"}, profile("P"), None, "dispose_on_delete"),
                (schema("schema/current"), profile("P"), None, "autodispose stays on")):
            sections, report = self.convert(dds(body, **attributes), options=["--strict"])
            self.assertEqual(word_of(sections["[profile P]"], "writer", "autodispose"), wanted)
            self.assertIn(advice, report)

    def test_entities_with_one_name_belong_together(self):
        entities = [entity(policy, name=name) for name, policy in (("quick", BEST_EFFORT), ("safe", RELIABLE))
                    for entity in (writer_qos, reader_qos)]
        heir = profile("Heir", writer_qos(base_name="Main::safe"), reader_qos(base_name="Main::safe"))
        sections, report = self.convert(dds(profile("Main", *entities), heir, *entities))
        for names, kind in (("Main Main::quick quick", "best_effort"), ("Main::safe safe Heir", "reliable")):
            for name in names.split():
                self.assertEqual(sections[f"[profile {name}]"], [f"reliability = {kind}"])
        self.assertEqual(report, "")

    def test_writers_and_readers_each_take_their_first_filter(self):
        """The reference is that rule itself, for all short topic names."""
        patterns = ["a*", "ab*", "*b", "*a*c", "?b", "[ac]*", "abc", "*"]
        topics = ["".join(name) for length in range(1, 5) for name in itertools.product("abc", repeat=length)]
        rng = random.Random(1)
        for _ in range(25):
            filters = {side: rng.sample(patterns, 3) for side in ("writer", "reader")}
            entities = [xml(f"data{side}_qos", depth(count), **({"topic_filter": pattern} if pattern else {}))
                        for side in filters for count, pattern in enumerate(["", *filters[side]], 1)]
            sections, _ = self.convert(dds(profile("P", *entities, is_default_qos="true")))
            rules = [line.replace('"', "").split(" = ") for line in sections["[qos defaults]"]]
            for topic, side in itertools.product(topics, filters):
                name = next(name for pattern, name in rules if fnmatch.fnmatchcase(topic, pattern))
                count = next((i for i, each in enumerate(filters[side], 2) if fnmatch.fnmatchcase(topic, each)), 1)
                self.assertEqual(word_of(sections[f"[profile {name}]"], side, "history"), f"keep_last:{count}",
                                 (filters, topic, side))

    def test_an_overlap_without_a_pattern_is_reported(self):
        text = dds(profile("P", writer_qos(topic_filter="[ab]*"), reader_qos(topic_filter="[bc]*")))
        self.assertIn("topics that fit both", self.convert(text)[1])

    def test_an_entity_inherits_by_its_own_filter(self):
        base = profile("B", writer_qos(depth(2), topic_filter="T1*"), writer_qos(depth(3)))
        sections, report = self.convert(dds(
            base, profile("Some", writer_qos(DURABLE, topic_filter="T11"), base_name="B"),
            profile("All", writer_qos(DURABLE), base_name="B")))
        durable = "writer.durability = transient_local"
        self.assertEqual({name: lines for name, lines in sections.items() if " B" not in name}, {
            "[profile Some]": ["writer.history = keep_last:3"],
            "[profile Some/T11]": [durable, "writer.history = keep_last:2"],
            "[profile Some/T1*]": ["writer.history = keep_last:2"],
            "[profile All]": [durable, "writer.history = keep_last:3"]})
        self.assertIn("hides the topic_filter T1*", report)

    def test_a_topic_qos_yields_to_any_qos_of_endpoints(self):
        topic, reader = xml("topic_qos", DURABLE, name="t"), reader_qos(RELIABLE)
        for base, own in ((reader, xml("topic_qos", DURABLE)), (topic, reader)):
            sections, report = self.convert(dds(profile("B", base), profile("P", own, base_name="B")))
            self.assertEqual(sections["[profile P]"], ["reader.reliability = reliable"])
            self.assertRegex(report, "not carried over: .*topic_qos")
        sections, report = self.convert(dds(profile("B", topic), profile("Named", reader_qos(base_name="B::t")),
                                            profile("Topics", xml("topic_qos", RELIABLE), base_name="B")))
        self.assertEqual((sections["[profile Named]"], sections["[profile Topics]"], report), (
            ["reader.durability = transient_local"], ["reliability = reliable", "durability = transient_local"], ""))

    def test_names_stay_names(self):
        sections, report = self.convert(
            '<dds><qos_profile name="a]&#10;[worker"/><qos_profile name="a___worker"/></dds>')
        self.assertEqual(list(sections), ["[profile a___worker]", "[profile a___worker_2]"])
        self.assertEqual(report.count("is now called"), 2)

    def test_a_file_may_declare_a_code_page(self):
        text = '<?xml version="1.0" encoding="%s"?>' + OMG.replace("Groups", "Süd€")
        self.assertIn("[profile Süd€]", self.convert(text % "windows-1252", encoding="cp1252")[0])
        self.assertIn("unknown encoding", self.convert(text % "none", code=2)[1])

    def test_a_replaced_default_is_reported(self):
        sections, report = self.convert(CONNEXT, BASE, FAST)
        self.assertEqual(sections["[qos defaults]"], ["* = fast_dds_default"])
        self.assertRegex(report, "0.xml:2: .*another default replaces it")

    def test_bad_files(self):
        for text, cause in (("<dds>\n<a></dds>", "0.xml:2: cannot read"), ("<dds/>", "found no"),
                            ("<a>" * 999 + "</a>" * 999, "nested"),
                            ('<dds><qos_profile name="a" base_name="b"/>'
                             '<qos_profile name="b" base_name="a"/></dds>', "itself"),
                            ('<!DOCTYPE dds [<!ENTITY e SYSTEM "qos.conf">]><dds>&e;</dds>', "external entity")):
            self.assertIn(cause, self.convert(text, code=2)[1])

    def test_the_commands_take_profiles_and_rules(self):
        """The late readers get the last value only if each of them has the profile."""
        state = "[profile state]\nreliability = reliable, durability = transient_local\npartition = P\n"
        for kind in ("defaults", "overrides"):
            Path(kind).write_text(f"{state}[qos {kind}]\nSq* = state\n")
        Path("named").write_text(state)
        with subprocess.Popen([APUS, "pub", "Square", "--config", "overrides"], stdin=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True) as writer:
            print('{"color":"RED","x":7,"y":0,"shapesize":1}', file=writer.stdin, flush=True)
            for words in (["defaults"], ["overrides", "--qos", "durability=volatile"],
                          ["named", "--qos", "profile=state"]):
                done = run("sub", "Square", "--type", "ShapeType", "--json", "--count", "1", "--config", *words)
                self.assertEqual(json.loads(done.stdout)["data"]["x"], 7)
            self.assertIn("overrides the program's QoS: durability=transient_local,partition=P",
                          writer.communicate()[1])
        self.assertIn("named has no [profile stat]",
                      run("sub", "T", "--config", "named", "--qos", "profile=stat").stderr)


unittest.main()
