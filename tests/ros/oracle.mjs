// SPDX-License-Identifier: Apache-2.0
// For each standard type of a directory, prints a message, Foxglove's encoding of it, and the RIHS01
// hash of Foxglove's reading of the files. Usage: oracle.mjs DIRECTORY COPY_DIRECTORY
import { createHash } from "node:crypto";
import fs from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const { parse } = require("@foxglove/rosmsg");
const { MessageWriter } = require("@foxglove/rosmsg2-serialization");
const root = process.argv[2];
const ids = { int8: 2, uint8: 3, char: 3, int16: 4, uint16: 5, int32: 6, uint32: 7, int64: 8, uint64: 9,
  float32: 10, float64: 11, bool: 15, byte: 16, string: 17 };
const fieldsOf = new Map();
let counter = 0;

for (const pkg of fs.readdirSync(root)) {
  const folder = `${root}/${pkg}/msg`;
  for (const file of fs.existsSync(folder) ? fs.readdirSync(folder).filter((f) => f.endsWith(".msg")) : []) {
    // The package appends the types that a file uses. Apus gets the file as ROS installs it.
    const own = fs.readFileSync(`${folder}/${file}`, "utf8").split("=".repeat(80))[0];
    fs.mkdirSync(`${process.argv[3]}/${pkg}/msg`, { recursive: true });
    fs.writeFileSync(`${process.argv[3]}/${pkg}/msg/${file}`, own);
    // The parser gives several names one meaning, so they pass through it as nested types.
    const text = own
      .replace(/^(byte|char)\b(?=\S* +[a-z])/gm, "kept/X$1").replace(/^builtin_interfaces\//gm, "kept_time/");
    const fields = parse(text, { ros2: true, skipTypeFixup: true })[0].definitions.filter((f) => !f.isConstant);
    for (const f of fields) {
      f.type = f.type.replace("kept/X", "").replace("kept_time", "builtin_interfaces").replace("/msg/", "/");
      f.isComplex = !(f.type in ids) && f.type !== "wstring";
      if (f.isComplex) f.type = (f.type.includes("/") ? f.type : `${pkg}/${f.type}`).replace("/", "/msg/");
    }
    fieldsOf.set(`${pkg}/msg/${file.slice(0, -4)}`,
      fields.length ? fields : [{ name: "structure_needs_at_least_one_member", type: "uint8" }]);
  }
}

function used(name, all = new Set()) {
  all.add(name);
  for (const f of fieldsOf.get(name)) if (f.isComplex) used(f.type, all);
  return all;
}

function value(f) {
  const n = ++counter % 100;
  if (f.isComplex) return message(f.type);
  if (f.type === "string") return "abcdefg".slice(0, Math.min(n % 8, f.upperBound ?? 8));
  if (f.type.startsWith("float")) return n + 0.5;
  return f.type === "bool" ? n % 2 === 1 : f.type.endsWith("64") ? BigInt(n) : n;
}

function message(name) {
  return Object.fromEntries(fieldsOf.get(name).map((f) => [f.name, !f.isArray ? value(f)
    : Array.from({ length: f.arrayLength ?? Math.min(2, f.arrayUpperBound ?? 2) }, () => value(f))]));
}

function describe(name) {
  return { type_name: name, fields: fieldsOf.get(name).map((f) => ({ name: f.name, type: {
    type_id: (f.isComplex ? 1 : f.upperBound ? 21 : ids[f.type]) +
      (!f.isArray ? 0 : f.arrayLength ? 48 : f.arrayUpperBound ? 96 : 144),
    capacity: f.arrayLength ?? f.arrayUpperBound ?? 0, string_capacity: f.upperBound ?? 0,
    nested_type_name: f.isComplex ? f.type : "" } })) };
}

for (const name of fieldsOf.keys()) {
  const names = [...used(name)];
  if (names.some((n) => fieldsOf.get(n).some((f) => f.type === "wstring"))) continue; // Foxglove has none
  const data = message(name);
  const writer = new MessageWriter(names.map((n) => ({ name: n, definitions: fieldsOf.get(n).map(
    (f) => ({ ...f, type: ["byte", "char"].includes(f.type) ? "uint8" : f.type })) })));
  const text = JSON.stringify({ type_description: describe(name),
    referenced_type_descriptions: names.slice(1).sort().map(describe) }).replace(/[,:]/g, "$& ");
  console.log(JSON.stringify({ name, data, hex: Buffer.from(writer.writeMessage(data)).toString("hex"),
    hash: "RIHS01_" + createHash("sha256").update(text).digest("hex") },
  (_, v) => (typeof v === "bigint" ? Number(v) : v)));
}
