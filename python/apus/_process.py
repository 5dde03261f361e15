# SPDX-License-Identifier: Apache-2.0
"""What concerns the whole process: logging, forks, and delivering the last samples at its end."""
from __future__ import annotations

import atexit
import contextlib
import logging
import os
import signal
import sys
import threading
from typing import Any

from . import _native
from ._entity import Entity
from ._errors import ClosedError, LostError

LEVELS = (logging.NOTSET, logging.ERROR, logging.WARNING, logging.INFO, logging.DEBUG)  # as enum apus_log_level
TERMINATION_SECONDS = 3
participants: dict[int, Entity] = {}
logger = logging.getLogger("apus")
_prepared_pid = 0
_is_closing = _has_ended = _is_terminated = False


def _log(level: int, message: str) -> bool:
    """Returns False if the program has not set up logging. Then warnings go to stderr, as in C."""
    if not logger.hasHandlers():
        return False
    # logging registers the library's thread, which a program that joins all threads could not join.
    threads: dict[int, object] = getattr(threading, "_active", {})
    is_foreign = threading.get_ident() not in threads
    logger.log(LEVELS[level], "%s", message)
    if is_foreign:
        threads.pop(threading.get_ident(), None)
    return True


@atexit.register
def _close_all() -> None:
    """Delivers the last samples. Daemon threads that still use an entity end without a traceback."""
    global _is_closing, _has_ended
    _is_closing = _has_ended = True
    report = threading.excepthook
    threading.excepthook = lambda failure: None if failure.exc_type is ClosedError else report(failure)
    try:
        for participant in participants.copy().values():
            with contextlib.suppress(LostError):  # The library has warned, and the exit code is fixed by now.
                participant.close()
    finally:
        _native.set_log_handler(None, LEVELS.index(logging.WARNING))
        _is_closing = False
        if _is_terminated:
            os.kill(os.getpid(), signal.SIGTERM)


def _other_threads() -> list[threading.Thread]:
    return [each for each in threading.enumerate() if each.is_alive() and not each.daemon
            and each not in (threading.current_thread(), threading.main_thread())]


def _end_worker() -> None:
    """multiprocessing may call this before it waits for the worker's threads, which may still write."""
    def close_last() -> None:
        while threads := _other_threads():
            threads[0].join()
        _close_all()

    if _other_threads():
        threading.Thread(target=close_last).start()
    else:
        _close_all()


def _terminate(*_: object) -> None:
    global _is_terminated
    _is_terminated = True
    if not _is_closing:
        _close_all()


def _prepare_worker(multiprocessing: Any) -> None:
    """A forked worker ends without atexit, and the end of `with Pool()` sends SIGTERM to its workers."""
    multiprocessing.util.Finalize(None, _end_worker, exitpriority=-100)
    if ("PoolWorker" in multiprocessing.current_process().name and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL
            and threading.current_thread() is threading.main_thread()):
        signal.signal(signal.SIGTERM, _terminate)
        _native.limit_termination(TERMINATION_SECONDS)


def prepare() -> None:
    """Runs before a participant is created."""
    global _prepared_pid
    if not _has_ended:
        _native.set_log_handler(_log, LEVELS.index(logging.INFO) + logger.isEnabledFor(logging.DEBUG))
    multiprocessing: Any = sys.modules.get("multiprocessing")
    if _prepared_pid != os.getpid() and multiprocessing and multiprocessing.parent_process():
        _prepared_pid = os.getpid()
        _prepare_worker(multiprocessing)
    elif multiprocessing and getattr(multiprocessing.current_process(), "_inheriting", False):
        multiprocessing.util.register_after_fork(logger, lambda _: prepare())  # The worker still imports __main__.


os.register_at_fork(before=_native.before_fork, after_in_parent=lambda: _native.after_fork(False),
                    after_in_child=lambda: _native.after_fork(True))
