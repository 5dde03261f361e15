#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: IDL files in the styles of ROS 2 and other vendors work, with `--idl` and with the back-end.
Method: each file is loaded by `apus filter`, which must evaluate a sample without a message, and is
compiled to C, which must compile as C and C++. Some types then go from `apus pub` to `apus sub`.

Usage: check_user_files.py APUS IDLC PLUGIN INCLUDE. Exit code 77: no right to make a namespace.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

APUS, IDLC, PLUGIN, INCLUDE = map(os.path.abspath, sys.argv[1:5])
ALONE = Path(__file__).resolve().parents[2] / "scripts/lib/alone"

TREE = {
    "base/msg/Stamp.idl": "module base { module msg { struct Stamp { long sec; }; }; };",
    "other/msg/Stamp.idl": "module other { module msg { struct Stamp { double t; }; }; };",
    "app/msg/Head.idl": '#include "base/msg/Stamp.idl"\n'
                        "module app { module msg { typedef double double__2[2];\n"
                        "struct Head { base::msg::Stamp at; double__2 c; }; }; };",
    "app/msg/Top.idl": '#include "app/msg/Head.idl"\n#include <base/msg/Stamp.idl>\n#include "other/msg/Stamp.idl"\n'
                       "module app { module msg { typedef double double__2[2];\n"
                       "struct Top { Head head; base::msg::Stamp a; other::msg::Stamp b; double__2 c; }; }; };",
}

# name: (IDL of a struct m::S, a condition, a sample that meets it)
STYLES = {
    "keywords as names": ("module m { struct S { long map; long sequence, default; string string; }; };",
                          "map = 1 AND default = 3", {"map": 1, "sequence": 2, "default": 3, "string": ""}),
    "keywords but for case": ("module m { module C { const uint8 INT8 = 2; }; struct String { string data; };\n"
                              "struct S { String s; m::String t; int8 a[C::INT8]; }; };",
                              "s.data = 'x'", {"s": {"data": "x"}, "t": {"data": ""}, "a": [1, 2]}),
    "keywords in another case": ("Module m { Struct S { @Key(true) Long x; String s; }; };", "x = 1",
                                 {"x": 1, "s": ""}),
    "annotations": ('@annotation hint { long level; };\nmodule m { @verbatim (language="comment", text="a" "\\n" "b")\n'
                    '@transfer_mode(INBAND) @hint(level=1) @extensibility(EXTENSIBLE_EXTENSIBILITY) struct S {\n'
                    '@default (value="(1, 2)") long a[2]; @copy long x; }; };', "x = 1", {"a": [0, 0], "x": 1}),
    "enum values": ("module m { enum E { A = 3, B, C = 7 }; struct S { E e; }; };", "e = 4", {"e": "B"}),
    "nested templates": ("module m { struct S { sequence<sequence<string<(8>>1)>>> x; }; };", "x.length = 1",
                         {"x": [["abcd"]]}),
    "windows": ("\ufeff#ifndef G\r\n#define G\r\n// it's a remark\r\nmodule m { struct S { long x; }; };\r\n#endif",
                "x = 1", {"x": 1}),
    "empty": ("module m { struct E {}; struct B : E { long x; }; struct S : B { E e; long y; }; };", "y = 2",
              {"x": 1, "e": {}, "y": 2}),
    "wstring": ("module m { struct S { wstring<2> w; long x; }; };", "x = 1", {"w": "ab", "x": 1}),
}

UNSUPPORTED = """interface I { void f(in long a); };
struct Never;
bitset B { bitfield<3> a; };
typedef map<long, string> Names;
struct A { Names names; };
struct D { long double d; };
struct UsesD { D d; };
struct Tree { sequence<Tree> kids; };
struct S { long x; long A; };
"""


