"""Runs against one real node with TLS and keys."""

import contextlib
import io
import json
import os
import pickle
import random
import re
import secrets
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from blockring import BlockringError, Cluster, Denied, NotFound, NotWarm, Residency, Unavailable
from blockring._residency import Progress

PACKAGE = Path(__file__).resolve().parent.parent
CACHECTL = os.getenv("CACHECTL") or str(PACKAGE.parent / "cachectl")
TOKENS = {name: secrets.token_hex(20) for name in ("operator", "monitor", "reader", "limited")}
MIB = 1 << 20
HOME = Path(tempfile.mkdtemp(prefix="blockring-"))
CA = str(HOME / "ca.pem")


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


S3, BLOCKS, CONTROL, ADMIN, MEMBERS, DEAD = free_ports(6)
NODE = f"https://127.0.0.1:{ADMIN}"


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, HOME)
    (HOME / "data").mkdir()
    for command in (["init"], ["issue", "--role", "member", "node"]):
        subprocess.run([CACHECTL, "ca", *command, "--dir", HOME], check=True, stdout=subprocess.DEVNULL)
    keys = {
        "operator": {"role": "operator", "token": TOKENS["operator"]},
        "monitor": {"role": "monitor", "token": TOKENS["monitor"]},
        "reader": {"token": TOKENS["reader"]},
        "limited": {"role": "reader", "token": TOKENS["limited"], "paths": ["/data/own"]},
    }
    (HOME / "keys.yaml").touch(0o600)
    (HOME / "keys.yaml").write_text(json.dumps({"keys": keys}))
    settings = f"""node.stateDir={HOME}/state volumes.data.origin.url=file://{HOME}/data
        store.disks.0.path={HOME}/blocks store.disks.0.budget=1GiB security.keysFile={HOME}/keys.yaml
        security.tls.certificate={HOME}/node.pem security.tls.key={HOME}/node-key.pem
        ports.s3={S3} ports.blocks={BLOCKS} ports.control={CONTROL} ports.admin={ADMIN} cluster.port={MEMBERS}"""
    with open(HOME / "log", "w") as log:
        node = subprocess.Popen([CACHECTL, "serve", *(f"--{one}" for one in settings.split())], stdout=log, stderr=log)
    unittest.addModuleCleanup(node.wait)
    unittest.addModuleCleanup(node.kill)
    deadline = time.monotonic() + 600  # The launcher may build the node first.
    while node.poll() is None and time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            return get("/readyz")
        time.sleep(0.2)
    raise AssertionError("the node did not start:\n" + (HOME / "log").read_text())


def get(target):
    request = urllib.request.Request(NODE + target, headers={"Authorization": "Bearer " + TOKENS["operator"]})
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=CA))
    with urllib.request.build_opener(urllib.request.ProxyHandler({}), tls).open(request, timeout=30) as answer:
        return json.load(answer)


def cluster(key="operator", address=NODE):
    return Cluster(address, token=TOKENS.get(key, key), ca_file=CA)


def folder(name, files=("a.bin", "b.bin")):
    (HOME / "data" / name).mkdir()
    for file in files:
        (HOME / "data" / name / file).write_bytes(os.urandom(MIB))
    return f"/data/{name}"


