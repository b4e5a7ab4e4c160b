"""Reads a mounted directory, and compares every byte with a plain copy of it.

    mount_readers.py kills COUNT MOUNTED COPY SUPERVISOR [upgrade]    8 readers, while the daemon is killed COUNT times [and replaced once]
    mount_readers.py loads COUNT MOUNTED COPY                         COUNT runs of 4 processes that map the largest file together

Exits with status 1 at an error, a wrong byte or a hang. Pauses are printed, not judged.
The readers are no Java threads, because a page fault that waits would stop their whole JVM.
"""
import ctypes
import mmap
import multiprocessing
import os
import random
import signal
import subprocess
import sys
import time
from pathlib import Path

HANG_SECONDS = 240
CHUNK = 256 << 10
RANKS = 4
CLONE_NEWNS, MS_BIND, MS_REC, MS_SLAVE, MNT_DETACH, PR_SET_PDEATHSIG = 0x20000, 0x1000, 0x4000, 0x80000, 2, 1


def list_files(top):
    """Takes the kinds of names from the listings. With `always`, a stat of each file would ask the bucket."""
    return sorted(str(Path(folder, name).relative_to(top)) for folder, _, names in os.walk(top) for name in names)


count, mounted, copy = int(sys.argv[2]), Path(sys.argv[3]), Path(sys.argv[4])
contents = {name: (copy / name).read_bytes() for name in list_files(copy)}
largest = max(contents, key=lambda name: len(contents[name]))
forked = multiprocessing.get_context("fork")
libc = ctypes.CDLL(None, use_errno=True)


def check(name, offset, got):
    assert got == contents[name][offset:offset + CHUNK], f"wrong bytes at {offset} of {name}"


def drop_pages(file):
    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def any_offset(name):
    return random.randrange(0, len(contents[name]), 4096)


def read_chunk(file, name):
    offset = any_offset(name)
    drop_pages(file)
    check(name, offset, os.pread(file.fileno(), CHUNK, offset))


# Each reader is a generator that yields after each step.
def keep_open():
    with open(mounted / largest, "rb") as file:
        while True:
            yield read_chunk(file, largest)


def keep_mapped():
    with open(mounted / largest, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as mapped:
        while True:
            mapped.madvise(mmap.MADV_DONTNEED)
            drop_pages(file)
            offset = any_offset(largest)
            yield check(largest, offset, mapped[offset:offset + CHUNK])


def open_anew(top=mounted):
    numbers = {}
    while True:
        name = random.choice(list(contents))
        with open(top / name, "rb") as file:
            number = os.fstat(file.fileno()).st_ino
            assert numbers.setdefault(name, number) == number, f"{name} has another inode number"
            read_chunk(file, name)
        yield


def keep_listing():
    directory = os.open(mounted, os.O_RDONLY)
    while True:
        assert sorted(os.listdir(directory)) == sorted(os.listdir(copy))
        assert list_files(mounted) == list(contents)
        yield


def read_as_pod():
    """Reads a bind mount, which hides the copy, in a mount namespace of its own."""
    assert libc.unshare(CLONE_NEWNS) == 0, os.strerror(ctypes.get_errno())
    assert libc.mount(None, b"/", None, MS_REC | MS_SLAVE, None) == 0, os.strerror(ctypes.get_errno())
    assert libc.mount(bytes(mounted), bytes(copy), None, MS_BIND, None) == 0, os.strerror(ctypes.get_errno())
    # The namespace must not keep other Blockring mounts of this host alive.
    for line in Path("/proc/self/mounts").read_bytes().splitlines():
        _, target, kind, *_ = line.split()
        if kind == b"fuse.blockring" and target != bytes(copy.resolve()):
            libc.umount2(target, MNT_DETACH)
    yield from open_anew(copy)


def start(work, number):
    def run():
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        work(number)

    process = forked.Process(target=run)
    process.start()
    return process


def wait_until(what, is_true, processes):
    deadline = time.monotonic() + HANG_SECONDS
    while True:
        is_done = is_true()
        statuses = [process.exitcode for process in processes]
        if any(statuses) or time.monotonic() > deadline:
            print(f"failed while waiting until {what}; the readers' statuses: {statuses}", flush=True)
            os._exit(1)
        if is_done:
            return
        time.sleep(0.005)


def kills():
    supervisor, upgrades = int(sys.argv[5]), sys.argv[6:].count("upgrade")
    kinds = [keep_open, keep_open, keep_mapped, keep_mapped, open_anew, open_anew, keep_listing, read_as_pod]
    steps, pauses = forked.RawArray("q", len(kinds)), forked.RawArray("d", len(kinds))

    def read(number):
        begun = time.monotonic()
        for _ in kinds[number]():
            pauses[number] = max(pauses[number], time.monotonic() - begun)
            steps[number] += 1
            # Readers that need no daemon would take both processors from its start.
            time.sleep(0.01)
            begun = time.monotonic()

    def wait_for_progress():
        before = list(steps)
        wait_until("all readers go on", lambda: all(now > then + 1 for now, then in zip(steps, before)), readers)

    readers = [start(read, number) for number in range(len(kinds))]
    for number in range(count + upgrades):
        wait_for_progress()
        daemon = int(subprocess.check_output(["pgrep", "-P", str(supervisor)]))
        os.kill(*((daemon, signal.SIGKILL) if number < count else (supervisor, signal.SIGUSR1)))
        wait_until("the daemon is gone", lambda: not os.path.exists(f"/proc/{daemon}"), readers)
    wait_for_progress()
    for reader in readers:
        reader.kill()
    print(f"{count} kills and {upgrades} upgrades, {sum(steps)} steps: 0 errors, 0 wrong bytes")
    print(f"goal: longest pause = {max(pauses):.2f} s (<= 5) {'met' if max(pauses) <= 5 else 'short'}")


def loads():
    def load(_):
        offsets = list(range(0, len(contents[largest]), CHUNK))
        random.shuffle(offsets)
        with open(mounted / largest, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as mapped:
            for offset in offsets:
                check(largest, offset, mapped[offset:offset + CHUNK])

    for run in range(count):
        with open(mounted / largest, "rb") as file:
            drop_pages(file)
        ranks = [start(load, rank) for rank in range(RANKS)]
        wait_until(f"run {run} ends", lambda: not any(rank.is_alive() for rank in ranks), ranks)
    print(f"{count} loads of {len(contents[largest])} bytes by {RANKS} processes: 0 hangs, 0 wrong bytes")


{"kills": kills, "loads": loads}[sys.argv[1]]()
