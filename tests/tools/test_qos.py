#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: `apus qos import` converts each vendor's profiles and names every loss, and the commands use profiles.

Method: imports small files, loads each result with `apus config`, and compares the sections.
Usage: scripts/lib/alone test_qos.py APUS [TEST...]
"""

import json
import os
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
        losses = ("0.xml:7: not carried over: datawriter_qos/protocol", "0.xml:11: not carried over: the base Gone",
                  '"$(DEPTH)"', "1.xml:2: not carried over: any depth", "participant.name")
        for loss, line in zip(losses, report.splitlines(), strict=True):
            self.assertIn(loss, line)

    def test_a_given_built_in_library_wins(self):
        library = CONNEXT.replace("Air", "BuiltinQosLibExp").replace("Plans", "Generic.KeepLastReliable.TransientLocal")
        sections, report = self.convert(BASE, library.replace("Base::State", ""))
        self.assertIn("writer.history = keep_last:5", sections["[profile Base::State]"])
        self.assertNotIn("Builtin", "".join(sections) + report)

    def test_omg(self):
        self.assertEqual(self.convert(OMG, options=["--strict"]), ({"[profile Groups]": [
            "writer.presentation = topic;ordered", 'writer.partition = "a,""b#;"', "deadline = inf",
            "max_samples = auto"]}, ""))

    def test_fast_dds(self):
        sections, report = self.convert(FAST, options=["--strict"], code=3)
        self.assertEqual(sections["[profile /scan]"], [
            "writer.durability = transient_local", "writer.history = keep_last:9", "reader.partition = A;B",
            "writer.strength = 4", "writer.max_samples = 3"])
        self.assertNotIn("reader.partition = A;B", sections["[profile fast_dds_default]"])
        self.assertIn("qos/publishMode", report)
        self.assertIn("max_samples is too small", report)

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
                            ("<a>" * 999, "nested"),
                            ('<dds><qos_profile name="a" base_name="b"/>'
                             '<qos_profile name="b" base_name="a"/></dds>', "itself"),
                            ('<!DOCTYPE dds [<!ENTITY e SYSTEM "qos.conf">]><dds>&e;</dds>', "external entity")):
            self.assertIn(cause, self.convert(text, code=2)[1])

    def test_the_commands_take_profiles_and_rules(self):
        """The late readers get the last value only if each of them has the profile."""
        profile = "[profile state]\nreliability = reliable, durability = transient_local\npartition = P\n"
        for kind in ("defaults", "overrides"):
            Path(kind).write_text(f"{profile}[qos {kind}]\nSq* = state\n")
        Path("named").write_text(profile)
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
