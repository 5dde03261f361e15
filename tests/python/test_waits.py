# SPDX-License-Identifier: Apache-2.0
"""Goal: loops, takes and waits mean what they do in C, wait for events, and leave other readers their turn."""
import asyncio
import concurrent.futures
import contextlib
import os
import signal
import sys
import time

import pytest
from common import ALL, PATIENCE, Point, Quote, connect, take, until

import apus


def run(coroutine):
    """A wait without a timeout of its own has no timer that could end it."""
    return asyncio.run(asyncio.wait_for(coroutine, PATIENCE))


@pytest.fixture
def calls(monkeypatch):
    """The names of the library's calls that have returned."""
    def call(handle, name, *rest, real=apus._native.call):
        try:
            return real(handle, name, *rest)
        finally:
            names.append(name)

    names = []
    monkeypatch.setattr(apus._native, "call", call)
    return names


def test_a_loop_takes_nothing_ahead(desk):
    writer, reader = desk.writer("T", Quote), desk.reader("T", Quote, history=1)
    writer.write_array([Quote(str(n), 100) for n in range(9)])
    quotes = reader.samples(0)
    next(quotes), next(quotes)
    writer.write_array([Quote(str(n), 90) for n in range(9)])
    assert [quote.bid for quote in quotes] == [90] * 9


@pytest.mark.parametrize("is_async", [False, True])
def test_a_wait_ignores_later_samples(desk, calls, is_async):
    with apus.Participant(shm="off") as other, concurrent.futures.ThreadPoolExecutor() as pool:
        writer, reader = connect((desk, other), Point, max_samples=1)
        writer.write_array([Point(0, 0)] * 2)
        waiting = pool.submit(lambda: run(writer.wait_acked_async()) if is_async else writer.wait_acked(PATIENCE))
        until(lambda: "wait_acked" in calls)
        writer.write_array([Point(1, 0)] * 5)
        time.sleep(0.2)
        assert not waiting.done() and reader.take(1, PATIENCE)
        waiting.result()
        with pytest.raises(TimeoutError):
            writer.wait_acked(0)


def test_asynchronous_waits_end_by_events(pair, start):
    async def main():
        writer = pair[0].writer("T", Point, durability="persistent", **ALL)
        reader = pair[1].reader("U", Point, durability="transient_local", filter="x > 0", **ALL)
        waits = asyncio.gather(writer.wait_matched_async(), reader.wait_matched_async(),
                               reader.wait_for_historical_data_async())
        await asyncio.sleep(0.05)
        start("apus", "store", "--db", "store.db")
        pair[0].writer("U", Point, durability="transient_local")
        await waits
        for _ in range(3):
            await writer.write_async(Point(1, 2))
            await asyncio.gather(writer.wait_stored_async(), writer.wait_acked_async(), reader.wait_filter_async())
        assert (writer.matched, reader.matched) >= (1, 1)

    run(main())


def test_an_idle_wait_does_not_poll(quiet, calls):
    with pytest.raises(TimeoutError):
        run(quiet.writer("T", Point).wait_matched_async(1, 0.6))
    assert calls.count("wait_matched") < 20


async def after(waiting, event):
    """Causes the event once the call sleeps."""
    task = asyncio.ensure_future(waiting)
    await asyncio.sleep(0.05)
    assert not task.done()
    event()
    return await task


@pytest.fixture
def quiet():
    """A participant whose periodic announcements end no wait by chance."""
    settings = {"writer_linger": 0, "announce_period": 1000, "announce_burst_count": 1, "lease": 3000}
    with contextlib.suppress(apus.LostError), apus.Participant(**settings) as participant:
        yield participant


def test_the_end_of_the_search_for_a_store_ends_a_wait(quiet):
    with pytest.raises(apus.NotFoundError, match="no store"):
        run(quiet.writer("T", Point, durability="persistent", **ALL).wait_stored_async())


def test_a_conflict_in_a_stream_ends_a_wait(quiet, start):
    def publish(x):
        with quiet.writer("T", Point, stream="day", durability="persistent", **ALL) as writer:
            writer.wait_matched(1, PATIENCE)
            writer.write(Point(x, 0))
            run(writer.wait_stored_async())

    start("apus", "store", "--db", "store.db")
    publish(1)
    with pytest.raises(apus.Error, match="another sample"):
        publish(2)


