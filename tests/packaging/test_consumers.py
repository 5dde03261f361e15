#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: each usual way to use Apus gives a working C++ publisher and subscriber with generated types.

Method: install the build into a scratch directory, which is not its configured prefix. Copy app/
out of the checkout, build it and run it. Then change an included IDL file and do both again.
Nothing sets LD_LIBRARY_PATH.

Usage: test_consumers.py BUILD [CLASS[.TEST]...]
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests" / "compat"))
import isolation  # noqa: E402


def run(*argv, code=0, **options):
    done = subprocess.run([str(word) for word in argv], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          **options)
    assert done.returncode == code, f"{' '.join(map(str, argv))}: exit code {done.returncode}\n{done.stdout}"
    return done.stdout


class Consumer(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.app = shutil.copytree(ROOT / "tests/packaging/app", self.scratch / "app")
        self.out = self.scratch / "out"

    def check_program(self, is_static, corners=3):
        program = self.out / "app"
        self.assertEqual("libapus.so" not in run("readelf", "--dynamic", program), is_static)
        with subprocess.Popen([program, "pub"]) as publisher:
            self.assertEqual(run(program, "sub"), f"7 1.5 {corners}\n")
        self.assertEqual(publisher.returncode, 0)

    def check_build(self, is_static, *build):
        run(*build)
        self.check_program(is_static)
        limits = self.app / "idl/limits.idl"
        time.sleep(0.02)  # a later time stamp than the outputs have
        limits.write_text(limits.read_text().replace("CORNERS 3", "CORNERS 5"))
        run(*build)
        self.check_program(is_static, corners=5)
        self.assertNotRegex(run(*build), "Generating|Compiling|Building CXX")


class Installed(Consumer):
    @classmethod
    def setUpClass(cls):
        stage = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        run("meson", "install", "-C", BUILD, "--no-rebuild", "--destdir", stage)
        cls.prefix = next(stage.rglob("bin/apus")).parents[1]
        cls.libdir = next(stage.rglob("libapus.a")).parent
        os.environ.update(PKG_CONFIG_PATH=str(cls.libdir / "pkgconfig"), CMAKE_PREFIX_PATH=str(cls.prefix),
                          PATH=f"{cls.prefix}/bin:{os.environ['PATH']}")
        description = cls.libdir / "pkgconfig/apus.pc"
        description.write_text(f"prefix={cls.prefix}\n" + description.read_text().split("\n", 1)[1])

    def by_hand(self, *link):
        (self.out / "geometry").mkdir(parents=True)
        names = ("area", "limits", "geometry/point")
        for name in names:
            run("apus-idlc", "--cpp", "-o", (self.out / name).parent, self.app / f"idl/{name}.idl")
        flags = run("pkg-config", "--cflags", "apus").split()
        run("gcc", "-c", *flags, *(f"{name}.c" for name in names), cwd=self.out)
        run("g++", "-I.", *flags, self.app / "app.cpp", "area.o", "point.o", *link, "-o", "app", cwd=self.out)

    def test_pkg_config(self):
        self.by_hand(*run("pkg-config", "--libs", "apus").split(), f"-Wl,-rpath,{self.libdir}")
        self.check_program(is_static=False)

    def test_pkg_config_static(self):
        self.by_hand("-Wl,-Bstatic", *run("pkg-config", "--static", "--libs", "apus").split(), "-Wl,-Bdynamic")
        self.check_program(is_static=True)

    def test_cmake_with_make(self):
        run("cmake", "-S", self.app, "-B", self.out, "-G", "Unix Makefiles", "-DLIBRARY=apus::apus")
        self.check_build(False, "cmake", "--build", self.out)

    def test_cmake_with_ninja_static(self):
        run("cmake", "-S", self.app, "-B", self.out, "-G", "Ninja", "-DLIBRARY=apus::static")
        self.check_build(True, "cmake", "--build", self.out)

    def test_cmake_cross_build_runs_this_machines_compiler(self):
        """The target is this machine, without its apus-idlc. tests/card/cases_arm64.py has a real one."""
        target = shutil.copytree(self.prefix, self.scratch / "target", symlinks=True)
        (target / "bin/apus-idlc").write_text("#!/bin/false\n")
        lists = self.app / "CMakeLists.txt"
        lists.write_text(lists.read_text().replace("CPP", "ACCESSORS"))
        configure = ["cmake", "-S", self.app, "-B", self.out, "-G", "Ninja", "-DLIBRARY=apus::apus",
                     "-DCMAKE_SYSTEM_NAME=Linux", f"-Dapus_DIR={next(target.rglob('apusConfig.cmake')).parent}"]
        self.assertIn("-DAPUS_IDLC=", run(*configure, f"-DAPUS_IDLC={target}/bin/apus-idlc", code=1))
        run(*configure, "-UAPUS_IDLC")
        header = f"apus_types/app{self.app}/idl/area.hpp"
        run("ninja", "-C", self.out, header)
        self.assertIn("void id(int32_t", (self.out / header).read_text())

    def test_cmake_tells_ros_packages_apart(self):
        for name, text in {
                "a/msg/Same.msg": "int8 x", "b/srv/Same.srv": "---",
                "same.c": '#include "a/msg/Same.h"\n#include "b/srv/Same.h"\n'
                          "int main(void) { return a_msg_Same_type.name == b_srv_Same_Request_type.name; }",
                "CMakeLists.txt": "cmake_minimum_required(VERSION 3.20)\nproject(same C)\nfind_package(apus)\n"
                                  "add_executable(same same.c)\ntarget_link_libraries(same apus::apus)\n"
                                  "apus_add_types(same FILES a/msg/Same.msg b/srv/Same.srv)"}.items():
            (self.app / name).parent.mkdir(parents=True, exist_ok=True)
            (self.app / name).write_text(text + "\n")
        run("cmake", "-S", self.app, "-B", self.out, "-G", "Ninja")
        run("cmake", "--build", self.out)
        run(self.out / "same")

    def test_meson(self):
        run("meson", "setup", self.out, self.app)
        self.check_build(False, "ninja", "-C", self.out)

    def test_commands_find_the_library(self):
        if json.loads(run("meson", "introspect", BUILD, "--installed")).get(f"{BUILD}/tools/apus") == "/usr/bin/apus":
            self.skipTest("commands in /usr/bin have no run path")
        for command in ("apus", "shape_main"):
            self.assertIn(f"=> {self.prefix}/", run("ldd", self.prefix / "bin" / command))
            run(self.prefix / "bin" / command, "--help")

    def test_idl_compiler_names_what_is_wrong(self):
        self.assertIn("name an IDL file", run("apus-idlc", code=2))
        self.assertIn("none.idl: No such", run("apus-idlc", "--depfile", "d", "--output", "x.c", "none.idl", code=2))
        alone = shutil.copy(self.prefix / "bin/apus-idlc", self.scratch)
        self.assertIn("install Apus again", run(alone, "x.idl", code=3))

    def test_completion(self):
        def completions(*words):
            script = 'source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _apus apus "${@: -1}" "${@: -2:1}"; ' \
                     'echo "${COMPREPLY[@]}"'
            return run("bash", "-c", script, self.prefix / "share/bash-completion/completions/apus", *words).split()

        self.assertIn("sub", completions("apus", "s"))
        self.assertEqual(completions("apus", "pub", "T", "--wait-m"), ["--wait-matched"])
        self.assertIn("shm.slots=", completions("apus", "sub", "T", "--set", "shm."))
        self.assertEqual(completions("apus", "shm", "g"), ["gc"])


class FromSource(Consumer):
    def test_subproject(self):
        # A repository of the files as they are now: the checkout may be shallow or have edits.
        source = self.scratch / "apus.git"
        for name in run("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", cwd=ROOT).split("\0"):
            if (ROOT / name).is_file() and not name.startswith("tests/captures/"):
                (source / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, source / name)
        for words in (["init"], ["add", "."], ["-c", "user.name=test", "-c", "user.email=test", "commit", "-m", "all"]):
            run("git", "-C", source, *words)
        (self.app / "subprojects").mkdir()
        (self.app / "subprojects/apus.wrap").write_text(
            f"[wrap-git]\nurl = file://{source}\nrevision = HEAD\n[provide]\ndependency_names = apus\n")
        run("meson", "setup", self.out, self.app, "--force-fallback-for=apus", "--buildtype=plain",
            "-Dapus:dpdk=disabled")
        for target in json.loads(run("meson", "introspect", self.out, "--targets")):
            self.assertNotRegex(target["defined_in"], "/subprojects/apus/(tests|bench|examples)/")
        self.assertEqual(json.loads(run("meson", "introspect", self.out, "--tests")), [])
        run("ninja", "-C", self.out)
        self.check_program(is_static=False)
        run("meson", "configure", self.out, "-Dapus:default_library=static")
        self.check_build(True, "ninja", "-C", self.out)

    def test_default_build_is_optimised(self):
        """scripts/package builds and runs this configuration. Here only its commands are checked."""
        run("meson", "setup", self.out, ROOT, env={**os.environ, "CC": "gcc", "CXX": "g++"})
        *compilations, link = run("ninja", "-C", self.out, "-t", "commands", "include/libapus.so." + json.loads(
            run("meson", "introspect", self.out, "--projectinfo"))["version"]).splitlines()
        compilations = [command for command in compilations if " -c " in command]
        self.assertGreater(len(compilations), 100)
        for command in compilations:
            self.assertRegex(command, " -O3 .* -flto ")
        self.assertGreater(link.rindex("-flto"), link.rindex("-fno-lto"))


if __name__ == "__main__":
    isolation.enter_or_skip()
    BUILD = Path(sys.argv.pop(1)).resolve()
    os.environ.pop("LD_LIBRARY_PATH", None)
    unittest.main()
