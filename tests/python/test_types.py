# SPDX-License-Identifier: Apache-2.0
"""Goal: every source of types gives the same values and bytes, and a wrong value names its field."""
import dataclasses
import json
import random
import runpy
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from common import ALL, PATIENCE, ROOT, Point, Quote, Scan, Side, connect, take

import apus
from apus import Kind, _load, _native, _typeobject


def random_value(model, rng, dims=None):
    if model.kind == Kind.STRUCT:
        return model.cls(*(None if m.optional and rng.random() < 0.4 else random_value(m.type, rng)
                           for m in model.members))
    if model.kind == Kind.UNION:
        if not any(m.cases for m in model.members):
            return model.initial()
        case = rng.choice([m for m in model.members if m.cases])
        value = chr(case.cases[0]) if model.element.kind == Kind.CHAR else case.cases[0]
        return model.cls(value, **{case.attribute: random_value(case.type, rng)})
    if model.kind == Kind.CHAR or isinstance(model.initial(), str):
        return "".join(rng.choices("aZ'", k=1 if model.kind == Kind.CHAR else rng.randint(0, min(model.bound or 9, 9))))
    if model.inner:
        count, *rest = dims or model.dims or [rng.randint(0, min(model.bound or 3, 3))]
        return [random_value(model, rng, rest) if rest else random_value(model.element, rng) for _ in range(count)]
    if model.labels:
        return rng.choice(list(model.cls))
    if model.dtype.kind in "iu":
        return rng.choice([np.iinfo(model.dtype).min, np.iinfo(model.dtype).max, 1])
    return rng.random() < 0.5 if model.kind == Kind.BOOL else rng.randint(-99, 99) / 4


def test_every_shape_of_idl_survives_each_conversion(desk):
    subprocess.run([sys.executable, ROOT / "tests/idlc/shapes.py", "idl", "shapes.idl"], check=True)
    models = [cls.__apus_type__ for cls in vars(apus.load_idl("shapes.idl")).values() if hasattr(cls, "__apus_type__")]
    models, rng = [model for model in models if model.identity[0]], random.Random(1)
    assert len(models) > 100
    for model in models:
        values = [model.cls(), *(random_value(model, rng) for _ in range(3))]
        # The library reads the type from idlc's objects, and from those that a dataclass would announce.
        others = [_native.build_type(*identity, _load.import_type).cls
                  for identity in (model.identity, _typeobject.identity_of(model))]
        for value, xcdr2 in zip(values, [False, True] * 2):
            payload = apus.serialize(value, xcdr2=xcdr2)
            assert apus.deserialize(model.cls, payload) == value
            for other in others:
                assert apus.serialize(apus.deserialize(other, payload), xcdr2=xcdr2) == payload, model.name
        writer, reader = connect((desk, desk), model.cls)
        with writer, reader:
            for value in values:
                writer.write(value)
                writer.write_array(reader.take_array(timeout=PATIENCE).data)
                assert reader.take(timeout=PATIENCE) == [value]


def test_a_dataclass_announces_what_idlc_does():
    Path("t.idl").write_text("""enum Side { BUY, SELL }; const string NAME = "a\\"b"; const long LEAST = -3;
        struct Quote { @key string<7> symbol; double bid; short size; Side side; }; struct Point { float x; float y; };
        struct Scan { string name; Point origin; sequence<octet> pixels; sequence<Point> points; double matrix[2][2];
                      @optional string note; };
        module a { struct Twin { long from; @default(7) int8 list; }; };
        module b { struct Twin { wstring<3> w; }; };""")
    module = apus.load_idl("t.idl")
    for cls in (Quote, Scan):
        assert cls.__apus_type__.identity == getattr(module, cls.__name__).__apus_type__.identity
    assert (module.NAME, module.LEAST, module.a_Twin(from_=1).list) == ('a"b', -3, 7)
    assert apus.deserialize(module.b_Twin, apus.serialize(module.b_Twin("é😀"))).w == "é😀"


def test_the_commands_learn_a_dataclass(desk, start):
    sub = start("apus", "sub", "T", "--json", "--count", "1", "--qos", "reliability=reliable",
                "--filter", "matrix[1][0] = 3")
    writer = desk.writer("T", Scan, **ALL)
    writer.wait_matched(1, PATIENCE)
    writer.write(Scan("é", points=[Point(1, 2)], matrix=[[1, 2], [3, 4]]))
    data = json.loads(sub.communicate(timeout=PATIENCE)[0])["data"]
    assert (data["name"], data["points"], np.ravel(data["matrix"]).tolist()) == ("é", [{"x": 1, "y": 2}], [1, 2, 3, 4])


def test_a_reader_learns_the_type_of_a_writer(pair, start):
    writer = pair[0].writer("T", Quote, durability="transient_local")
    writer.write(Quote("A", 1.5, 2, Side.SELL))
    quote, = take(pair[1].reader("T", durability="transient_local", **ALL), 1)
    assert (quote.symbol, quote.bid, quote.side.name) == ("A", 1.5, "SELL")
    start("apus", "pub", "Square", "--wait-matched", "1", '{"color":"RED","x":1,"y":2,"shapesize":3}')
    assert take(pair[1].reader("Square", **ALL), 1)[0].color == "RED"
    with pytest.raises(TimeoutError, match="no writer was found"):
        pair[1].find_type("Nothing", 0)


def test_names_from_a_peer_stay_names():
    model = dataclasses.replace(Point.__apus_type__, name="x):\nboom", members=[
        dataclasses.replace(m, name=name) for m, name in zip(Point.__apus_type__.members, ("__class__", "a=exit()"))])
    cls = _native.build_type(*_typeobject.identity_of(model), _load.import_type).cls
    assert dataclasses.astuple(apus.deserialize(cls, apus.serialize(Point(1, 2)))) == (1, 2)


