# SPDX-License-Identifier: Apache-2.0
"""Shared memory with shm = auto: no settings at all, users of one group, containers, and fallbacks."""

import os

from cases_shm import RELIABLE, await_taken, taken, write
from lib.runner import case, equal, expect
from lib.world import Paths, World

GROUP = "12400"
SHARED = "with 1 participants: 1 matches written"


def _as_user(uid, groups=GROUP):
    return ("setpriv", "--reuid", uid, "--regid", uid, "--groups", groups, "--inh-caps=+dac_read_search",
            "--ambient-caps=+dac_read_search")


def _exchange(world, settings=(), wraps=((), ())):
    """Sends 50 samples between two commands that have only these settings. Returns what each said."""
    env = {name: value for name, value in os.environ.items() if not name.startswith("APUS_")}
    env["XDG_RUNTIME_DIR"] = world.directory
    words = [word for setting in settings for word in ("-s", setting)]
    apus = Paths.program("apus")
    sub = world.start([*wraps[0], apus, "sub", "Square", "--json", *RELIABLE, "--timeout", "60", *words], "sub",
                      host="b", env=env)
    pub = world.start([*wraps[1], apus, "pub", "Square", *RELIABLE, "--wait-matched", "1", "-v", *words], "pub",
                      stdin=True, env=env)
    write(pub, 1, 50)
    pub.close_input()
    pub.wait(30)
    await_taken(sub, 50, "samples")
    equal(taken(sub), list(range(1, 51)), "samples")
    return pub.errors, sub.errors


@case("shm/auto/no-settings")
def no_settings():
    with World() as world:
        pub, sub = _exchange(world)
        expect(SHARED in pub and "warning" not in pub + sub, pub + sub)


@case("shm/auto/unusable-directory")
def unusable_directory():
    """The samples flow, and each side warns once. Only shm = on refuses to start."""
    with World() as world:
        os.mkdir(os.path.join(world.directory, "apus"))
        os.chmod(os.path.join(world.directory, "apus"), 0o755)
        os.chown(os.path.join(world.directory, "apus"), Paths.user, Paths.user)
        for said in _exchange(world):
            equal(said.count("warning"), 1, f"warnings in {said}")
            expect("shared memory is unavailable" in said and "chmod 700" in said, said)
        strict = world.apus("sub", "Square", "-s", "shm=on", "-s", f"shm.directory={world.directory}/apus")
        strict.wait_error("chmod 700")
        strict.wait(30, code=3)


@case("shm/auto/group")
def group():
    """Two users of one group share memory. A user outside the group is refused the directory."""
    with World() as world:
        os.chmod(world.directory, 0o1777)
        settings = (f"shm.group={GROUP}", f"shm.directory={world.directory}/g")
        pub, sub = _exchange(world, settings, (_as_user("12345"), _as_user("12346")))
        expect(SHARED in pub and "warning" not in pub + sub, pub + sub)
        equal(os.stat(world.directory + "/g").st_mode & 0o7777, 0o2770, "the mode of the directory")
    with World() as world:
        os.chmod(world.directory, 0o1777)
        settings = (f"shm.group={GROUP}", f"shm.directory={world.directory}/g")
        pub, _ = _exchange(world, settings, (_as_user("12345"), _as_user("12346", groups="12401")))
        expect(SHARED not in pub and "must be in that group" in pub, pub)


@case("shm/auto/containers")
def containers():
    """Each side has PID, user, mount, IPC and network namespaces of its own, and another user id."""
    def container(uid):
        return ("unshare", f"--map-user={uid}", f"--map-group={uid}", "--pid", "--fork", "--kill-child", "--ipc",
                "--mount")

    with World(two_hosts=True) as world:
        pub, sub = _exchange(world, wraps=(container(1000), container(2000)))
        expect(SHARED in pub and "warning" not in pub + sub, pub + sub)
