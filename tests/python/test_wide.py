# SPDX-License-Identifier: Apache-2.0
"""Goal: wchar and mutable unions have the bytes of XTypes 1.3 §7.4.3.5.3, from every source of types."""
import json
from pathlib import Path
from typing import Annotated

import pytest
from common import ALL, PATIENCE, connect

import apus

IDL = """const wchar EURO = L'€';
@nested @mutable union Reading switch (short) { case 1: double number; case 2: wchar grade;
                                                case 3: @id(9) string text; case 4: char next; };
@final struct Sample { octet lead; Reading reading; wchar unit; };
@nested @mutable union Count switch (long) { case 1: long few; case 2: @hashid string many; };
@mutable struct Counted { @key long id; sequence<Count> counts; };
@final struct Letters { @key @default(EURO) wchar id; wchar pair[2]; };
@final struct Text { sequence<wchar> text; wchar last; };"""


@apus.union(extensibility="mutable")
class Reading:
    discriminator: apus.int16
    number: Annotated[float | None, apus.Case(1)] = None
    grade: Annotated[apus.wchar | None, apus.Case(2)] = None
    text: Annotated[str | None, apus.Id(9), apus.Case(3)] = None
    next: Annotated[apus.char | None, apus.Case(4)] = None


@apus.struct
class Sample:
    lead: apus.octet
    reading: Reading
    unit: apus.wchar


# The discriminator, the case, and the union in XCDR1 and in XCDR2.
UNIONS = [
    (1, {"number": 1.0}, "00400200 01000000 01000800 000000000000f03f 023f0000",
     "14000000 00000090 01000000 01000030 000000000000f03f"),
    (2, {"grade": "Ω"}, "00400200 02000000 02000200 a9030000 023f0000", "0e000000 00000090 02000000 02000010 a903"),
    (3, {"text": "a"}, "00400200 03000000 09000600 02000000 61000000 023f0000",
     "12000000 00000090 03000000 09000050 02000000 6100"),
    (4, {"next": "b"}, "00400200 04000000 0a000100 62000000 023f0000", "0d000000 00000090 04000000 0a000000 6200"),
    (5, {}, "00400200 05000000 023f0000", "06000000 00000090 0500"),
]


@pytest.fixture
def idl():
    Path("wide.idl").write_text(IDL)
    return apus.load_idl("wide.idl")


def payload_of(union, xcdr2):
    body = bytes.fromhex(f"07000000 {union} ac20")
    padding = -len(body) % 4
    return bytes([0, 7 if xcdr2 else 1, 0, padding]) + body + bytes(padding)


@pytest.mark.parametrize("xcdr2", [False, True])
def test_the_bytes_are_those_of_xtypes(idl, xcdr2):
    for sample, reading in (Sample, Reading), (idl.Sample, idl.Reading):
        for label, case, *unions in UNIONS:
            value, payload = sample(7, reading(label, **case), idl.EURO), payload_of(unions[xcdr2], xcdr2)
            assert apus.serialize(value, xcdr2=xcdr2) == payload
            assert apus.deserialize(sample, payload) == value
            for length in range(4, len(payload) - 4):
                with pytest.raises(apus.Error):
                    apus.deserialize(sample, payload[:length])


@pytest.mark.parametrize("union, reading", [
    ("0e000000 00000010 02000000 01000010 a903", Reading(2, grade="Ω")),  # ids from 0, and no flag
    ("16000000 000000c0 02000000 02000000 02000040 02000000 a903", Reading(2, grade="Ω")),  # with lengths
    ("0e000000 00000090 07000000 0b000010 a903", Reading(7)),  # a case that only the sender has
    ("06000000 00000090 0100", Reading(1, number=0.0)),  # a case that only the receiver has
])
def test_other_vendors_and_versions_are_understood(union, reading):
    assert apus.deserialize(Sample, payload_of(union, True)) == Sample(7, reading, "€")


@pytest.mark.parametrize("representation", ["xcdr1", "xcdr2"])
def test_a_filter_looks_into_and_behind_a_mutable_union(desk, representation):
    writer = desk.writer("T", Sample, representation=representation, **ALL)
    reader = desk.reader("T", Sample, filter="reading.number > 1 OR reading._d = 5 OR unit = 65", **ALL)
    passing = [Sample(0, Reading(1, number=2), "x"), Sample(0, Reading(5), "x"), Sample(0, Reading(3, text="a"), "A")]
    writer.wait_matched(1, PATIENCE)
    for sample in Sample(0, Reading(1, number=1), "x"), Sample(0, Reading(2, grade="A"), "x"), *passing:
        writer.write(sample)
    writer.wait_acked(PATIENCE)
    assert reader.take() == passing


def test_idl_describes_wide_text_as_a_dataclass_does():
    @apus.struct
    class Note:
        id: Annotated[apus.wchar, apus.Key]
        short: Annotated[apus.wstring, apus.Bound(3)]
        long: Annotated[apus.wstring, apus.Bound(300)]
        lines: list[apus.wstring]

    Path("note.idl").write_text("struct Note { @key wchar id; wstring<3> _short; wstring<300> _long; "
                                "sequence<wstring> lines; };")
    assert apus.load_idl("note.idl").Note.__apus_type__.identity[1] == Note.__apus_type__.identity[1]


@pytest.mark.parametrize("wide", ["wstring", "wchar"])
def test_versions_with_wide_text_are_compared(desk, wide):
    def version(members):
        Path("order.idl").write_text(f"typedef {wide} W; @appendable struct Order {{ {members} W note; }};")
        return apus.load_idl("order.idl").Order

    old, swapped = version("long price; long quantity;"), version("long quantity; long price;")
    writer = desk.writer("T", swapped)
    refused, overridden = desk.reader("T", old), desk.reader("T", old, ignore_member_names=True)
    writer.wait_matched(1, PATIENCE)
    assert "name" in str(refused.mismatches()) and not overridden.mismatches()


def test_a_wchar_is_a_character_and_a_number_in_arrays(desk, idl):
    assert idl.Letters() == idl.Letters("€", ["\0", "\0"])
    with pytest.raises((TypeError, ValueError), match="id.*U\\+FFFF"):
        apus.serialize(idl.Letters("😀"))
    for value, column in (idl.Letters("Ω", ["a", "b"]), "id"), (idl.Text(["a", "€"], "Ω"), "last"):
        writer, reader = connect((desk, desk), type(value))
        with writer, reader:
            writer.write(value)
            rows = reader.take_array(timeout=PATIENCE).data
            assert rows[column].tolist() == [0x3a9]
            writer.write_array(rows)
            assert reader.take(timeout=PATIENCE) == [value]


@pytest.mark.parametrize("name, options", [("Sample", []), ("Sample", ["--idl", "wide.idl", "--type", "Sample"]),
                                           ("Counted", []), ("Counted", ["--idl", "wide.idl", "--type", "Counted"])])
def test_the_commands_print_them(desk, start, idl, name, options):
    value, text = {"Sample": (Sample(7, Reading(2, grade="Ω"), "€"), '"grade": "Ω"}, "unit": "€"'),
                   "Counted": (idl.Counted(1, [idl.Count(2, many="x")]), '"many": "x"')}[name]
    sub = start("apus", "sub", "T", "--json", "--count", "1", "--qos", "reliability=reliable", *options)
    writer = desk.writer("T", type(value), **ALL)
    writer.wait_matched(1, PATIENCE)
    writer.write(value)
    assert text in json.dumps(json.loads(sub.communicate(timeout=PATIENCE)[0]), ensure_ascii=False)
