#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the notations of other vendors give the same type as the standard notation, or a message with their line.
Method: both forms are compiled, and must give the same C, type information included. The C compiler checks constants.

Usage: check_dialects.py APUS_IDLC INCLUDE
"""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

COMPILER, INCLUDE = map(os.path.abspath, sys.argv[1:3])
PLAIN = "module m { struct S { long a; long b; }; };"
KEYED = "module m { struct S { @key long a; long b; }; };"
INNER = "struct I { long x; long y; };"

# (the vendor's form, the standard form)
SAME = [
    ("module m { struct S { long a; long b; };\n#pragma keylist S a\n#pragma keylist S a\n};", KEYED),
    ("module m { struct S { long a, b; }; };\n#pragma keylist m::S a // remark", KEYED),
    ("module m { struct S { long a; long b; };\n#pragma keylist S\n};", PLAIN),
    ('module m {\n#pragma DCPS_DATA_TYPE "m::S"\n#pragma DCPS_DATA_KEY "m::S a"\nstruct S { long a; long b; }; };',
     KEYED),
    ("module m { struct S { long a; //@Key the number\nlong b; }; //@top-level true\n#pragma keylist S a\n};", KEYED),
    ("module m { struct S { long a;\n// long c; //@key\n#if 0\nlong d; //@key\n#endif\nlong b; /* //@key */ }; };",
     PLAIN),
    (INNER + "typedef I J; struct S { J i; string<4> s, t; };\n#pragma keylist S i.y, \\\n t",
     "struct I { long x; @key long y; }; typedef I J; struct S { @key J i; string<4> s; @key string<4> t; };"),
    ("struct S { long a; //@ID 10 //@key\nlong b; //@Optional\n};\n//@Extensibility MUTABLE_EXTENSIBILITY\n"
     "//@copy x\nstruct N : S { long c; //@id(20)\n}; //@top-level FALSE",
     "@mutable struct S { @id(10) @key long a; @optional long b; };"
     "@mutable @nested struct N : S { @id(20) long c; };"),
    ("@BitBound(8) enum E { A, //@value 4\nB = A + 2, }; //@Extensibility MUTABLE_EXTENSIBILITY\nstruct S { E e; };",
     "@bit_bound(8) @appendable enum E { @value(4) A, @value(6) B }; struct S { E e; };"),
    ("@default(2.5f) @unit(\"K\") typedef float T; typedef T U; struct S { U a; @default(1) U b; };",
     "typedef float T; typedef T U; struct S { @default(2.5) U a; @default(1.0) U b; };"),
    ("module m { struct L; }; struct S { sequence<m::L> l; }; module m { struct L { long a; }; }",
     "module m { struct L { long a; }; }; struct S { sequence<m::L> l; };"),
    ("module m { struct P { long a; }; typedef m::P Q; struct S { Q m; }; };",
     "module m { struct P { long a; }; typedef P Q; struct S { Q m; }; };"),
    (INNER + "module m { struct S { I i; }; struct I { char c; }; };",
     INNER + "module m { struct S { ::I i; }; struct I { char c; }; };"),
    ("valuetype S { public long a; //@key\npublic short *p, q; };",
     "struct S { @key long a; @external short p; short q; };"),
    ("union U switch (char) { @external case 65: case 'B': long a; }; struct S { @try_construct(DISCARD) U u; };",
     "union U switch (char) { case 'A': case 'B': @external long a; }; struct S { U u; };"),
    ("const long N = -9 / 2; struct S { long a[-N]; sequence<string<N * N>, 6 + N> s; };",
     "struct S { long a[4]; sequence<string<16>, 2> s; };"),
]

# (IDL, a part of its descriptors)
HONOURED = [
    (INNER + "struct S : I { long a, b; };\n#pragma keylist S b", "b), .id = 3, .key = true"),
    (INNER + "struct S : I { long a; @key long b; };", "b), .id = 3, .key = true"),
    ("@mutable struct S { long id; long Key; @key @id(7) long a; };", "a), .id = 7, .key = true"),
    ("module S { module S { struct S { long S; }; }; };", '"S::S::S"'),
    ("enum A { X, Y }; @bit_bound(8) enum B { @value(-3) Y, X }; union U switch (B) { case X: long x; };"
     "struct S { U u; };", "{INT64_C(-2)}"),
    ("@data_representation(XCDR2) module m { struct S { long a; }; };", ".bit_bound = 2"),
]

# (IDL, whether it compiles, a part of the message about line 2)
REPORTED = [
    ("struct S {\n@vendor::fast long a; };", True, "unknown annotation @vendor::fast"),
    ("struct S {\nlong a; //@packed\n};", True, "unknown annotation @packed"),
    ("struct S {\nlong a; // @key\n};", True, "@key is read as a comment"),
    ("struct S { long a;\n//@key long b;\n};", True, "//@key is read as a comment"),
    ("struct S {\nlong a; //@id of the tank\n};", True, "//@id is read as a comment"),
    ("struct S {\n//@key\nlong a; };", True, "follows nothing"),
    ("struct S { long a;\n//@key\nlong b; };", True, "the member before it"),
    (INNER + "\n#pragma pack(1)", True, "unknown #pragma pack"),
    (INNER + "\n#pragma keylist Other x", True, "names no type"),
    (KEYED + "\n#pragma keylist m::S b", True, "@key counts"),
    ("\n@range(min=0, max=9) typedef short P; struct S { P p; };", True, "@range is not enforced"),
    ("struct S {\n@min(0.5) long a; };", True, "@min is not enforced"),
    (INNER + "\n#pragma keylist I z", False, "z is no member"),
    (INNER + "\n#pragma keylist I x\n#pragma keylist I x y", False, "conflicts"),
    ("@nested " + INNER + "struct S { I i; I j; };\n#pragma keylist S i.x j.y", False, "conflicts"),
    (INNER + "struct S { I i; };\nstruct T { @key I i; };\n#pragma keylist S i.x", True, "a pragma only a part"),
    ('#include "inner.idl"\n#pragma keylist I x', False, "move the pragma"),
    ("struct S { char c[4]; };\n#pragma cats S c", False, "bounded strings"),
    ("struct S {\n@non_serialized long a; };", False, "remove the member"),
    ("\n@data_representation(XML) struct S { long a; };", False, "allow XCDR1"),
    ("\nconst long A = 1 / 0;", False, ""),
    ("\nconst short A = 200 * 200;", False, ""),
    ("\nconst long A = A;", False, "recursive"),
    ("\nmodule m { struct S { long a; };", False, "no end"),
]

CONSTANTS = {
    "int32": ["-7 / 2", "7 / -2", "-7 % -2", "3 - 5", "-8 >> 1", "2 * -3 + 1", "1 | 6 & ~2 ^ 8", "0x80000000", "010"],
    "uint32": ["~0", "~0x80000000 >> 4", "1U << 31", "-1"],
    "int64": ["-5000000000 / 3", "-9223372036854775807 - 1", "1LL << 40"],
    "uint64": ["~0", "0xffffffffffffffff / 2"],
    "uint8": ["~1"],
    "int8": ["-128"],
}


class Dialects(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "inner.idl").write_text(INNER)

    def compile(self, idl, *options):
        (self.folder / "s.idl").write_text(idl + "\n")
        return subprocess.run([COMPILER, "-x", "final", *options, "s.idl"], cwd=self.folder, capture_output=True,
                              text=True, timeout=60, check=False)

    def source_of(self, idl, *options):
        done = self.compile(idl, *options)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return (self.folder / "s.c").read_text()

    def holds_in_c(self, conditions):
        program = '#include "s.c"\n' + "".join(f'_Static_assert({each}, "{each}");\n' for each in conditions)
        subprocess.run(["cc", "-fsyntax-only", "-I", INCLUDE, "-xc", "-"], input=program, text=True, cwd=self.folder,
                       check=True)

    def test_same_type_as_the_standard_notation(self):
        for theirs, standard in SAME:
            with self.subTest(theirs):
                self.assertTrue(self.source_of(theirs) == self.source_of(standard))

    def test_what_the_front_end_cannot_express(self):
        for idl, part in HONOURED:
            with self.subTest(idl):
                source = self.source_of(idl)
                self.assertTrue(part in source and "S_type_information" in source and "__apus" not in source)

    def test_messages(self):
        for idl, compiles, part in REPORTED:
            with self.subTest(idl):
                done = self.compile(idl)
                self.assertEqual(done.returncode, 0 if compiles else 1, done.stderr)
                self.assertRegex(done.stderr, "s.idl:2:.*" + part)

    def test_only_a_missing_extensibility_gets_a_notice(self):
        for idl, notice in (("@appendable struct B { long a; }; struct S : B { long b; };", "^$"),
                            ("@final struct B { long a; };\nstruct S { B b; };", "s.idl:2:.*S .*--extensibility")):
            (self.folder / "s.idl").write_text(idl)
            self.assertRegex(subprocess.run([COMPILER, "s.idl"], cwd=self.folder, capture_output=True, text=True,
                                            timeout=60, check=True).stderr, notice)

    def test_constants_have_the_values_of_c(self):
        rows = list(enumerate((kind, text) for kind, texts in CONSTANTS.items() for text in texts))
        self.source_of("".join(f"const {kind} K{i} = {text};\n" for i, (kind, text) in rows) +
                       "@bit_bound(64) bitmask B { P, @position(40) Q, R }; const B BOTH = P | B::R;")
        self.holds_in_c([f"K{i} == ({kind}_t)({text})" for i, (kind, text) in rows] + ["BOTH == (B_P | B_R)"])

    def test_many_options(self):
        self.assertIn(".bound = 29", self.source_of("struct S { long a[N29]; };",
                                                    *(word for i in range(30) for word in (f"-I{i}", f"-DN{i}={i}"))))

    def test_a_refused_write_is_named_and_leaves_no_file(self):
        (self.folder / "s.idl").write_text(PLAIN)
        for limit in (10, 400):  # of the scratch files, and of the output
            done = subprocess.run(["prlimit", f"--fsize={limit}", COMPILER, "-x", "final", "s.idl"], cwd=self.folder,
                                  capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(f"only {limit} bytes; raise ulimit -f", done.stderr)
            self.assertEqual([*self.folder.glob("s.[ch]")], [])

    def test_shared_labels(self):
        idl = "module m { enum A { X, Y }; enum B { Y, Z }; const B K = Y; const A L = A::Y; };"
        self.source_of(idl)
        self.holds_in_c(["m_Y == 1", "m_B_Y == 0", "m_Z == 1", "m_K == 0", "m_L == 1"])
        self.source_of(idl, "--qualified-labels")
        self.holds_in_c(["m_A_Y == 1", "m_B_Z == 1"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
