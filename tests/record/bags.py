# SPDX-License-Identifier: Apache-2.0
"""Writes small ROS 2 bags. `topics` maps names to a Topic; a message is (name, nanoseconds, payload)."""

import collections
import json
import sqlite3
import struct
import subprocess

SECOND = 10**9
Topic = collections.namedtuple("Topic", "qos type encoding schema hash",
                               defaults=("", "demo/msg/Count", "ros2msg", "int32 n", ""))


def count(n):
    return struct.pack("<4Bi", 0, 1, 0, 0, n)


def zstd(data):
    return subprocess.run(["zstd", "-c"], input=data, capture_output=True, check=True).stdout


def profile(**policies):
    return "- " + "\n  ".join(f"{key}: {value}" for key, value in {"depth": 1, **policies}.items()) + "\n"


def sized(*fields):
    fields = [field.encode() if isinstance(field, str) else field for field in fields]
    return b"".join(len(field).to_bytes(4, "little") + field for field in fields)


def put(opcode, layout, *values, rest=b""):
    return struct.pack("<BQ" + layout, opcode, struct.calcsize("<" + layout) + len(rest), *values) + rest


def write_recording(path, writers, messages, skew=0):
    """A file as of `apus record`, of the type Count. `writers` maps numbers to the dds.* keys of their channels.

    A message is (writer, sequence number, nanoseconds, n). `skew` is the lead of the recorder's clock.
    """
    def channel(number, writer, topic="T", **keys):
        pairs = {"writer": f"{writer + 1:032x}", "type": "Count", "keyed": "false", **keys}
        metadata = sized(*(text for key, value in pairs.items() if value for text in (f"dds.{key}", str(value))))
        return put(4, "HH", number, 1, rest=sized(topic, "cdr", metadata))

    data = b"\x89MCAP0\r\n" + put(1, "", rest=sized("", "test"))
    data += put(3, "H", 1, rest=sized("Count", "omgidl", "@final struct Count { long n; };"))
    for writer, keys in writers.items():
        data += channel(writer, writer, **{**keys, "ended": None})
        data += channel(100 + writer, writer, **keys) if keys.get("ended") else b""
    data += b"".join(put(5, "HIQQ", writer, seq, ns + skew, ns - 1, rest=count(n)) for writer, seq, ns, n in messages)
    path.write_bytes(data + put(15, "I", 0) + put(2, "QQI", 0, 0, 0) + data[:8])


def write_mcap(path, topics, messages, stated_start=None):
    """One chunk and a summary."""
    ids = {name: n for n, name in enumerate(topics, 1)}
    definitions = counts = b""
    for name, topic in topics.items():
        metadata = sized("offered_qos_profiles", topic.qos, "topic_type_hash", topic.hash)
        definitions += put(3, "H", ids[name], rest=sized(topic.type, topic.encoding, topic.schema))
        definitions += put(4, "HH", ids[name], ids[name], rest=sized(name, "cdr", metadata))
        counts += struct.pack("<HQ", ids[name], sum(message[0] == name for message in messages))
    first, last = (pick(message[1] for message in messages) for pick in (min, max))
    records = b"".join(put(5, "HIQQ", ids[name], 0, ns, ns, rest=payload) for name, ns, payload in messages)
    data = b"\x89MCAP0\r\n" + put(1, "", rest=sized("ros2", "test")) + definitions
    chunk = put(6, "3Q2IQ", first, last, len(records), 0, 0, len(records), rest=records)
    index = put(8, "4QIQI2Q", first, last, len(data), len(chunk), 0, 0, 0, len(records), len(records))
    totals = put(11, "QH4I2Q", len(messages), len(ids), len(ids), 0, 0, 1, stated_start or first, last,
                 rest=sized(counts))
    data += chunk + put(15, "I", 0)
    path.write_bytes(data + definitions + index + totals + put(2, "QQI", len(data), 0, 0) + data[:8])


def open_db3(path, topics, messages):
    """Topics without an encoding have no definitions, as up to Humble."""
    database = sqlite3.connect(path)
    database.executescript("""PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL;
        CREATE TABLE topics(id INTEGER PRIMARY KEY, name, type, serialization_format, offered_qos_profiles);
        CREATE TABLE messages(id INTEGER PRIMARY KEY, topic_id, timestamp, data);
        CREATE INDEX timestamp_idx ON messages(timestamp)""")
    ids = {name: 70000 + n for n, name in enumerate(topics)}
    for name, topic in topics.items():
        database.execute("INSERT INTO topics VALUES (?, ?, ?, 'cdr', ?)", (ids[name], name, topic.type, topic.qos))
        if topic.encoding:
            database.execute("CREATE TABLE IF NOT EXISTS message_definitions"
                             "(topic_type, encoding, encoded_message_definition)")
            database.execute("INSERT INTO message_definitions VALUES (?, ?, ?)",
                             (topic.type.removesuffix("_Event"), topic.encoding, topic.schema))
    database.executemany("INSERT INTO messages VALUES (NULL, ?, ?, ?)",
                         [(ids[name], ns, payload) for name, ns, payload in messages])
    database.commit()
    return database


def write_db3(path, topics, messages):
    open_db3(path, topics, messages).close()


def write_metadata(folder, files, more=""):
    (folder / "metadata.yaml").write_text(
        f"rosbag2_bagfile_information:\n  version: 9\n  relative_file_paths: {json.dumps(files)}\n{more}")
