#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every shipped library loads and unloads at run time. Usage: test_loading.py LIBAPUS [LIBRARY...]"""
import _ctypes
import ctypes
import os
import subprocess
import sys
import unittest
from unittest import mock

LIBRARIES = [os.path.abspath(path) for path in sys.argv[1:]]
os.environ["APUS_INTERFACES"] = "lo"


def create(library):
    participant, why = ctypes.c_void_p(), ctypes.create_string_buffer(640)
    code = library.apus_participant_create(None, ctypes.byref(participant), why, ctypes.c_size_t(len(why)))
    return code, participant, why.value.decode()


class Loading(unittest.TestCase):
    def test_no_library_needs_static_thread_local_storage(self):
        for path in LIBRARIES:
            self.assertNotIn("STATIC_TLS", subprocess.check_output(["readelf", "-d", path], text=True), path)

    def test_a_process_forks_after_unloading(self):
        for path in LIBRARIES * 3:
            _ctypes.dlclose(ctypes.CDLL(path, os.RTLD_NOW)._handle)
            child = os.fork()
            if child == 0:
                os._exit(0)
            self.assertEqual(os.waitpid(child, 0)[1], 0, path)

    def test_a_participant_outlives_the_handle_of_its_library(self):
        for _ in range(3):
            library = ctypes.CDLL(LIBRARIES[0])
            code, participant, why = create(library)
            self.assertEqual(code, 0, why)
            _ctypes.dlclose(library._handle)
            library = ctypes.CDLL(LIBRARIES[0])
            self.assertEqual(library.apus_participant_destroy(participant), 0)
            _ctypes.dlclose(library._handle)

    def test_ros_security_without_an_enclave_runs_only_if_permissive(self):
        library = ctypes.CDLL(LIBRARIES[0])
        for enable, strategy, expected in (("true", "Enforce", -18), ("true", "Permissive", 0), ("true", "", -18),
                                           ("true", "enforce", -18), ("True", "Permissive", -18), ("1", "", -18),
                                           ("true\r", "", -18), ("false", "Enforce", 0), ("False", "", 0)):
            with mock.patch.dict(os.environ, ROS_SECURITY_ENABLE=enable, ROS_SECURITY_STRATEGY=strategy):
                code, participant, why = create(library)
            self.assertEqual((code, "DDS Security" in why), (expected, expected != 0))
            library.apus_participant_destroy(participant)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_privileged_program_refuses_the_settings_that_it_cannot_trust(self):
        """The kernel marks a program whose real and effective groups differ as it does one with file capabilities."""
        program = f"""import ctypes
why, library = ctypes.create_string_buffer(640), ctypes.CDLL({LIBRARIES[0]!r})
library.apus_config_create.restype = ctypes.c_void_p
print(library.apus_config_load_environment(ctypes.c_void_p(library.apus_config_create()), why, ctypes.c_size_t(640)))
print(why.value.decode())"""
        for variables, expected in (({}, "0\n"), ({"APUS_CONFIG": "/dev/null"}, "-18\nAPUS_CONFIG is set"),
                                    ({"APUS_DOMAIN": "7"}, "-18\nAPUS_DOMAIN is set"), ({"APUS_OTHER": "7"}, "0\n")):
            said = subprocess.check_output([sys.executable, "-c", program], env=variables, text=True,
                                           preexec_fn=lambda: os.setregid(65534, 0))
            self.assertTrue(said.startswith(expected), said)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