def test_the_end_of_a_lease_ends_waits(quiet, start):
    async def main():
        await reader.wait_filter_async()
        assert reader.status.writers_not_alive == 1

    reader = quiet.reader("T", Point, **ALL)
    peer = start(sys.executable, "-c", f"""if True:
        import sys, time
        sys.path[:] = {sys.path}
        import apus, common
        apus.Participant(shm="off").writer("T", common.Point, liveliness="automatic:500ms")
        time.sleep(600)""")
    until(lambda: reader.status.writers_alive)
    peer.send_signal(signal.SIGSTOP)
    os.waitpid(peer.pid, os.WUNTRACED)
    reader.set_filter("x > 0")
    run(main())


def test_a_change_of_state_ends_a_take(pair):
    writer, reader = connect(pair, Quote)
    writer.write_array([Quote("A", size=size) for size in range(4)])
    writer.wait_acked(PATIENCE)
    assert run(after(reader.take_async(1, is_new=False), lambda: reader.take(1)))[0].size == 1
    assert run(after(reader.take_async(1, was_read=True), reader.read))[0].size == 2
    assert run(after(reader.take_async(state=apus.State.NO_WRITERS | apus.State.DISPOSED), writer.close))[0].size == 3
    lapsing = pair[0].writer("T", Quote, liveliness="manual_by_topic:200ms")
    lapsing.wait_matched(1, PATIENCE)
    lapsing.write(Quote("B"))
    assert run(reader.take_async(instance="B", state=apus.State.NO_WRITERS)) == [Quote("B")]


def test_a_resuming_take_ends_by_a_sample_or_a_lost_position(desk, start):
    async def main():
        takes = asyncio.gather(late.take_async(), late.take_async(is_new=True), return_exceptions=True)
        return await after(takes, lambda: start(*command))

    store = start(*(command := ("apus", "store", "--db", "store.db")))
    with desk.writer("T", Point, durability="persistent", **ALL) as writer:
        writer.wait_matched(1, PATIENCE)
        with desk.reader("T", Point, resume="") as reader:
            assert run(after(reader.take_async(1), lambda: writer.write_array([Point(1, 2)] * 5))) == [Point(1, 2)]
            position = reader.position
        writer.wait_stored(PATIENCE)
    store.terminate(), store.wait()
    store = start(*command, "--max-age", "0.01")
    until(lambda: (printer := start(*command, "--print")).stdout.read().count("alive") < 2 and not printer.wait())
    store.terminate(), store.wait()
    late = desk.reader("T", Point, resume=position)
    assert list(map(type, run(main()))) == [apus.LostError] * 2


def test_a_blocking_call_wakes_for_a_replier_or_its_end(pair):
    async def serve():
        await asyncio.sleep(0.05)
        async for request in pair[1].replier("S", Point, Point):
            request.reply(request.data)

    def three_calls(client):
        return asyncio.gather(*(asyncio.to_thread(client.call, Point(1, 2), 2 * PATIENCE) for _ in range(3)),
                              return_exceptions=True)

    async def main():
        serving = asyncio.create_task(serve())
        assert await three_calls(served) == [Point(1, 2)] * 3
        assert list(map(type, await after(three_calls(lonely), lonely.close))) == [apus.ClosedError] * 3
        serving.cancel()

    served, lonely = (pair[0].requester(name, Point, Point) for name in "SL")
    run(main())


def test_takes_select_by_instance_and_state(desk):
    writer, reader = connect((desk, desk), Quote)
    writer.write_array([Quote(symbol, size=n) for n, symbol in enumerate("ABCDAB")])
    writer.dispose({"symbol": "C"})
    assert reader.take(instance="Z") == [] and [quote.size for quote in reader.take(instance="B")] == [1, 5]
    assert reader.take_array(state=apus.State.DISPOSED | apus.State.NO_WRITERS).data["size"].tolist() == [2]
    assert len(reader.read(instance=Quote("A"))) == 2
    assert [sample.data.size for sample in reader.take_samples(was_read=False)] == [3]
    assert reader.take(is_new=True) == [] and len(reader.take()) == 2
    with pytest.raises(apus.InvalidError, match="no key"), desk.reader("P", Point) as keyless:
        keyless.take(instance=1)


def test_a_take_waits_for_its_instance(pair):
    async def main():
        takes = asyncio.gather(reader.take_async(instance="B"), reader.take_async(state=apus.State.DISPOSED),
                               asyncio.to_thread(reader.take, timeout=2 * PATIENCE, instance="C"))
        for symbol in "ACB":
            writer.write(Quote(symbol))
            await asyncio.sleep(0.03)
        writer.dispose(Quote("A"))
        assert await takes == [[Quote(symbol)] for symbol in "BAC"]

    writer, reader = connect(pair, Quote)
    run(main())