class UserFiles(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.encode())

    def run_here(self, *command, stdin="", env=None):
        return subprocess.run(command, cwd=self.folder, input=stdin, capture_output=True, text=True, timeout=60,
                              env=env, check=False)

    def quietly(self, *command, stdin=""):
        done = self.run_here(*command, stdin=stdin)
        self.assertEqual((done.returncode, done.stderr), (0, ""), command)
        return done.stdout

    def compiles(self, source, *flags):
        flags = ["-fsyntax-only", "-O2", "-Wall", "-Wextra", "-Wno-missing-field-initializers", "-I", INCLUDE, *flags]
        self.quietly("cc", *flags, source)
        self.quietly("c++", "-x", "c++", *flags, source)

    def stream(self, pub, sub, sample, env=None):
        """Returns the sample as `apus sub` prints it."""
        with subprocess.Popen([APUS, "sub", "T", *sub, "--qos", "reliability=reliable", "--json", "--count", "1",
                               "--timeout", "30"], cwd=self.folder, stdout=subprocess.PIPE, text=True) as reader:
            done = self.run_here(APUS, "pub", "T", *pub, "--wait-matched", "1", json.dumps(sample), env=env)
            self.assertEqual(done.returncode, 0, done.stderr)
            return json.loads(reader.communicate(timeout=40)[0])["data"]

    def test_styles(self):
        for name, (idl, condition, sample) in STYLES.items():
            with self.subTest(name):
                self.write("s.idl", idl)
                self.assertEqual(self.quietly(APUS, "filter", condition, "--idl", "s.idl", "--type", "m::S",
                                              stdin=json.dumps(sample)), "true\n")
                self.quietly(IDLC, "-l", PLUGIN, "-x", "final", "s.idl")
                self.compiles("s.c")

    def test_a_default_on_a_collection_is_ignored(self):
        self.write("s.idl", "typedef long A[2]; @final struct S { @default(5) long a[2]; @default(1) A b;\n"
                            "@default(1) sequence<long> x; };")
        done = self.run_here(APUS, "filter", "a[1] = 2", "--idl", "s.idl", stdin='{"a":[1,2],"b":[0,0],"x":[]}')
        self.assertEqual((done.stdout, done.stderr.count("is not applied")), ("true\n", 3))

    def test_tree_of_includes(self):
        for name, text in TREE.items():
            self.write("in/" + name, text)
        self.quietly(APUS, "filter", "--check", "head.at.sec = a.sec AND b.t > c[1]", "-I", "in", "--idl",
                     "in/app/msg/Top.idl")
        self.assertIn("with -I", self.run_here(APUS, "filter", "--check", "x", "--idl", "in/app/msg/Top.idl").stderr)
        for name in TREE:
            self.quietly(IDLC, "-l", PLUGIN, "-x", "final", "-Iin", "-b", "in", "-o", "out", "in/" + name)
        self.compiles("out/app/msg/Top.c", "-I", "out")
        for name in ("base/msg/Stamp.idl", "app/msg/Head.idl"):
            self.quietly(IDLC, "-l", PLUGIN, "-x", "final", "-I", "in", "-o", "flat", "in/" + name)
        self.compiles("flat/Head.c")

    def test_each_file_is_read_once(self):
        self.write("0.idl", '#include "39.idl"\nstruct S0 { long x; };')
        for i in range(1, 40):
            self.write(f"{i}.idl", f'#include "{i - 1}.idl"\n#include "./{i - 1}.idl"\nstruct S{i} {{ long x; }};')
        self.quietly(APUS, "filter", "--check", "x = 1", "--idl", "39.idl")

    def test_include_inside_modules_and_macros(self):
        self.write("body.idl", "struct S { long x[N]; };")
        self.write("s.idl", 'module a {\n#include "body.idl"\n};\nmodule b {\n#include "body.idl"\n};\n'
                            "struct T { a::S p; b::S q; long r[N]; };")
        self.quietly(IDLC, "-l", PLUGIN, "-D", "N=7", "-x", "appendable", "s.idl")
        self.assertIn("r[7]", (self.folder / "s.h").read_text())
        self.assertIn("APUS_APPENDABLE", (self.folder / "s.c").read_text())

    def test_unsupported_fails_only_where_used(self):
        self.write("s.idl", UNSUPPORTED)
        self.quietly(APUS, "filter", "--check", "x = A", "--idl", "s.idl", "--type", "S")
        for name, part in (("A", "s.idl:4:9: map not supported"), ("UsesD", "s.idl:6:24: d: type not supported")):
            done = self.run_here(APUS, "filter", "--check", "x = 1", "--idl", "s.idl", "--type", name)
            self.assertEqual(done.returncode, 2)
            self.assertIn(part, done.stderr)
        done = self.run_here(IDLC, "-l", PLUGIN, "-x", "final", "s.idl")
        self.assertEqual(done.returncode, 0)
        self.assertIn("UsesD is left out", done.stderr)
        self.assertNotIn("UsesD", (self.folder / "s.h").read_text())
        self.compiles("s.c")
        self.write("user.idl", '#include "s.idl"\nstruct U { S s; };')
        self.quietly(IDLC, "-l", PLUGIN, "-x", "final", "user.idl")

    def test_a_file_of_nested_types_survives_unsupported_ones(self):
        self.write("helper.idl", "@nested struct Inner { long a; }; typedef map<long, long> Unused;\n"
                                 "@nested struct M { Unused m; }; @nested struct D { long double d; };")
        self.write("user.idl", '#include "helper.idl"\nstruct Outer { Inner i; };')
        done = self.run_here(IDLC, "-l", PLUGIN, "-x", "final", "helper.idl")
        self.assertEqual((done.returncode, done.stderr.count("is left out")), (0, 3))
        self.quietly(IDLC, "-l", PLUGIN, "-x", "final", "user.idl")
        self.compiles("helper.c")
        self.compiles("user.c")

    def test_type_is_announced_whatever_else_there_is(self):
        self.write("s.idl", UNSUPPORTED)
        self.write("bin/idlc", "#!/bin/sh\nexit 1\n")
        (self.folder / "bin/idlc").chmod(0o755)
        env = {**os.environ, "PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        sample = {"x": 1, "A": 2}
        self.assertEqual(self.stream(["--idl", "s.idl", "--type", "S"], [], sample, env), sample)

    def test_type_of_another_dialect_is_announced(self):
        self.write("s.idl", "enum A { X }; enum B { @value(-1) X }; struct Base { A a; };\n"
                            "struct S : Base { B b[N]; };\n#pragma keylist S b\n")
        sample = {"a": "X", "b": ["X", "X"]}
        self.assertEqual(self.stream(["--idl", "s.idl", "-D", "N=2"], [], sample), sample)

    def test_default_extensibility(self):
        self.write("a.idl", "struct S { long x; };")
        self.write("b.idl", "@mutable struct S { long x; };")
        self.assertEqual(self.stream(["--idl", "a.idl", "--extensibility", "mutable"],
                                     ["--idl", "b.idl"], {"x": 1}), {"x": 1})

    def test_name_on_the_wire(self):
        self.write("a.idl", "module std_msgs { module msg { struct String { string data; }; }; };")
        self.write("b.idl", "module std_msgs { module msg { module dds_ { struct String_ { string data; }; }; }; };")
        self.assertEqual(self.stream(["--idl", "a.idl", "--type-name", "std_msgs::msg::dds_::String_"],
                                     ["--idl", "b.idl"], {"data": "x"}), {"data": "x"})

    def test_empty_struct_and_wstring_on_the_wire(self):
        for idl, sample in (("struct S {};", {}), ("@appendable struct S {};", {}),
                            ("struct S { octet o; wstring w; sequence<wstring<2>> v; };",
                             {"o": 1, "w": 'a"\u00e9\u20ac\U0001f426', "v": ["", "ab"]})):
            self.write("s.idl", idl)
            for representation in ("xcdr1", "xcdr2"):
                with self.subTest(idl=idl, representation=representation):
                    pub = ["--idl", "s.idl", "--qos", "representation=" + representation]
                    self.assertEqual(self.stream(pub, ["--idl", "s.idl"], sample), sample)

    def test_other_version_of_idlc_is_refused_by_name(self):
        """The stand-in for the other version is the front end's own library under another name."""
        library = next(line.split()[2] for line in self.quietly("ldd", IDLC).splitlines() if "cycloneddsidl" in line)
        shutil.copy(library, self.folder / "libcycloneddsidl.so.99.1.0")
        (self.folder / os.path.basename(library)).symlink_to("libcycloneddsidl.so.99.1.0")
        self.write("s.idl", "struct S { long x; };")
        done = self.run_here(IDLC, "-l", PLUGIN, "s.idl", env={**os.environ, "LD_LIBRARY_PATH": str(self.folder)})
        self.assertEqual(done.returncode, 1)
        self.assertIn("this is idlc 99.1.0", done.stderr)


if __name__ == "__main__":
    if os.environ.get("APUS_TEST_IN_NAMESPACE"):
        unittest.main(argv=sys.argv[:1])
    if subprocess.run(["unshare", "-n", "true"], capture_output=True, check=False).returncode:
        sys.exit(77)
    os.environ["APUS_TEST_IN_NAMESPACE"] = "1"
    os.execv(ALONE, [str(ALONE), sys.executable, *sys.argv])
