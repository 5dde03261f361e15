# SPDX-License-Identifier: Apache-2.0
import contextlib
import os
import subprocess

import pytest
from common import BUILD

import apus

os.environ.update(PATH=f"{BUILD}/tools:{BUILD}/tools/apus-idlc:{os.environ['PATH']}", APUS_INTERFACES="lo")


@pytest.fixture(autouse=True)
def in_scratch_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def desk():
    """Tests may leave samples unacknowledged."""
    with contextlib.suppress(apus.LostError), apus.Participant(writer_linger=0) as participant:
        yield participant


@pytest.fixture(params=["auto", "off"], ids=["shm", "udp"])
def pair(request, desk):
    with contextlib.suppress(apus.LostError), apus.Participant(shm=request.param) as other:
        yield desk, other


@pytest.fixture
def start():
    with contextlib.ExitStack() as stack:
        def start(*argv):
            process = stack.enter_context(subprocess.Popen(argv, stdout=subprocess.PIPE, text=True))
            stack.callback(process.kill)
            return process
        yield start
