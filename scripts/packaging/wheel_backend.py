# SPDX-License-Identifier: Apache-2.0
"""Builds the wheel for pip (PEP 517).

meson-python would put all of an installation into the wheel, and the version of Debian 12 cannot tag a wheel for the
stable ABI. The setting `build-dir` names a Meson build directory to use in place of a new one.
"""
import base64
import hashlib
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
VERSION = re.findall(r"^  version: '(.*)'", (ROOT / "meson.build").read_text(encoding="utf-8"), re.M)[0]
TAG = f"cp311-abi3-linux_{platform.machine()}"
INFO = f"apus-{VERSION}.dist-info"
BINARIES = {"_native.abi3.so": "python/libwheel_native.so",
            "libapus-security.so": "control/security/libapus-security.so",
            "bin/apus": "python/wheel_apus",
            "bin/libapus-security.so": "control/security/libapus-security.so",
            "libcycloneddsidlapus.so": "tools/idlc/libcycloneddsidlapus.so"}
GLIBC = re.compile(r"lib(c|m|dl|rt|pthread|resolv|util)\.so|.*ld-linux")
Settings = dict[str, str] | None


def get_requires_for_build_wheel(config_settings: Settings = None) -> list[str]:
    return [tool for tool in ("meson", "ninja") if not shutil.which(tool)]


def metadata() -> bytes:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    lines = ["Metadata-Version: 2.1", "Name: apus", f"Version: {VERSION}", f"Summary: {project['description']}",
             f"License: {project['license']['text']}", f"Requires-Python: {project['requires-python']}",
             *(f"Requires-Dist: {name}" for name in project["dependencies"])]
    return "\n".join(lines).encode() + b"\n"


def libraries_of(program: Path) -> dict[str, Path]:
    """The shared libraries that a host with the same C library may lack."""
    listed = subprocess.check_output(["ldd", program], text=True)
    return {name: Path(path) for name, path in re.findall(r"(\S+) => (.+) \(0x", listed) if not GLIBC.match(name)}


def answer_of(*command: str) -> str:
    """The output of a package manager; empty if the host has another one."""
    return subprocess.run(command, capture_output=True, text=True).stdout if shutil.which(command[0]) else ""


def licences_of(library: Path) -> dict[str, bytes]:
    """The licence texts of the library's package, and a file SOURCE that names its source package."""
    path = str(library.resolve())
    # dpkg may know a file in /usr/lib by its name in /lib.
    if owner := re.search(r"^([^\s:]+)(\S*): ", answer_of("dpkg-query", "-S", path, path.removeprefix("/usr")), re.M):
        source = answer_of("dpkg-query", "-W", "-f", "${source:Package} ${source:Version}", owner[1] + owner[2])
        texts = list(Path("/usr/share/doc", owner[1]).glob("copyright"))
        cited = b"".join(text.read_bytes() for text in texts)
        texts += [text for text in sorted(Path("/usr/share/common-licenses").glob("*")) if bytes(text) in cited]
    else:
        source = answer_of("rpm", "-qf", "--queryformat", "%{SOURCERPM}", path)
        texts = [text for text in map(Path, answer_of("rpm", "-qfL", path).splitlines()) if text.is_file()]
    if not texts:
        print(f"warning: found no licence text for {path}; add it before you pass the wheel on", file=sys.stderr)
        return {"MISSING": f"The build found no licence text for {path}.\n".encode()}
    origin = f"The source package {source} of {platform.freedesktop_os_release()['PRETTY_NAME']}\n"
    return {"SOURCE": origin.encode()} | {text.name: text.read_bytes() for text in texts}


def compile_binaries(build: Path) -> dict[str, bytes]:
    # pip hides the installed Python packages through these variables, and Debian's Meson is one of them.
    clean = ["env", "-u", "PYTHONPATH", "-u", "PYTHONNOUSERSITE"] * ("pip-build-env" not in str(shutil.which("meson")))
    setup = ["meson", "setup", str(build), str(ROOT), "-Dpython=enabled", f"-Dpython_program={sys.executable}",
             "-Db_lto=true", "-Dtests=false", "-Dbench=disabled", "-Dpeers=disabled", "-Ddpdk=disabled",
             "-Dpython_dir=python"]
    if not (build / "build.ninja").exists() and subprocess.run([*clean, *setup]).returncode:
        sys.exit("Apus lacks a package to build with; on Debian, run: sudo scripts/setup --build-only")
    subprocess.run([*clean, "ninja", "-C", build, "wheel-parts"], check=True)
    paths = {name: build / path for name, path in BINARIES.items() if (build / path).exists()}
    files = {f"apus/{name}": path.read_bytes() for name, path in paths.items()}
    for name, path in libraries_of(paths["bin/apus"]).items():
        files[f"apus/bin/{name}"] = path.read_bytes()
        if not name.startswith("libapus"):
            files |= {f"{INFO}/licenses/{name}/{title}": text for title, text in licences_of(path).items()}
    return files


def build_wheel(wheel_directory: str, config_settings: Settings = None, metadata_directory: str | None = None) -> str:
    with tempfile.TemporaryDirectory() as scratch:
        files = compile_binaries(Path((config_settings or {}).get("build-dir", scratch)))
    files |= {f"apus/{path.name}": path.read_bytes() for path in sorted((ROOT / "python/apus").iterdir())
              if path.suffix in (".py", ".pyi", ".typed")}
    name = f"apus-{VERSION}-{TAG}.whl"
    files |= {f"{INFO}/METADATA": metadata(), f"{INFO}/LICENSE": (ROOT / "LICENSE").read_bytes(),
              "_apus_command.py": Path(__file__).with_name("apus_command.py").read_bytes(),
              f"{INFO}/entry_points.txt": b"[console_scripts]\napus = _apus_command:main\n",
              f"{INFO}/WHEEL": f"Wheel-Version: 1.0\nGenerator: apus\nRoot-Is-Purelib: false\nTag: {TAG}\n".encode()}
    record = [f"{path},sha256={base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode()[:-1]},{len(data)}\n"
              for path, data in files.items()]
    files[f"{INFO}/RECORD"] = "".join([*record, f"{INFO}/RECORD,,\n"]).encode()
    with zipfile.ZipFile(Path(wheel_directory, name), "w") as wheel:
        for path, data in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = (0o100755 if data.startswith(b"\x7fELF") else 0o100644) << 16
            wheel.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return name


def build_sdist(sdist_directory: str, config_settings: Settings = None) -> str:
    name = f"apus-{VERSION}"
    subprocess.run(["git", "-C", ROOT, "archive", f"--prefix={name}/",
                    f"--add-virtual-file={name}/PKG-INFO:{metadata().decode()}",
                    "-o", Path(sdist_directory, f"{name}.tar.gz").resolve(), "HEAD"], check=True)
    return f"{name}.tar.gz"
