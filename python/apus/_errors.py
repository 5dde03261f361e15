# SPDX-License-Identifier: Apache-2.0
"""The exceptions that stand for the library's result codes."""


class Error(Exception):
    """A call of Apus has failed. The message names the cause."""

    code = 0
    """The result code of <apus/core.h>."""
    written = 0
    """How many rows Writer.write_array() had written before."""


class InvalidError(Error, ValueError):
    """A wrong argument, setting, QoS, filter or payload."""


class LimitError(Error):
    """A limit or the memory budget is reached."""


class Timeout(Error, TimeoutError):
    """The time passed first."""


class ClosedError(Error):
    """The entity is closed, or belongs to the parent of this process."""


class NotFoundError(Error, LookupError):
    """There is no such type, topic, file, store or peer."""


class DeniedError(Error, PermissionError):
    """DDS Security or the operating system refuses."""


class LostError(Error):
    """Samples did not reach a reliable reader or a store, and never will."""


ELOST = -19
_CLASSES: dict[int, type[Error]] = {
    -1: InvalidError, -2: LimitError, -3: LimitError, -4: Timeout, -7: InvalidError, -8: InvalidError,
    -13: InvalidError, -14: ClosedError, -15: InvalidError, -16: NotFoundError, -18: DeniedError, ELOST: LostError,
}


def error_of(code: int, text: str) -> Error:
    error = _CLASSES.get(code, Error)(text)
    error.code = code
    return error
