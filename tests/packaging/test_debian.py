#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the Debian packages declare all that they need, and their services are safe to install.

Method: debootstrap makes a minimal root of this Debian release. APT installs the packages there, without
recommended packages. The tutorial then runs in that root, and so does each service's command, as
the service's user. Both have a loopback interface only. Needs root.

Usage: test_debian.py PACKAGES_DIR
"""
import configparser
import os
import platform
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests" / "docs"))
import examples  # noqa: E402
import manual  # noqa: E402

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
# Mounts exist in private namespaces only, so none can outlive the test.
PRIVATE = ["unshare", "--mount", "--pid", "--fork", "--kill-child"]
INSTALL = "apt-get -qq -y --no-install-recommends install "


def run(*argv):
    done = subprocess.run(argv, capture_output=True, text=True, env=ENVIRONMENT, timeout=1200)
    assert done.returncode == 0, f"{argv[-1]}\nexit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout


def inside(root, script, has_network=False):
    loopback = [] if has_network else ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    return run(*PRIVATE, *loopback, "chroot", root, "bash", "-ec", "mount -t proc proc /proc; cd /root\n" + script)


def install(root, packages, *names):
    paths = [shutil.copy(next(packages.glob(name + "_*.deb")), root / "tmp") for name in names]
    inside(root, INSTALL + " ".join("/tmp/" + Path(path).name for path in paths), has_network=True)


def check_service(root, path):
    unit = configparser.ConfigParser(interpolation=None)
    unit.read(path)
    service = unit["Service"]
    user = service["User"]
    assert inside(root, f"id -u {user}").strip() != "0", f"{path.name} runs as root"
    assert not list(root.glob(f"etc/systemd/system/*/{path.name}")), f"{path.name} is enabled"
    # What systemd does before the start. The command must then run until it is stopped, and end well.
    folders = [f"{top}/{service[key]}" for key, top in (("RuntimeDirectory", "/run"), ("StateDirectory", "/var/lib"))
               if key in service]
    inside(root, f"install -d -o {user} -m 700 {shlex.join(folders)}\n"
                 f"setpriv --reuid {user} --regid {user} --clear-groups {service['ExecStart']} &\n"
                 "sleep 3; kill $!; wait $!")
    print("ok", path.name)


def follow_tutorial(root):
    output, compared = "", 0
    for block in manual.blocks(ROOT / "docs/start/tutorial.md"):
        if block.words[-1:] and block.words[-1].startswith("file="):
            (root / "root" / block.words[-1].removeprefix("file=")).write_text(block.text)
        elif block.words == ["sh", "run"]:
            output = inside(root, block.text)
        elif block.words == ["text", "output"]:
            assert examples.output_matches(block.text, output), f"tutorial.md:{block.line}: got\n{output}"
            compared += 1
    assert compared >= 2
    print("ok tutorial")


def main():
    packages = Path(sys.argv[1])
    if os.geteuid() != 0:
        print("skip: debootstrap needs root")
        sys.exit(77)
    with tempfile.TemporaryDirectory(dir=packages) as name:
        root = Path(name).resolve() / "root"
        run(*PRIVATE, "debootstrap", "--variant=minbase", platform.freedesktop_os_release()["VERSION_CODENAME"], root)
        # One step at a time, so that no package hides a dependency that another lacks.
        install(root, packages, "libapus0", "apus-tools")
        inside(root, "echo 'struct T { long a; };' >t.idl; apus filter --check --idl t.idl 'a = 1'")
        units = sorted(root.glob("lib/systemd/system/apus-*.service"))
        assert [unit.stem for unit in units] == ["apus-record", "apus-store", "apus-worker"], units
        for unit in units:
            check_service(root, unit)
        install(root, packages, "libapus-dev")
        inside(root, INSTALL + "gcc pkg-config", has_network=True)
        follow_tutorial(root)
        inside(root, "cc -static publisher.c drone.c $(pkg-config --static --cflags --libs apus)")
        install(root, packages, "python3-apus")
        inside(root, """python3 -c 'import apus; apus.Participant().writer("T", apus.load_idl("t.idl").T)'""")
        for plugin in ("security", "dpdk"):
            install(root, packages, "libapus0-" + plugin)
            links = inside(root, f"ldd -r /usr/lib/*/libapus-{plugin}.so 2>&1")
            assert "not found" not in links and "undefined" not in links, links


if __name__ == "__main__":
    main()