def test_ros_messages_load_and_generate_alike():
    file = ROOT / "tests/ros/share/demo/msg/Everything.msg"
    subprocess.run(["apus-idlc", "--python", file], check=True)
    both = apus.load_msg(file), runpy.run_path("Everything.py")["Everything"]
    assert apus.serialize(both[0]()) == apus.serialize(both[1]())
    for cls in both:
        message = apus.deserialize(cls, apus.serialize(cls()))
        assert (message.wide, message.words, list(message.pair), cls.MOST) == ("é", ["a,b", "c]"], [1.5, -2], 2**64 - 1)
    with pytest.raises(apus.NotFoundError, match="Nope"):
        apus.load_msg("demo/msg/Nope")


def test_idl_of_another_vendor_loads_with_its_options():
    Path("new.idl").write_text("@appendable struct T { @key long id; long v[2]; };")
    Path("old.idl").write_text("struct T { long id; //@key\n long v[N]; };\n"
                               "enum A { X }; enum B { @value(-1) Y, @value(4) X }; bitmask M { P, Q };\n"
                               "const M BOTH = P | Q;\n"
                               "@data_representation(XCDR2) struct U { @default(X) B b; @default(BOTH) M m; };")
    identity = apus.load_idl("new.idl").T.__apus_type__.identity
    module = apus.load_idl("old.idl", define="N=2", extensibility="appendable")
    assert module.T.__apus_type__.identity == identity
    value = apus.deserialize(module.U, apus.serialize(module.U()))
    assert (module.B.Y, module.BOTH, value.b, value.m) == (-1, 3, module.B.X, 3)


@pytest.mark.parametrize("text", [
    "module a { struct T { long x; }; }; module b { struct T { long x; }; }; struct a_T { long y; };",
    "struct list { long x; }; const long list_ = 1;", "struct T { long from; long from_; };",
    "union U switch (long) { case 1: long discriminator; };"])
def test_names_that_clash_in_python_are_refused(text):
    Path("t.idl").write_text(text)
    with pytest.raises(apus.InvalidError, match="would have the same name"):
        apus.load_idl("t.idl")


def test_int8_stays_a_number_in_any_type(pair, start):
    Path("t.idl").write_text("""typedef int8 Row[2]; @nested struct Base { int8 a; char c; };
        @nested union U switch (int8) { case -1: sequence<int8> s; }; struct T : Base { Row grid[1][1]; U u; };""")
    text = '{"a":-2,"c":"x","grid":[-3,4],"u":{"s":[-5]}}'
    start("apus", "pub", "T", "--idl", "t.idl", "--qos", "durability=transient_local", "--linger", "60", text)
    value, = take(pair[1].reader("T", durability="transient_local", filter="a < 0", **ALL), 1)
    assert (value.a, value.c, value.grid.tolist(), value.u.s.tolist()) == (-2, "x", [[[-3, 4]]], [-5])
    learnt = _native.build_type(*apus.load_idl("t.idl").T.__apus_type__.identity, _load.import_type).cls
    assert repr(apus.deserialize(learnt, apus.serialize(value))) == repr(value)


def test_a_missing_or_failing_compiler_says_why(monkeypatch):
    Path("t.idl").write_text("struct T {\n long; };")
    with pytest.raises(ValueError, match="t.idl:2"):
        apus.load_idl("t.idl")
    monkeypatch.setenv("PATH", "/nowhere")
    with pytest.raises(apus.NotFoundError, match="apt install cyclonedds-tools"):
        apus.load_idl("t.idl")


@pytest.mark.parametrize("sample, text", [
    (Quote("12345678"), "Quote.symbol: the string has 8 bytes"), (Quote("a\0"), "symbol: .* NUL"),
    (Quote(None), "symbol: expected a str"), (Quote("A", "1"), "Quote.bid"), (Quote("A", size=1.5), "Quote.size"),
    (Quote("A", size=32768), "size: 32768 is not between -32768 and 32767"), (Quote("A", size=-2**70), "size: -1"),
    (Quote("A", side=2), "side: 2 is no value of Side"), (Scan(points=[Point(0, 1e39)]), r"Scan.points\[0\].y"),
    (Scan(pixels=[1, 256]), r"pixels\[1\]"), (Scan(pixels=np.array([1, -1])), r"pixels: element \[1\]: -1"),
    (Scan(pixels=np.array([0.5])), "pixels"), (Scan(matrix=np.zeros((1, 4))), "matrix: expected the shape"),
    (Scan(matrix=[[1, 2], [3]]), r"matrix\[1\]: the array needs 2"), (Scan(origin=3), "Scan.origin"),
])
def test_a_wrong_value_names_its_field(sample, text):
    with pytest.raises((TypeError, ValueError), match=text):
        apus.serialize(sample)


def test_ordinary_dataclasses_are_types():
    cls = dataclasses.make_dataclass("Plain", [("a", list[int]), ("b", bytes), ("c", bool | None)], frozen=True)
    assert apus.deserialize(cls, apus.serialize(cls([1], b"x", True))) == cls([1], b"x", True)
    with pytest.raises(TypeError, match="Bad.table"):
        apus.dtype(dataclasses.make_dataclass("Bad", [("table", dict)]))


def test_damaged_payloads_raise():
    payload = apus.serialize(Scan("name", pixels=b"abc", points=[Point(1, 2)], note="abc"))
    for length in range(len(payload)):
        with pytest.raises(apus.InvalidError):
            apus.deserialize(Scan, payload[:length])
