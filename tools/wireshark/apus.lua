-- SPDX-License-Identifier: Apache-2.0
-- Wireshark dissector for the vendor submessages of Apus. It runs after Wireshark's own RTPS
-- dissector, and adds the fields apus.*. Copy it to a Lua plug-in folder, or run
--
--     tshark -X lua_script:apus.lua -r FILE -O apus
--
-- wire/rtps/message.h and wire/rtps/burst.h define the submessages. Apus writes them little-endian.

local apus = Proto("apus", "Apus RTPS extensions")
local udp_payload = Field.new("udp.payload")
local malformed = ProtoExpert.new("apus.malformed", "Malformed Apus submessage",
    expert.group.MALFORMED, expert.severity.ERROR)
apus.experts = {malformed}

local RTPS, VENDOR, HEADER_BYTES = 0x52545053, 0x01ee, 20
local PAD, INFO_TS, INFO_SRC = 0x01, 0x09, 0x0c
local PID_SENTINEL, PID_ORIGINAL_WRITER = 0x0001, 0x0061
local BURST_MARKER, LONG_SKIP, LONG_STEP, HEAD_HAS_QOS = 0xa180, 15, -0x8000, 0x400

local fields = {}

local function field(kind, name, ...)
    fields[#fields + 1] = ProtoField[kind]("apus." .. name, ...)
    return fields[#fields]
end

-- A cursor over the body of a submessage. Reading beyond the end raises an error.
local function take(cursor, bytes)
    if bytes > cursor.stop - cursor.at then
        error("the submessage is too short", 0)
    end
    cursor.at = cursor.at + bytes
    return cursor.data(cursor.at - bytes, bytes)
end

-- RTPS writes the high word of a 64-bit number first.
local function wide(range)
    return Int64.new(range(4, 4):le_uint(), range(0, 4):le_uint())
end

-- Each function below declares a field, and returns a step that reads it from a cursor into a tree.

local function entity(name, label)
    local f = field("uint32", name, label, base.HEX)
    return function(cursor, tree) tree:add(f, take(cursor, 4)) end
end

local function uint32(name, label)
    local f = field("uint32", name, label)
    return function(cursor, tree) tree:add_le(f, take(cursor, 4)) end
end

local function int64(name, label)
    local f = field("int64", name, label)
    return function(cursor, tree)
        local range = take(cursor, 8)
        tree:add(f, range, wide(range))
    end
end

local function octets(name, label, bytes)
    local f = field("bytes", name, label)
    return function(cursor, tree) tree:add(f, take(cursor, bytes)) end
end

local function flag(name, label, mask)
    local f = field("uint8", name, label, base.DEC, nil, mask or 0x02)
    return function(cursor, tree) tree:add(f, cursor.flags) end
end

local function run(steps, cursor, tree)
    for _, step in ipairs(steps) do
        step(cursor, tree)
    end
end

local function repeated(steps, bytes)
    return function(cursor, tree)
        while cursor.at + bytes <= cursor.stop do
            run(steps, cursor, tree)
        end
    end
end

local reader, writer = entity("reader", "Reader"), entity("writer", "Writer")
local room = uint32("room", "Room in samples")
local stamp = int64("checkpoint.stamp", "Writer's clock")
local sent_bytes = int64("checkpoint.bytes", "Bytes sent")
local sent_samples = uint32("checkpoint.samples", "Samples sent")

-- BURST ------------------------------------------------------------------------------------------

local burst = {
    count = field("uint32", "burst.count", "Samples"),
    parameter = field("uint16", "burst.parameter", "Inline QoS", base.HEX,
        {[0x0055] = "content filter info", [0x0056] = "coherent set", [0x0061] = "original writer info"}),
    value = field("bytes", "burst.value", "Value"),
    protected = field("bytes", "burst.protected", "Protected payload"),
    seq = field("int64", "sample.seq", "Sample"),
    original = field("int64", "sample.original_seq", "Original sequence number"),
    time = field("absolute_time", "sample.time", "Source timestamp", base.UTC),
    payload = field("bytes", "sample.payload", "Serialised payload"),
    gap = field("uint32", "gap.count", "Sequence numbers in the GAP before it"),
    reason = field("uint8", "gap.reason", "Reason", base.DEC, {"not given", "filtered", "gone"}),
}

-- Returns the original sequence number, if there is one.
local function inline_qos(cursor, tree)
    local original

    while true do
        local id, bytes = take(cursor, 2), take(cursor, 2):le_uint()
        if id:le_uint() == PID_SENTINEL then
            return original
        end
        local item = tree:add_le(burst.parameter, id)
        if bytes > 0 then
            local value = take(cursor, bytes)
            item:add(burst.value, value)
            original = id:le_uint() == PID_ORIGINAL_WRITER and wide(value(16, 8)) or original
        end
    end
end

-- Reads one record. `last` describes the sample before, and then this one.
local function record(cursor, tree, last)
    local head = take(cursor, 4)
    local bits, step = head(0, 2):le_uint(), head(2, 2):le_int()
    local words, reason, skipped = bits % 1024, math.floor(bits / 1024) % 4, math.floor(bits / 4096)

    skipped = skipped == LONG_SKIP and take(cursor, 4):le_uint() or skipped
    step = step == LONG_STEP and take(cursor, 4):le_int() or step
    if words == 0 then
        error("a sample is empty", 0)
    end
    last.seq, last.ns = last.seq + skipped + 1, last.ns + step
    local item = tree:add(burst.seq, head, last.seq)
    if reason > 0 then
        item:add(burst.gap, head, skipped):add(burst.reason, head, reason)
    end
    if last.to_original then
        item:add(burst.original, head, last.seq + last.to_original)
    end
    item:add(burst.time, head, NSTime.new(last.seconds + math.floor(last.ns / 1e9), last.ns % 1000000000))
    item:add(burst.payload, take(cursor, 4 * words))
end

-- Reads the head of a further run.
local function run_head(cursor, tree, last)
    local word = take(cursor, 4)

    run({reader, writer}, cursor, tree)
    local first = Int64(take(cursor, 4):le_uint(), word(2, 2):le_uint())
    local original = word(0, 2):le_uint() == HEAD_HAS_QOS and inline_qos(cursor, tree)

    last.seq, last.to_original = first - 1, original and original - first
end

local function samples(cursor, tree)
    take(cursor, 4) -- the extra flags and the offset of the inline QoS
    run({reader, writer}, cursor, tree)
    local first = wide(take(cursor, 8))
    local original = cursor.flags:bitfield(6) == 1 and inline_qos(cursor, tree)
    local time = cursor.timestamp or error("no INFO_TS precedes the BURST", 0)
    local last = {seq = first - 1, to_original = original and original - first,
                  seconds = time(0, 4):le_uint(), ns = math.floor(time(4, 4):le_uint() / 2 ^ 32 * 1e9 + 0.5)}
    local count = 0

    if take(cursor, 4):le_uint() ~= BURST_MARKER then
        tree:add(burst.protected, cursor.data(cursor.at - 4, cursor.stop - cursor.at + 4))
        return
    end
    repeat
        if count > 0 and cursor.data(cursor.at, 2):le_uint() % 1024 == 0 then
            run_head(cursor, tree, last)
        end
        record(cursor, tree, last)
        count = count + 1
    until cursor.at == cursor.stop
    tree:add(burst.count, count):set_generated()
end

-- Messages ---------------------------------------------------------------------------------------

local submessages = {
    [0x90] = {name = "TALLY", flag("tally.final", "Final"), reader, writer,
        int64("tally.end", "Counts the sequence numbers below"), int64("tally.passed", "Passed the filter"),
        int64("tally.applied_from", "Filter applied from"), octets("tally.signature", "Filter signature", 16),
        int64("tally.first", "First sequence number of the match"), int64("tally.age", "Age of the match in ns")},
    [0x91] = {name = "PING", flag("ping.sole", "No unasked reports"), reader, writer, stamp, sent_bytes, sent_samples,
        int64("ping.seq", "Partly sent sample"), uint32("ping.fragments", "Its fragments sent")},
    [0x92] = {name = "REPORT", flag("report.answer", "Answers a PING"), room, stamp, sent_bytes, sent_samples,
        uint32("report.kept", "Bytes kept"), uint32("report.buffer", "Receive buffer in bytes"),
        repeated({int64("missing.seq", "Missing from sample"),
            uint32("missing.fragment", "Missing from fragment (0: whole samples)"),
            uint32("missing.count", "Missing count")}, 16),
        repeated({uint32("report.arrival", "Arrival of the PING in microseconds")}, 4)},
    [0x93] = {name = "PROBE", flag("probe.echo", "Echo"), reader, writer, int64("probe.token", "Token")},
    [0x94] = {name = "COPY", flag("copy.network", "Network"), flag("copy.sparse", "Only some copies", 0x04),
        uint32("copy.flow", "Flow"), uint32("copy.number", "Datagram number")},
    [0x95] = {name = "PROGRESS", flag("progress.request", "Request"), reader, writer,
        int64("progress.seq", "Sequence number"), int64("progress.group_seq", "Group sequence number")},
    [0xa1] = {name = "BURST", samples},
}

local kind = field("string", "submessage", "Submessage")
apus.fields = fields

local function show(steps, cursor, pinfo, tree)
    local item = tree:add(kind, cursor.data(cursor.at - 4, cursor.stop - cursor.at + 4), steps.name)
    local is_valid, why = pcall(run, steps, cursor, item)

    pinfo.cols.info:append(" [" .. steps.name .. "]")
    if not is_valid then
        item:add_proto_expert_info(malformed, steps.name .. ": " .. tostring(why))
    end
end

local function is_header(data, at)
    return at + HEADER_BYTES <= data:len() and data(at, 4):uint() == RTPS
end

-- Visits Apus's submessages in the message at `at`, and returns the end of that message.
local function walk(data, at, visit)
    local vendor, timestamp = data(at + 6, 2):uint(), nil

    at = at + HEADER_BYTES
    while vendor == VENDOR and at + 4 <= data:len() and not is_header(data, at) do
        local id, bytes = data(at, 1):uint(), data(at + 2, 2):le_uint()
        local is_last = bytes == 0 and id ~= PAD and id ~= INFO_TS
        local stop = is_last and data:len() or at + 4 + bytes

        if stop > data:len() then
            break -- cut off by the capture, or reported by the RTPS dissector
        elseif id == INFO_TS then
            timestamp = bytes >= 8 and data(at + 4, 8) or nil
        elseif id == INFO_SRC and bytes >= 8 then
            vendor = data(at + 10, 2):uint()
        elseif submessages[id] then
            visit(submessages[id],
                {data = data, at = at + 4, stop = stop, flags = data(at + 1, 1), timestamp = timestamp})
        end
        at = stop
    end
    return at
end

-- With UDP_SEGMENT or UDP_GRO, one captured packet can hold several messages.
function apus.dissector(_, pinfo, root)
    local payload, at, tree = udp_payload(), 0, nil

    while payload and payload.len > 0 and is_header(payload.range, at) do
        at = walk(payload.range, at, function(steps, cursor)
            tree = tree or root:add(apus, payload.range)
            show(steps, cursor, pinfo, tree)
        end)
    end
end

register_postdissector(apus)
