# SPDX-License-Identifier: Apache-2.0
"""Secures the programs of the interop tests and the benchmarks, whichever vendor's library they use."""

import re
import subprocess
from pathlib import Path

LAYERS = ("rtps", "discovery", "liveliness", "metadata", "data")
SROS2 = ("SIGN", "ENCRYPT", "ENCRYPT", "ENCRYPT", "ENCRYPT")
MESSAGES = ("ENCRYPT", "NONE", "NONE", "NONE", "NONE")


def governance(kinds: tuple[str, ...]) -> dict[str, str]:
    """The elements that give each of LAYERS its protection kind."""
    values = {layer + "_protection_kind": kind for layer, kind in zip(LAYERS, kinds)}
    if values["discovery_protection_kind"] == "NONE":
        values.update(enable_discovery_protection="false", enable_liveliness_protection="false")
    return values


def set_elements(path: Path, values: dict[str, str]) -> None:
    text = path.read_text()
    for tag, value in values.items():
        text = re.sub(f"<{tag}>[^<]*", f"<{tag}>{value}", text)
    path.write_text(text)


def environment(keystore: Path, name: str) -> dict[str, str]:
    folder = keystore / "enclaves" / name

    def plugin(tag: str, library: str, function: str, **files: str) -> str:
        return (f'<{tag}><Library path="dds_security_{library}" initFunction="init_{function}" '
                f'finalizeFunction="finalize_{function}"/>' +
                "".join(f"<{key}>file:{folder}/{file}</{key}>" for key, file in files.items()) + f"</{tag}>")

    cyclone = (plugin("Authentication", "auth", "authentication", IdentityCA="identity_ca.cert.pem",
                      IdentityCertificate="cert.pem", PrivateKey="key.pem") +
               plugin("AccessControl", "ac", "access_control", PermissionsCA="permissions_ca.cert.pem",
                      Governance="governance.p7s", Permissions="permissions.p7s") +
               plugin("Cryptographic", "crypto", "crypto"))
    return {"ROS_SECURITY_ENABLE": "true", "ROS_SECURITY_STRATEGY": "Enforce", "ROS_SECURITY_KEYSTORE": str(keystore),
            "ROS_SECURITY_ENCLAVE_OVERRIDE": "/" + name, "PEER_ENCLAVE": str(folder),
            "PEER_CYCLONE_XML": f"<Security>{cyclone}</Security>"}


def create(build: Path, keystore: Path, kinds: tuple[str, ...], *more: str) -> dict[str, str]:
    """Creates a keystore with this governance, and returns the environment of its enclave "bench"."""
    apus = build / "tools" / "apus"
    subprocess.run([apus, "keys", "create", keystore, "bench", *more], check=True)
    set_elements(keystore / "enclaves" / "governance.xml", governance(kinds))
    subprocess.run([apus, "keys", "sign", keystore], check=True)
    return environment(keystore, "bench")
