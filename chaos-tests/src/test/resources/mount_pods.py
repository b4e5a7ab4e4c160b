"""Replaces a mount's pod as the chart does, while a job reads one open file and writes another.

    mount_pods.py FOLDER EXPECTED MOUNT_COMMAND…

This process is the server and the job. It must have mount and PID namespaces of its own.
Each pod has its own mount namespace and /dev, and the server's PID namespace, as with hostPID.
"""
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PIECE = 64 << 10
# A container's /dev is private. Only the server's folder propagates mounts.
CONTAINER = """
mount --make-private /dev && mount -t tmpfs dev /dev
mknod -m 666 /dev/fuse c 10 229; mknod -m 666 /dev/null c 1 3; mknod /dev/random c 1 8; mknod /dev/urandom c 1 9
exec "$@"
"""
folder, expected, command = Path(sys.argv[1]), Path(sys.argv[2]).read_bytes(), sys.argv[3:]
files, handover = folder / "files", folder / "handover"


def start_pod(*more):
    options = [files, "--foreground", f"--handover-dir={handover}", "--writable", f"--staging-dir={folder}/staging"]
    return subprocess.Popen(["unshare", "--mount", "--propagation=unchanged", "sh", "-ec", CONTAINER, "pod", *command, *options, *more])


def ready(pod):
    while not (list(handover.glob(f"*/holder.{pod.pid}")) and os.path.ismount(files)):
        assert pod.poll() is None, f"the pod has ended with {pod.returncode}"
        time.sleep(0.1)
    os.statvfs(files)
    return pod


def read_until_done(source):
    """Every read reaches the daemon. Returns their number and the longest one."""
    reads, longest = 0, 0
    while not is_done:
        offset, start = reads * 17 * PIECE % len(expected), time.monotonic()
        os.posix_fadvise(source, 0, 0, os.POSIX_FADV_DONTNEED)
        assert os.pread(source, PIECE, offset) == expected[offset : offset + PIECE], f"wrong bytes at {offset}"
        reads, longest = reads + 1, max(longest, time.monotonic() - start)
        time.sleep(0.01)
    return reads, longest


subprocess.run(["mount", "--bind", "--make-shared", folder, folder], check=True)
files.mkdir()
pod = ready(start_pod())
is_done = False
with open(files / "read-by-a-job", "rb") as source, open(files / "written-by-a-job", "wb", 0) as copy, ThreadPoolExecutor() as pool:
    reader = pool.submit(read_until_done, source.fileno())
    try:
        copy.write(source.read(10 << 20))
        assert start_pod("--allow-other").wait() != 0, "a pod with another fixed option must be refused"
        # A rollback ends the new pod, and the old one serves on.
        unwanted = ready(start_pod())
        unwanted.terminate()
        assert unwanted.wait() == 0
        for _ in range(2):
            old, pod = pod, ready(start_pod())
            old.terminate()
            assert old.wait() == 0
            copy.write(source.read(10 << 20))
        copy.write(source.read())
    finally:
        is_done = True
    print("%d right reads, of which the longest took %.1f s" % reader.result())
pod.terminate()
assert pod.wait() == 0
assert str(files) not in Path("/proc/self/mounts").read_text(), "the last pod must unmount"
assert not list(handover.iterdir()), "the last pod must remove the state"
