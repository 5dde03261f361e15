# SPDX-License-Identifier: Apache-2.0
"""The ends of requests, confirmed samples, ranges of a stream and the commit point."""
import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from common import ALL, PATIENCE, ROOT, Point, Quote, take, until

import apus
from apus import EventKind

SERVER = """
import os, signal, sys
import apus
from common import Point
with apus.Participant(shm=sys.argv[1]) as participant:
    for request in participant.replier("Echo", Point, Point):
        print(int(request.data.x), flush=True)
        if request.data.x < 0:
            os.kill(os.getpid(), signal.SIGKILL)
        request.reply(request.data)
"""
JOURNAL = {"durability": "persistent", **ALL}


@pytest.fixture
def serve(start, monkeypatch):
    monkeypatch.setenv("PYTHONPATH", os.pathsep.join(sys.path))
    return lambda shm, *prefix: start(*prefix, sys.executable, "-c", SERVER, shm)


def events_of(queue):
    quiet = (EventKind.WRITER_MATCHED, EventKind.WRITER_GONE)
    return (event for event in queue.events(PATIENCE) if event.kind not in quiet)


def test_a_call_ends_when_its_replier_crashes(desk, serve):
    client = desk.requester("Echo", Point, Point)
    serve("auto")
    with pytest.raises(apus.LostError, match="may have executed"):
        client.call(Point(-1, 0), PATIENCE)
    serve("auto")
    with pytest.raises(apus.LostError):
        asyncio.run(client.call_async(Point(-1, 0), PATIENCE))


@pytest.mark.parametrize("shm", ["auto", "off"])
@pytest.mark.parametrize("shift", [0, 5000])
def test_a_stopped_replier_executes_only_what_is_in_time(desk, serve, shm, shift):
    """With a shift, the replier's monotonic clock is that many seconds ahead."""
    prefix = ("unshare", "--time", f"--monotonic={shift}") if shift else ()
    if shift and subprocess.run([*prefix, "true"], check=False, capture_output=True).returncode:
        pytest.skip("no time namespaces")
    client, server = desk.requester("Echo", Point, Point), serve(shm, *prefix)
    client.call(Point(1, 0), PATIENCE)
    server.send_signal(signal.SIGSTOP)
    os.waitpid(server.pid, os.WUNTRACED)
    with pytest.raises(TimeoutError):
        client.call(Point(2, 0), 0.05)
    server.send_signal(signal.SIGCONT)
    client.call(Point(3, 0), PATIENCE)
    assert [server.stdout.readline() for _ in range(2)] == ["1\n", "3\n"]


def test_one_loop_serves_both_sides(desk):
    queue, client = desk.event_queue(), desk.requester("Echo", Point, Point)
    idle, server = (desk.replier("Echo", Point, Point) for _ in range(2))
    with pytest.raises(ValueError, match="no event queue"):
        client.send(Point(0, 0))
    queue.add(client)
    queue.add(server)
    with pytest.raises(ValueError, match="send"):
        client.call(Point(0, 0))
    client.wait_replier(PATIENCE)
    until(lambda: set(client.repliers) == {idle.guid, server.guid})
    events = events_of(queue)

    late = client.send(Point(1, 0), 0.01, replier=idle.guid, user="late")
    event = next(events)
    assert (event.kind, event.source, event.seq, event.detail.user) == (EventKind.REQUEST_FAILED, client, late, "late")
    assert isinstance(event.detail.error, TimeoutError)

    client.send(Point(2, 0), replier=server.guid, user="order")
    event = next(events)
    assert (event.kind, event.source, event.data) == (EventKind.REQUEST, server, Point(2, 0))
    event.detail.reply(Point(0, 2))
    event = next(events)
    assert (event.kind, event.data, event.writer) == (EventKind.REPLY, Point(0, 2), server.guid)
    assert event.detail[:2] == ("order", None) and event.detail.sent_time <= event.reception_time
    assert not list(idle.requests(0))


def test_a_journal_is_confirmed_and_read_by_its_numbers(desk, start):
    start("apus", "store", "--db", "store.db")
    queue, writer = desk.event_queue(), desk.writer("T", Quote, stream="day", **JOURNAL)
    confirmed, doubly = (desk.reader("T", Quote, confirmed=stores) for stores in (True, 2))
    queue.add(writer)
    assert writer.commit_point == 0
    for size in range(1, 10):
        writer.write(Quote("A", size=size))
    assert any(event.kind == EventKind.STORED and event.seq == 9 for event in events_of(queue))
    assert writer.commit_point == 9
    assert [quote.size for quote in take(confirmed, 9)] == list(range(1, 10))

    async def resend():
        return [quote.size async for quote in desk.reader("T", Quote, stream="day", first=8, last=9)]

    part = desk.reader("T", Quote, stream="day", first=3, last=5)
    assert [quote.size for quote in part] == [3, 4, 5] and part.has_ended and not part.first_left
    assert asyncio.run(resend()) == [8, 9] and not doubly.take()
    with pytest.raises(ValueError, match="stream"):
        desk.reader("T", Quote, first=3)
    with pytest.raises(ValueError, match="no range"):
        desk.reader("T", Quote, stream="day", first=3, last=2)


def test_the_journal_of_the_example_can_gain_a_case(pair):
    text = (ROOT / "examples/orders/orders.idl").read_text()
    Path("later.idl").write_text(text.replace("Rejected rejected;", "Rejected rejected; case 3: string<8> halted;"))
    older, later = apus.load_idl(ROOT / "examples/orders/orders.idl"), apus.load_idl("later.idl")
    writer, reader = pair[0].writer("T", later.Message, **ALL), pair[1].reader("T", older.Message, **ALL)
    writer.wait_matched(1, PATIENCE)
    writer.write(later.Message(later.Body(3, halted="ACME")))
    writer.write(later.Message(later.Body(2, rejected=later.Rejected(7))))
    assert take(reader, 2)[1].body.rejected.id == 7 and not reader.lost