@pytest.mark.parametrize("way", ["spin", "spin_async", "async for"])
def test_a_slow_reader_starves_no_other(desk, way):
    (camera, frames), (button, stops) = (connect((desk, desk), Point, topic) for topic in "AB")
    camera.write_array([Point(0, 0)] * 100)
    handled = []

    def on_frame(frame):
        handled.append(frame)
        button.write(frame)
        time.sleep(0.02)

    async def serve(reader, handler):
        async for sample in reader:
            handler(sample)

    async def both():
        await asyncio.gather(serve(frames, on_frame), serve(stops, lambda _: 1 / 0))

    frames.on_data(on_frame)
    stops.on_data(lambda _: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        desk.spin(PATIENCE) if way == "spin" else run(both() if way == "async for" else desk.spin_async())
    assert len(handled) < 15


def test_async_callbacks_run_in_order_beside_others(desk):
    (first, slow), (second, quick) = (connect((desk, desk), Point, topic) for topic in "AB")
    answers, got = asyncio.Queue(), []

    async def ask(point):
        second.write(point)
        got.append(1 / (await answers.get()).x)

    slow.on_data(ask)
    quick.on_data(answers.put_nowait)
    first.write_array([Point(x, 0) for x in (1, 2, 4, 0)])
    with pytest.raises(TypeError, match="spin_async"):
        desk.spin(PATIENCE)
    with pytest.raises(ZeroDivisionError):
        run(desk.spin_async())
    assert got == [1, 0.5, 0.25]


def test_many_calls_share_their_descriptors(pair):
    client, server = pair[0].requester("S", Point, Point), pair[1].replier("S", Point, Point)
    points, before = [Point(x, 0) for x in range(400)], len(os.listdir("/proc/self/fd"))

    async def main(pool):
        loop, requests = asyncio.get_running_loop(), aiter(server)
        replies = asyncio.gather(*(loop.run_in_executor(pool, client.call, each, PATIENCE) for each in points[:100]),
                                 *map(client.call_async, points[100:]))
        pending = [await anext(requests) for _ in points]
        assert len(os.listdir("/proc/self/fd")) < before + 60
        for request in pending[::2] + pending[::-2]:
            assert request.reply(request.data)
            await asyncio.sleep(0)
        assert await replies == points

    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        run(main(pool))


@pytest.mark.parametrize("is_async", [False, True])
def test_a_write_waits_for_an_unregistered_instance(desk, is_async):
    with apus.Participant(shm="off") as other, concurrent.futures.ThreadPoolExecutor() as pool:
        writer = desk.writer("T", Quote, max_instances=1, max_blocking=PATIENCE, **ALL)
        reader = other.reader("T", Quote, max_samples=1, **ALL)
        writer.wait_matched(1, PATIENCE)
        writer.write_array([Quote("A")] * 2)
        writer.unregister(Quote("A"))
        writing = pool.submit(lambda: run(writer.write_async(Quote("B"))) if is_async else writer.write(Quote("B")))
        time.sleep(0.1)
        assert not writing.done() and take(reader, 3)[2] == Quote("B")


def test_an_event_loop_writes_through_the_send_ring(desk):
    async def main():
        reading = asyncio.create_task(asyncio.to_thread(take, reader, len(points)))
        await writer.write_array_async(points)
        await writer.wait_acked_async()
        assert await reading == points

    with apus.Participant(send_thread="worker", send_ring_bytes=4096) as other:
        writer = other.writer("T", Point, max_samples=64, max_blocking=2 * PATIENCE, **ALL)
        reader, points = desk.reader("T", Point, max_samples=64, **ALL), [Point(x, 0) for x in range(2000)]
        writer.wait_matched(1, PATIENCE)
        run(main())


def test_calls_beyond_the_history_wait_in_a_queue(calls):
    async def serve():
        async for request in server:
            request.reply(request.data)

    async def main():
        replies = asyncio.gather(*map(client.call_async, points))
        await asyncio.sleep(0)
        with pytest.raises(apus.Timeout):
            await client.call_async(points[0], 0.01)
        serving = asyncio.create_task(serve())
        assert await replies == points
        serving.cancel()

    points = [Point(x, 0) for x in range(3000)]
    with apus.Participant() as desk:
        client, server = desk.requester("S", Point, Point), desk.replier("S", Point, Point)
        run(main())
    assert calls.count("repliers") < 10 * len(points)
