"""A real bucket (versitygw or moto) and one node of this checkout in front of it, both on loopback."""
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
KEY, SECRET = "tester", "secret-of-the-test-bucket"
CREDENTIALS = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET,
               "AWS_REGION": "us-east-1", "AWS_DEFAULT_REGION": "us-east-1"}
INSTALL = {"versitygw": "go install github.com/versity/versitygw/cmd/versitygw@v1.8.0",
           "moto_server": "pip install 'moto[server]'"}


def cases_in(pattern):
    """The names in the lists beside this file, without comments."""
    return [line for file in sorted(HERE.glob(pattern)) for line in file.read_text().splitlines() if line.startswith("test_")]


def status(method, url, document=None):
    """The status of the answer; 0 when nobody answers."""
    body = document and json.dumps(document).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"}, method=method)
    try:
        with urllib.request.urlopen(request, timeout=30) as response:
            return response.status
    except urllib.error.HTTPError as refusal:
        return refusal.code
    except OSError:
        return 0


def wait_for(what, condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {seconds} s for {what}")
        time.sleep(0.05)


class Stage:
    """The URLs of the bucket, of the node's S3 port and of its admin port."""

    def __init__(self, bucket, node, admin):
        self.bucket, self.node, self.admin = bucket, node, admin

    def volume(self, name, **settings):
        settings |= {"origin.url": f"s3://{name}", "origin.endpoint": self.bucket, "origin.pathStyle": True}
        answer = status("PUT", f"{self.admin}/api/v1/volumes/{name}", {"settings": settings})
        assert answer // 100 == 2, f"the node answered {answer} to the declaration of {name} with {settings}"
        wait_for(f"volume {name}", lambda: status("HEAD", f"{self.node}/{name}") == 200)

    def unmount(self, name, wait):
        status("DELETE", f"{self.admin}/api/v1/volumes/{name}")
        if wait:
            wait_for(f"the end of volume {name}", lambda: status("HEAD", f"{self.node}/{name}") == 404)


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


@contextlib.contextmanager
def server(command, log, is_ready):
    with open(log, "w") as out, subprocess.Popen(command, env=os.environ | CREDENTIALS, stdout=out, stderr=out) as process:
        try:
            wait_for(command[0], lambda: process.poll() is not None or is_ready(), 600)
            if process.poll() is not None:
                sys.exit(f"{command[0]} exited with status {process.returncode}:\n{log.read_text()}")
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def started(logs, program="versitygw"):
    """Yields the stage and a temporary folder. The servers' logs stay in the folder `logs`."""
    if not shutil.which(program):
        sys.exit(f"{program} is not on the PATH: {INSTALL[program]}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    logs.mkdir(parents=True, exist_ok=True)
    bucket, s3, admin, blocks, control, cluster = free_ports(6)
    stage = Stage(*(f"http://127.0.0.1:{port}" for port in (bucket, s3, admin)))
    with tempfile.TemporaryDirectory(prefix="blockring-clients-") as folder:
        for name in ("buckets", "versions"):
            Path(folder, name).mkdir()
        gateway = ["versitygw", "--access", KEY, "--secret", SECRET, "--port", f"127.0.0.1:{bucket}",
                   "posix", "--versioning-dir", f"{folder}/versions", f"{folder}/buckets"]
        if program == "moto_server":
            gateway = [program, "--port", str(bucket)]
        node = [ROOT / "cachectl", "serve", f"--ports.s3={s3}", f"--ports.admin={admin}", f"--ports.blocks={blocks}",
                f"--ports.control={control}", f"--cluster.port={cluster}", f"--cluster.name=clients{s3}",
                f"--node.stateDir={folder}/state", f"--store.disks.0.path={folder}/disk",
                "--store.disks.0.budget=1GiB", "--store.disks.0.freeSpaceFloor=64MiB",
                "--security.hostNames=*.s3.example.com", f"--security.declaredOrigins=s3://,{stage.bucket}"]
        with server(gateway, logs / "bucket.log", lambda: status("GET", stage.bucket)), \
                server(node, logs / "node.log", lambda: status("GET", stage.admin + "/readyz") == 200):
            yield stage, Path(folder)