class Terminal(io.StringIO):
    def isatty(self):
        return True


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.stderr = io.StringIO()
        patch = mock.patch("sys.stderr", self.stderr)
        patch.start()
        self.addCleanup(patch.stop)

    def test_residency_follows_warm_ups_of_a_file_and_its_folder(self):
        path = folder("ü +&%20", ("a.bin", "b.bin"))
        self.assertEqual(Residency(False, 0, 2 * MIB, 0, 2), cluster("monitor").residency(path))
        self.assertEqual(Residency(True, MIB, MIB, 1, 1), cluster().warm(path, include="a.*"))
        self.assertEqual(50, cluster("monitor").residency(path).percent)
        self.assertTrue(cluster("monitor").residency(path + "/a.bin").is_warm)
        self.assertFalse(cluster("monitor").residency(path + "/b.bin").is_warm)

    def test_progress_is_plain_lines_or_a_bar_or_nothing(self):
        cluster().warm(folder("quiet"), progress=False)
        self.assertEqual("", self.stderr.getvalue())
        cluster().warm(folder("plain"))
        self.assertRegex(self.stderr.getvalue(), r"\A[^\r\x1b]*complete 100 %, 2.0 MiB of 2.0 MiB, .*B/s\n\Z")
        with contextlib.redirect_stderr(Terminal()) as terminal:
            cluster().warm(folder("bar"))
        self.assertRegex(terminal.getvalue(), r"\r\[#{10}\] complete 100 %.*\n\Z")

    def test_progress_shows_the_rate_and_the_time_left(self):
        data = {"total": 400 * MIB, "resident": 160 * MIB, "fetched": 120 * MIB}
        run = {"state": "fetching", "bytes": data, "objects": data, "elapsedMillis": 4000, "etaMillis": 8000}
        Progress(True).show("fetching", run)
        self.assertEqual("fetching 40 %, 160.0 MiB of 400.0 MiB, 30.0 MiB/s, 0:00:08 left\n", self.stderr.getvalue())

    def test_a_warm_up_outlasts_a_node_that_has_not_heard_of_it(self):
        data = {"total": 1, "resident": 1, "fetched": 0}
        run = {"set": {"name": "w-1"}, "bytes": data, "objects": data, "etaMillis": 0}
        answers = [run | {"state": "waiting"}, NotFound("w-1"), run | {"state": "complete"}]
        with mock.patch("blockring._admin.Admin.ask", side_effect=answers):
            self.assertTrue(cluster().warm("/data/any").is_warm)

    def test_a_path_is_not_known_to_be_warm_while_an_owner_is_away(self):
        data = {"total": 1, "resident": 1}
        run = {"state": "complete", "bytes": data, "objects": data, "excusedNodes": ["gpu-03"]}
        with mock.patch("blockring._admin.Admin.ask", return_value=run):
            self.assertFalse(cluster().residency("/data/any").is_warm)

    def test_each_call_warns_when_it_goes_by_the_last_known_names(self):
        data = {"total": 1, "resident": 1, "fetched": 0}
        run = {"set": {"name": "w-1"}, "state": "complete", "bytes": data, "objects": data, "etaMillis": 0}
        for call in (cluster().warm, cluster().residency, cluster().wait):
            with mock.patch("blockring._admin.Admin.ask", return_value=run), self.assertNoLogs("blockring"):
                call("/data/any")
            stale = run | {"hasStaleNames": True}
            with mock.patch("blockring._admin.Admin.ask", return_value=stale), self.assertLogs("blockring") as log:
                call("/data/any")
            self.assertIn("a new upload to /data/any is not counted", log.output[0])

    def test_each_call_warns_of_links_and_takes_none_for_a_model(self):
        path = folder("linked")
        Path(f"{HOME}{path}/weights.rclonelink").write_text("../blobs/weights")
        for call in (cluster().warm, cluster().residency, cluster().wait):
            with self.subTest(call=call.__name__):
                with self.assertLogs("blockring") as log:
                    call(path)
                self.assertIn(f"symbolic links in {path} were not followed", log.output[0])
                self.assertRaisesRegex(NotFound, "no bytes are at", call, path, include="*.rclonelink")

    def test_a_wait_that_gives_up_in_an_outage_names_the_bucket(self):
        data = {"total": 2, "resident": 1, "fetched": 0}
        run = {"state": "fits", "bytes": data, "objects": data, "etaMillis": 0, "hasStaleNames": True}
        with mock.patch("blockring._admin.Admin.ask", return_value=run):
            self.assertRaisesRegex(NotWarm, "50 %.*the bucket did not answer", cluster().wait, "/data/any", timeout=0.1)

    def test_each_call_takes_a_path_object(self):
        path = Path(folder("object"))
        for call in (cluster().warm, cluster().residency, cluster().wait):
            self.assertTrue(call(path).is_warm)
            self.assertRaisesRegex(NotFound, "/data/object/missing", call, path / "missing")

    def test_many_warm_ups_leave_a_bounded_number_of_records(self):
        path = folder("many", map(str, range(24)))
        with ThreadPoolExecutor(3) as ranks:
            self.assertTrue(all(ranks.map(lambda n: cluster().warm(f"{path}/{n}").is_warm, range(24))))
        names = [one["set"]["name"] for one in get("/api/v1/warmups")["warmups"]]
        self.assertEqual(20, sum(name.startswith("w-") for name in names))  # Jobs have their own records.

    def test_a_second_warm_up_fetches_a_new_file(self):
        path = folder("again")
        cluster().warm(path)
        (HOME / "data/again/c.bin").write_bytes(os.urandom(MIB))
        self.assertEqual(3, cluster().warm(path).resident_files)

    def test_wait_ends_when_another_has_warmed_up(self):
        path = folder("awaited")
        with ThreadPoolExecutor(1) as rank:
            waiting = rank.submit(cluster("monitor").wait, path, timeout=120)
            while "waiting 0 %" not in self.stderr.getvalue() and not waiting.done():
                time.sleep(0.05)
            self.assertFalse(waiting.done())
            cluster().warm(path)
            self.assertTrue(waiting.result().is_warm)

    def test_wait_gives_up_at_its_timeout_and_leaves_the_jobs_random_numbers_alone(self):
        state = random.getstate()
        with self.assertRaisesRegex(NotWarm, r"not warm after 8 s \(0 %, 0 B of 2.0 MiB"):
            cluster().wait(folder("cold"), timeout=8)
        self.assertEqual(state, random.getstate())

    def test_a_missing_path_is_not_found(self):
        for call in (cluster().warm, cluster().residency, cluster().wait):
            for path in ("/data/missing", "/missing/a"):
                with self.subTest(call=call.__name__, path=path), self.assertRaisesRegex(NotFound, "missing"):
                    call(path, timeout=60)

    def test_a_warm_up_with_one_missing_path_is_not_warm(self):
        with self.assertRaisesRegex(NotWarm, "incomplete.*/data/typo"):
            cluster().warm(folder("half"), "/data/typo")

    def test_a_key_may_do_only_what_its_role_and_paths_allow(self):
        path = folder("own")
        self.assertRaises(Denied, cluster("monitor").warm, path)
        self.assertRaises(Denied, cluster("limited").warm, "/data")
        self.assertTrue(cluster("limited").warm(path).is_warm)
        self.assertEqual(2, cluster("limited").residency(path).total_files)
        self.assertRaises(Denied, cluster("limited").residency, folder("foreign"))

    def test_more_ranks_than_records_each_see_the_end_of_their_own_warm_up(self):
        files = [f"{rank}.bin" for rank in range(24)]
        path = folder("ranks", files)
        with ThreadPoolExecutor(len(files)) as ranks:
            ends = ranks.map(lambda file: cluster("reader").warm(f"{path}/{file}", progress=False), files)
            self.assertTrue(all(end.is_warm for end in ends))

    def test_the_gate_says_how_a_warm_up_has_ended_whose_record_was_reused(self):
        warm, cold = folder("reused"), folder("reused-cold")
        cluster().warm(warm)
        data = {"total": 2, "resident": 0, "fetched": 0}
        run = {"set": {"name": "w-gone"}, "state": "waiting", "bytes": data, "objects": data, "etaMillis": 0}
        with mock.patch.object(Cluster, "_start", return_value=run), mock.patch("blockring._cluster.GOSSIP_SECONDS", 0):
            found = cluster().warm(f"{warm}/a.bin", f"{warm}/b.bin")
            self.assertEqual(Residency(True, 2 * MIB, 2 * MIB, 2, 2), found)
            self.assertRaisesRegex(NotWarm, "removed or replaced", cluster().warm, warm, cold)
            self.assertEqual(found, cluster().warm(warm, f"{warm}/a.bin"))
        with mock.patch.object(Cluster, "_start", return_value=run):
            self.assertEqual(found, cluster().warm(warm, timeout=14))

    def test_a_check_that_fails_can_be_tried_again(self):
        with mock.patch("blockring._admin.Admin.ask", return_value={"state": "incomplete"}):
            self.assertRaisesRegex(Unavailable, "could not be checked", cluster().residency, "/data/any")

    def test_a_cluster_can_be_sent_to_a_worker_process(self):
        self.assertEqual(2, pickle.loads(pickle.dumps(cluster())).residency(folder("pickled")).total_files)

    def test_a_server_knows_its_cluster_and_its_mounts(self):
        folder("my model")
        (HOME / "jobs").mkdir()
        defaults = f"CACHECTL_ADDRESS={NODE}\nCACHECTL_TOKEN={TOKENS['monitor']}\nCACHECTL_CA_FILE={CA}\n"
        (HOME / "jobs/cachectl.env").write_text(defaults)
        (HOME / "mounts").write_text(r"9 1 0:7 / /mnt/a\040b rw - fuse.blockring blockring:/data ro")
        with (
            mock.patch.dict(os.environ, {"CACHECTL_ETC": str(HOME)}, clear=True),
            mock.patch("blockring._host.MOUNT_TABLE", HOME / "mounts"),
        ):
            for name in ("/mnt/a b/my model", "s3://data/my model", f"file://{HOME}/data/my model"):
                self.assertEqual(2, Cluster().residency(name).total_files)
            self.assertRaisesRegex(NotFound, "is in none of", Cluster().residency, "s3://other/x")
            self.assertRaises(Denied, Cluster(NODE, ca_file=CA).residency, "/data")

    def test_a_wrong_or_missing_token_is_denied_without_waiting(self):
        for token in ("wrong" * 8, ""):
            self.assertRaises(Denied, cluster(token).wait, "/data", timeout=60)

    def test_an_unknown_authority_is_refused(self):
        with self.assertRaisesRegex(BlockringError, "certificate is not trusted"):
            Cluster(NODE, token=TOKENS["operator"], ca_file="").residency("/data")

    def test_dead_and_silent_addresses_are_passed_over(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            addresses = f"127.0.0.1:{DEAD}, https://127.0.0.1:{silent.getsockname()[1]}, {NODE}"
            self.assertTrue(cluster(address=addresses).warm(folder("third")).is_warm)

    def test_a_dead_cluster_is_unavailable(self):
        dead = cluster(address=f"127.0.0.1:{DEAD}")
        for call in (dead.warm, dead.residency):
            self.assertRaisesRegex(Unavailable, str(DEAD), call, "/data")
        with self.assertLogs("blockring") as log:
            self.assertRaisesRegex(Unavailable, str(DEAD), dead.wait, "/data", timeout=4)
        self.assertEqual(1, len(log.output))

    def test_the_timeout_holds_while_a_lookup_hangs(self):
        released = threading.Event()
        self.addCleanup(released.set)
        with mock.patch("socket.getaddrinfo", lambda *_: released.wait(60) and []):
            self.assertRaisesRegex(Unavailable, "no answer within", cluster().residency, "/data", timeout=0.2)

    def test_a_token_travels_in_clear_to_loopback_only(self):
        def received(host):
            with socket.create_server((host, 0)) as server, ThreadPoolExecutor(1) as thread:
                call = thread.submit(cluster(address=f"{host}:{server.getsockname()[1]}").residency, "/data")
                server.settimeout(60)
                with server.accept()[0] as connection:
                    request = connection.recv(65536).decode()
                return request, str(call.exception())

        self.assertIn(TOKENS["operator"], received("127.0.0.1")[0])
        with socket.socket(type=socket.SOCK_DGRAM) as probe:
            if probe.connect_ex(("192.0.2.1", 9)):  # This sends nothing.
                self.skipTest("this host has no route, so its address besides loopback is unknown")
            request, error = received(probe.getsockname()[0])
        self.assertEqual("", request)
        self.assertIn("in clear", error)

    def test_wrong_settings_are_refused(self):
        for wrong in ({"address": "a:0"}, {"address": "ftp://a"}, {"token": "a\nb"}, {"ca_file": "/missing"}):
            self.assertRaises(BlockringError, Cluster, **wrong)

    def test_the_examples_of_the_page_run(self):
        folder("model", ("model.safetensors", "model.onnx"))
        folder("train")
        code = "".join(re.findall(r"```python\n(.*?)```", (PACKAGE / "README.md").read_text(), re.DOTALL))
        variables = {"CACHECTL_ADDRESS": NODE, "CACHECTL_TOKEN": TOKENS["operator"], "CACHECTL_CA_FILE": CA}
        with mock.patch.dict(os.environ, variables), contextlib.redirect_stdout(io.StringIO()) as out:
            exec(code.replace("/mnt/data", str(HOME / "data")), {})  # A mount would need root.
        self.assertEqual("0.0\n", out.getvalue())
        self.assertEqual(50, cluster().residency("/data/model").percent)
