// SPDX-License-Identifier: Apache-2.0
// Reads and writes MCAP files with Foxglove's libraries, for test_oracles.py, which copies this file
// next to them.
//
//   node oracle.mjs read FILE           checks the file, and prints each message as a JSON line
//   node oracle.mjs write FILE KIND     KIND: ros (chunks that overlap in time), or bare (IDL, no index)
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { McapIndexedReader, McapStreamReader, McapWriter, TempBuffer } from "@mcap/core";
import idlParser from "@foxglove/omgidl-parser";
import idl from "@foxglove/omgidl-serialization";
import rosParser from "@foxglove/rosmsg";
import ros from "@foxglove/rosmsg2-serialization";

const pipe = (program, flag) => (input) =>
  new Uint8Array(execFileSync(program, [flag], { input, maxBuffer: 1 << 28 }));
const decompressHandlers = { zstd: pipe("zstd", "-dc"), lz4: pipe("lz4", "-dc") };
const plain = (_, value) =>
  ArrayBuffer.isView(value) ? Array.from(value) : typeof value === "bigint" ? Number(value) : value;

function decode(schema, data) {
  const text = new TextDecoder().decode(schema.data);
  const reader =
    schema.encoding === "ros2msg"
      ? new ros.MessageReader(rosParser.parse(text, { ros2: true }))
      : new idl.MessageReader(schema.name, idlParser.parseIDL(text));
  return reader.readMessage(data);
}

async function read(path) {
  const bytes = new Uint8Array(readFileSync(path));
  // The stream reader checks the records in the order of the file, the other one the indexes.
  const stream = new McapStreamReader({ decompressHandlers, validateCrcs: true });
  let streamed = 0n;
  stream.append(bytes);
  for (let record; (record = stream.nextRecord()); ) streamed += record.type === "Message" ? 1n : 0n;
  const reader = await McapIndexedReader.Initialize({ readable: new TempBuffer(bytes), decompressHandlers });
  if (!stream.done() || streamed !== reader.statistics.messageCount) throw new Error("wrong statistics");
  for await (const message of reader.readMessages({ validateCrcs: true })) {
    const channel = reader.channelsById.get(message.channelId);
    const schema = reader.schemasById.get(channel.schemaId);
    const line = {
      profile: reader.header.profile,
      topic: channel.topic,
      metadata: Object.fromEntries(channel.metadata),
      schema: schema?.name,
      sequence: message.sequence,
      payload: Buffer.from(message.data).toString("hex"),
      value: schema && decode(schema, message.data),
    };
    console.log(JSON.stringify(line, plain));
  }
}

const TEXT_MSG = "string data\n";
const POINT_IDL = "module geo { @final struct Point { @key long id; double x; }; };";
const LATCHED = "- history: keep_last\n  depth: 50\n  reliability: reliable\n  durability: transient_local\n";

async function write(path, kind) {
  const isRos = kind === "ros";
  const writable = new TempBuffer();
  const compressChunk = (data) => ({ compression: "zstd", compressedData: pipe("zstd", "-c")(data) });
  const writer = new McapWriter(
    isRos ? { writable, chunkSize: 200, compressChunk } : { writable, useChunks: false, useStatistics: false },
  );
  await writer.start({ profile: isRos ? "ros2" : "", library: "oracle" });
  const schemaId = await writer.registerSchema({
    name: isRos ? "std_msgs/msg/String" : "geo::Point",
    encoding: isRos ? "ros2msg" : "omgidl",
    data: new TextEncoder().encode(isRos ? TEXT_MSG : POINT_IDL),
  });
  const channelId = await writer.registerChannel({
    schemaId,
    topic: isRos ? "/chatter" : "Points",
    messageEncoding: "cdr",
    metadata: new Map(isRos ? [["offered_qos_profiles", LATCHED]] : [["dds.user_data", "AGEB"]]),
  });
  const other = await writer.registerChannel({ schemaId: 0, topic: "notes", messageEncoding: "json", metadata: new Map() });
  const encoder = isRos
    ? new ros.MessageWriter(rosParser.parse(TEXT_MSG, { ros2: true }))
    : new idl.MessageWriter("geo::Point", idlParser.parseIDL(POINT_IDL));
  const add = (id, n, data) =>
    writer.addMessage({ channelId: id, sequence: n, logTime: BigInt(1e9 + n * 1e6), publishTime: 0n, data });
  for (let i = 0; i < 20; i++) {
    const n = (i * 7) % 20;
    await add(channelId, n, encoder.writeMessage(isRos ? { data: `hello ${n}` } : { id: n, x: n / 2 }));
  }
  await add(other, 0, new TextEncoder().encode("{}"));
  await writer.addAttachment({ name: "a", mediaType: "text/plain", logTime: 0n, createTime: 0n, data: new Uint8Array(9) });
  await writer.addMetadata({ name: "m", metadata: new Map([["k", "v"]]) });
  await writer.end();
  writeFileSync(path, writable.get());
}

await (process.argv[2] === "read" ? read : write)(process.argv[3], process.argv[4]);
