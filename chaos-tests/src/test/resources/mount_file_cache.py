"""Follows one file through the file cache, with the real kernel. MountIT runs it and bounds its time.

Arguments: the mounted file, its SHA-256, --file-cache-dir (a small tmpfs), the supervisor's process id.
"""
import glob, hashlib, mmap, os, shutil, signal, subprocess, sys, time

path, expected, local, supervisor = sys.argv[1:]
size = os.path.getsize(path)


def check(content):
    assert hashlib.sha256(content).hexdigest() == expected


def percent():
    return int(os.getxattr(path, "user.blockring.local"))


def daemon():
    for status in glob.glob("/proc/[0-9]*/status"):
        try:
            with open(status, errors="replace") as lines:
                if f"PPid:\t{supervisor}\n" in lines:
                    return int(status.split("/")[2])
        except OSError:
            pass


def await_no_handles():
    """The kernel reports a close later than close() returns."""
    with open(f"/proc/{daemon()}/cmdline") as line:
        state = line.read().replace("=", "\0").split("--state\0")[1].split("\0")[0]
    while os.listdir(state + "/handles"):
        time.sleep(0.02)


assert percent() == 0
with open(path, "rb") as early:
    early.read(size * 3 // 4)
    while percent() < 100:
        time.sleep(0.05)
    with open(path, "rb") as beside:
        check(beside.read())
    os.posix_fadvise(early.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
await_no_handles()

with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as mapped:
    stopped = daemon()
    os.kill(stopped, signal.SIGSTOP)
    check(os.pread(file.fileno(), size, 0))
    check(mapped)
    print("read without the daemon")
    # The next daemon cannot use the directory, but must give this inode its backing file.
    lock = local + "/copies/lock"
    os.remove(lock)
    os.mkdir(lock)
    os.kill(stopped, signal.SIGKILL)
    with open(path, "rb") as beside:
        check(beside.read())
    print("opened by a daemon without the disk")
    os.rmdir(lock)
    os.kill(daemon(), signal.SIGKILL)
    with open(path, "rb") as beside:
        check(beside.read())
    print("opened by the next daemon")
await_no_handles()

# The copy has just begun when another program fills the disk.
(data,) = glob.glob(local + "/copies/*.data")
free = shutil.disk_usage(local).free
os.remove(data)
# The room comes back only when the daemon and the kernel have closed the file. It must not come after the disk is filled.
while shutil.disk_usage(local).free < free + size:
    time.sleep(0.02)
with open(data.replace(".data", ".part"), "wb") as part:
    part.truncate(size)
os.truncate(data.replace(".data", ".sums"), 0)
with open(path, "rb") as file:
    subprocess.run(["cp", "/dev/zero", local + "/other"], stderr=subprocess.DEVNULL)
    check(file.read())
    # Below the disk's floor, the unfinished file gets no block. It stays only while it is open.
    assert os.path.exists(part.name)
    assert percent() == 0
while os.path.exists(part.name):
    time.sleep(0.02)
os.remove(local + "/other")
print("read with a full disk")
