"""What programs can rely on in a writable mount: mount_writes.py CASE HERE THERE.

HERE and THERE are one folder in two mounts. A case ends with status 0 if it holds.
"""
import concurrent.futures
import contextlib
import errno
import fcntl
import logging.handlers
import mmap
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time

MIB = 1 << 20
here, there = sys.argv[2:4]


def content(size, seed=0):
    return random.Random(seed).randbytes(size)


def save(path, data, mode="wb"):
    with open(path, mode) as file:
        file.write(data)


def seen(name):
    with open(f"{there}/{name}", "rb") as file:
        return file.read()


def fails(code, call, *arguments):
    try:
        call(*arguments)
    except OSError as e:
        assert e.errno == code, e
    else:
        raise AssertionError(f"{call.__name__}{arguments} did not fail")


def a_closed_file_is_on_the_other_mount_at_once():
    for round, size in enumerate([0, 1, 5 * MIB, 33 * MIB + 7, 100]):
        save("file", content(size, round))
        assert seen("file") == content(size, round), size
    for line in range(20):
        with open("log", "ab") as file:
            file.write(b"%d\n" % line)
            if line == 19:  # The close of a busy log does not wait for the bucket.
                file.flush()
                os.fsync(file.fileno())
    assert seen("log").split() == [b"%d" % line for line in range(20)]
    os.truncate("file", 10)
    assert seen("file") == content(100, 4)[:10]


def an_open_file_shows_here_and_after_fsync_there():
    with open("events", "wb", buffering=0) as file:
        file.write(b"one")
        assert os.listdir(".") == ["events"] and open("events", "rb").read() == b"one"
        subprocess.run(["true"], check=True, pass_fds=[file.fileno()])
        assert os.listdir(there) == [], "the close of an inherited descriptor has published the file"
        os.fsync(file.fileno())
        assert seen("events") == b"one"
        file.write(b"two")
    assert seen("events") == b"onetwo"
    with open(os.open("synced", os.O_WRONLY | os.O_CREAT | os.O_SYNC), "wb", buffering=0) as file:
        file.write(b"one")
        assert seen("synced") == b"one", "a write with O_SYNC has returned before the bucket had it"


def writes_in_any_order_make_the_right_object():
    model = bytearray(content(35 * MIB))
    choices = random.Random(1)
    with open("file", "w+b", buffering=0) as file:
        file.write(model)
        for step in range(40):
            at, data = choices.randrange(len(model) + 9), content(choices.randrange(70_000), step)
            if step % 10 == 9:
                size = len(model) + choices.randrange(-2 * MIB, 2 * MIB)
                file.truncate(size)
                model = model[:size].ljust(size, b"\0")
            model = model.ljust(at if data else 0, b"\0")
            model[at:at + len(data)] = data
            os.pwrite(file.fileno(), data, at)
        assert os.pread(file.fileno(), len(model) + 1, 0) == model
    assert seen("file") == model


def a_memory_map_is_saved():
    save("file", bytes(MIB))
    with open("file", "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
        mapped[5000:5005] = b"hello"
    assert seen("file")[5000:5005] == b"hello"


def a_memory_map_overwrites_no_write_to_its_page():
    with open("file", "wb", 0) as writer:
        writer.write(bytes(4096))
        with open("file", "r+b") as other, mmap.mmap(other.fileno(), 0) as mapped:
            if (child := os.fork()) == 0:
                while True:
                    mapped[0] = 1
            try:
                for offset in range(1, 501):
                    os.pwrite(writer.fileno(), b"x", offset)
            finally:
                os.kill(child, signal.SIGKILL)
                os.waitpid(child, 0)
        os.fsync(writer.fileno())
    assert seen("file").count(b"x") == 500


def opens_beside_a_memory_map_lose_no_write():
    with open("file", "w+b", 0) as writer:
        writer.write(bytes(4096))
        with mmap.mmap(writer.fileno(), 0) as mapped:
            children = []
            for role in range(4):
                if (child := os.fork()) == 0:
                    while True:
                        if role == 0:
                            mapped[0] = 1
                        else:
                            os.close(os.open("file", os.O_RDWR))
                children.append(child)
            try:
                for offset in range(1, 4096):
                    os.pwrite(writer.fileno(), b"x", offset)
            finally:
                for child in children:
                    os.kill(child, signal.SIGKILL)
                    os.waitpid(child, 0)
        os.fsync(writer.fileno())
    assert seen("file").count(b"x") == 4095


def a_write_undoes_no_change_of_a_memory_map(meanwhile=lambda: None):
    """The map turns each written byte into another one, as soon as it sees it."""
    with open("file", "wb", 0) as writer:
        writer.write(bytes(2_000) + b"\1")
        with open("file", "r+b") as other, mmap.mmap(other.fileno(), 0) as mapped:
            if (child := os.fork()) == 0:
                for offset in range(2_000):
                    while mapped[offset] == 0:
                        mapped[2_000] = 1
                    mapped[offset] = ord("m")
                os._exit(0)
            for offset in range(2_000):
                os.pwrite(writer.fileno(), b"w", offset)
                if offset == 1_000:
                    meanwhile()
            assert os.waitpid(child, 0)[1] == 0
            mapped.flush()
    assert seen("file") == b"m" * 2_000 + b"\1"


def writes_and_a_memory_map_outlive_the_daemon():
    killer = threading.Thread(target=os.kill, args=(int(seen("daemon")), signal.SIGKILL))
    a_write_undoes_no_change_of_a_memory_map(killer.start)


def a_reader_that_follows_a_writer_sees_no_old_page():
    with open("file", "wb", 0) as writer, open("file", "rb", 0) as reader:
        if (child := os.fork()) == 0:
            while True:
                os.pread(reader.fileno(), 4096, 0)
        try:
            for count in range(1, 501):
                writer.write(b"x")
                assert os.pread(reader.fileno(), 4096, 0) == b"x" * count
        finally:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)


def a_redirection_keeps_the_old_object_until_its_command_ends():
    save("file", b"old")
    subprocess.run(["bash", "-ec", 'cat "$0/file" > file; : > empty', there], check=True)
    assert seen("file") == b"old" and seen("empty") == b""


def discard_conflicts():
    os.setxattr(".", "user.blockring.journal", b"discard")
    until(lambda: not os.getxattr(".", "user.blockring.journal"))


def the_close_of_a_duplicate_descriptor_saves_no_half_file():
    """NumPy's tofile duplicates the descriptor for each array."""
    save("file", b"good")
    with contextlib.ExitStack() as others:
        for _ in range(20):
            others.enter_context(open(os.devnull))
        with open("file", "wb", buffering=0) as file:
            file.write(b"\0half")
            os.close(os.dup(file.fileno()))
            assert seen("file") == b"good"
            save("file", b"\0both", "r+b")
            assert seen("file") == b"\0both", "the close of another open has saved nothing"
            file.write(b"\0whole")
    assert seen("file") == b"\0both\0whole"
    with open("mapped", "w+b", buffering=0) as file:
        file.write(b"mapped")
        memory = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)
    assert seen("mapped") == memory[:], "the hidden descriptor of a map has delayed the save"
    script = 'set -C; exec 3>inherited; echo theirs >"$0/inherited"; ! head -c 9 /dev/zero >&3'
    subprocess.run(["bash", "-c", script, there], check=True)
    discard_conflicts()
    # The daemon looks at the descriptors of a process that is in the middle of its exec.
    script = "import os; file = open('file', 'wb', 0); file.write(b'exec'); os.dup(file.fileno()); os.execvp('true', ['true'])"
    subprocess.run([sys.executable, "-c", script], check=True)
    assert seen("file") == b"exec"


def ranks_rewrite_one_file_at_once():
    """The kernel repeats an open only once, and the renames delay its second look-up."""

    def rewrite(_):
        for _ in range(300):
            save("config", b"x")

    def rename(name):
        for _ in range(150):
            save(name, b"")
            os.replace(name, name + ".done")

    save("config", b"x")
    with concurrent.futures.ThreadPoolExecutor(5) as ranks:
        for rank in [ranks.submit(work, name) for work, name in zip([rewrite] * 2 + [rename] * 3, "abcde")]:
            rank.result()
    assert seen("config") == b"x"


def two_hosts_make_one_lock_file():
    """Python's filelock asks for O_EXCL. A file that nobody locks is a claim, which one host loses."""
    with open("lock", "xb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        save(f"{there}/lock", b"", "xb")
    for name, theirs in [("claim", b""), ("filled", b"theirs"), ("synced", b"")]:
        loser = open(name, "xb")
        if name != "claim":
            fcntl.flock(loser, fcntl.LOCK_EX)
        save(f"{there}/{name}", theirs, "xb")
        if name == "synced":
            fails(errno.ESTALE, os.fsync, loser.fileno())
        fails(errno.ESTALE, loser.close)
        assert seen(name) == theirs
        discard_conflicts()


def a_reader_keeps_its_version():
    save("file", content(3 * MIB))
    with open(f"{there}/file", "rb") as reader:
        first = reader.read(10)
        save(f"{there}/file", b"new")
        assert first + reader.read() == content(3 * MIB)


def a_reader_sees_appends_and_changes_in_place_until_its_file_is_replaced():
    replacements = {
        "truncated": lambda name: save(name, b"new"),
        "renamed over": lambda name: (save("next", b"new"), os.rename("next", name)),
        "replaced there": lambda name: save(f"{there}/{name}", b"new"),
    }
    for name, replace in replacements.items():
        save(f"{there}/{name}", b"first")
        with open(name, "rb", buffering=0) as reader, mmap.mmap(reader.fileno(), 0, prot=mmap.PROT_READ) as mapped:
            assert reader.read() == mapped[:] == b"first"
            for line in [b"1", b"2"]:
                save(name, line, "ab")
                assert reader.read() == line and name in os.listdir(".")
            save(name, b"F", "r+b")
            assert mapped[:] == b"First" and seen(name) == b"First12"
            assert os.path.samestat(os.stat(name), os.fstat(reader.fileno()))
            replace(name)
            until(lambda: open(name, "rb").read() == b"new")
            assert mapped[:] == b"First" and os.pread(reader.fileno(), 99, 0) == b"First12", name


def is_free(call, name, mode, *span):
    """Whether another process gets the exclusive lock."""
    if (child := os.fork()) == 0:
        try:
            call(open(name, mode), fcntl.LOCK_EX | fcntl.LOCK_NB, *span)
            os._exit(0)
        except OSError as e:
            os._exit(e.errno)
    return {0: True, errno.EAGAIN: False}[os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])]


def locks_meet_by_name():
    for call in [fcntl.flock, fcntl.lockf]:
        save(f"{there}/file", b"old")
        with open("file", "rb") as reader:
            call(reader, fcntl.LOCK_SH)
            assert not any(is_free(call, "file", mode) for mode in ["r+b", "wb", "ab"])
            os.rename("file", "moved")
            assert is_free(call, "file", "ab") and not is_free(call, "moved", "ab")
        until(lambda: is_free(call, "moved", "ab"))
    with open("file", "r+b") as holder:
        fcntl.lockf(holder, fcntl.LOCK_EX, 30)
        fcntl.lockf(holder, fcntl.LOCK_UN, 10, 10)
        assert [is_free(fcntl.lockf, "file", "r+b", 1, at) for at in [9, 10, 19, 20, 30]] == [False, True, True, False, True]
        fcntl.flock(holder, fcntl.LOCK_EX)
        waiter = subprocess.Popen(["flock", "file", "true"])
        assert subprocess.run(["flock", "-w", "0.2", "file", "true"]).returncode == 1 and waiter.poll() is None
    assert waiter.wait() == 0
    one, other = (sqlite3.connect("db", timeout=0, isolation_level=None) for _ in range(2))
    one.execute("create table t as select 7")
    assert other.execute("select * from t").fetchall() == [(7,)]


def a_waiter_sees_that_its_lock_file_was_deleted():
    """Python's filelock starts again when the file that it has locked has no link."""
    for remove in [os.unlink, lambda name: (save("next", b""), os.replace("next", name))]:
        with open("lock", "ab") as holder, open("lock", "ab") as waiter:
            fcntl.flock(holder, fcntl.LOCK_EX)
            assert os.fstat(waiter.fileno()).st_nlink == 1
            remove("lock")
            holder.close()
            fcntl.flock(waiter, fcntl.LOCK_EX)
            assert os.fstat(waiter.fileno()).st_nlink == 0


def readers_and_locks_outlive_the_daemon():
    save(f"{there}/early", b"a")
    save(f"{there}/late", b"a")
    with open("early", "rb", buffering=0) as early, open("late", "rb", buffering=0) as late:
        fcntl.flock(late, fcntl.LOCK_SH)
        save("early", b"b", "ab")
        os.kill(int(seen("daemon")), signal.SIGKILL)
        assert not is_free(fcntl.flock, "late", "ab")
        for name in ["late", "early", "late"]:
            save(name, b"c", "ab")
        assert (early.read(), late.read()) == (b"abc", b"acc")


def open_files_follow_the_rename_of_their_folder():
    os.makedirs("out/deep")
    save(f"{there}/out/deep/read", b"old")
    folder = os.open("out/deep", os.O_RDONLY)
    assert os.listdir(folder) == ["read"]
    names = [f"{number}" for number in range(8)]
    job = threading.Thread(target=lambda: [os.close(os.open(name, os.O_CREAT | os.O_WRONLY, dir_fd=folder)) for name in names])
    with open("out/deep/read", "rb") as reader, open("out/written", "wb", buffering=0) as writer:
        writer.write(b"one")
        job.start()
        os.rename("out", "moved")
        job.join()
        writer.write(b"two")
        save("moved/deep/read", b"er", "ab")
        assert reader.read() == b"older"
    assert os.listdir(there) == ["moved"] and seen("moved/written") == b"onetwo"
    assert sorted(os.listdir(folder)) == names + ["read"], os.listdir(folder)
    subprocess.run(["sh", "-ec", 'mkdir again; cd again; rmdir "$0"; mkdir "$0"; echo > "$0/file"', f"{here}/again"], check=True)


def an_idle_writer_follows_renames_after_the_save_of_another_host():
    for name in "array", "log":
        save(f"{there}/{name}", b"old")
    with open("array", "r+b") as array, open("log", "ab") as log:
        save(f"{there}/array", b"new")
        save("next", b"good")
        os.rename("next", "array")
        array.truncate(0)
        save(f"{there}/log", b"er", "ab")
        os.rename("log", "moved")
        log.write(b"!")
    assert sorted(os.listdir(there)) == ["array", "moved"] and seen("moved") == b"older!"
    assert seen("array") == b"good"


def an_idle_writer_hides_no_change_of_another_host():
    os.mkdir("tmp")
    for name in "read", "moved", "gone":
        save(f"{there}/tmp/{name}", b"old")
    with open("tmp/read", "r+b") as read, open("tmp/moved", "r+b"), open("tmp/gone", "ab"):
        for name in "read", "moved":
            save(f"{there}/tmp/{name}", b"newer")
        os.unlink(f"{there}/tmp/gone")
        assert sorted(os.listdir("tmp")) == ["moved", "read"]
        with open("tmp/read", "rb") as reader:
            assert reader.read() == b"newer"
        os.rename("tmp", "final")
        with open("final/read", "r+b"):
            read.truncate(0)
        read.write(b"last")
    assert os.listdir(there) == ["final"] and sorted(os.listdir("final")) == ["moved", "read"]
    assert seen("final/moved") == b"newer" and seen("final/read") == b"last"
    with open("final/read", "r+b") as removed:
        os.unlink(f"{there}/final/read")
        save("final/read", b"best")
        removed.truncate(0)
    assert seen("final/read") == b"best"


def an_idle_writer_hides_no_change_after_an_appender_has_left():
    save("file", b"old\n")
    with open("file", "r+b"):
        save("file", b"line\n", "ab")
        save(f"{there}/file", b"new\n")
        deadline = time.monotonic() + 60  # The kernel reports the appender's end after its close.
        while open("file", "rb").read() != b"new\n":
            assert time.monotonic() < deadline


def a_save_dates_a_folder_that_a_late_commit_has_brought_back():
    for name in "step-1", "step-2":
        os.mkdir(name)
    with open(f"{there}/step-2/late", "wb"):
        os.rmdir("step-2")
    save("step-2/weights", b"new")
    assert sorted(["step-2", "step-1"], key=os.path.getmtime) == ["step-1", "step-2"]


def a_rename_saves_an_open_file():
    save("model", b"old")
    descriptor = os.open(".tmpAbC", os.O_RDWR | os.O_CREAT | os.O_EXCL)
    os.ftruncate(descriptor, 17 * MIB)
    os.write(descriptor, content(17 * MIB))
    os.rename(".tmpAbC", "model")
    assert os.listdir(there) == ["model"] and seen("model") == content(17 * MIB)
    os.pwrite(descriptor, b"later", 0)
    os.close(descriptor)
    assert seen("model")[:5] == b"later"


def files_and_folders_are_renamed():
    os.makedirs("step.tmp/deep/empty")
    files = {"a": content(6 * MIB), "deep/b ü+%": b"b", "nothing": b""}
    for name, data in files.items():
        save(f"step.tmp/{name}", data)
    os.rename("step.tmp", "step")
    assert os.listdir(there) == ["step"] and os.listdir(f"{there}/step/deep/empty") == []
    assert {name: seen(f"step/{name}") for name in files} == files
    os.replace("step/a", "step/nothing")
    assert sorted(os.listdir(f"{there}/step")) == ["deep", "nothing"] and seen("step/nothing") == files["a"]
    os.mkdir("other")
    fails(errno.ENOTEMPTY, os.rename, "other", "step")


def names_are_removed():
    os.mkdir("folder")
    save("folder/file", b"x")
    fails(errno.ENOTEMPTY, os.rmdir, f"{there}/folder")
    os.unlink(f"{there}/folder/file")
    assert os.listdir("folder") == []
    os.rmdir("folder")
    with tempfile.TemporaryFile(dir=".") as scratch:
        scratch.write(b"never in the bucket")
        scratch.seek(0)
        assert scratch.read() == b"never in the bucket"
    assert os.listdir(there) == []


def a_folder_without_a_marker_outlasts_its_last_file():
    os.unlink("implicit/only")
    assert os.listdir(f"{there}/implicit") == []


def python_imports_a_module_that_it_has_just_written():
    sys.dont_write_bytecode = True
    sys.path.insert(0, here)
    for name in ["first", "second", "third"]:
        save(f"{name}.py", b"")
        __import__(name)


def symbolic_links_work_on_every_host():
    for step in ["step-8", "step-9"]:
        os.makedirs(f"run/{step}")
        save(f"run/{step}/model", step.encode())
        subprocess.run(["ln", "-sfn", step, "run/latest"], check=True)
        assert seen("run/latest/model") == step.encode()
    os.rename("run", "old")
    assert {one.name: one.is_symlink() for one in os.scandir(f"{there}/old")} == {"latest": True, "step-8": False, "step-9": False}
    fails(errno.EEXIST, os.symlink, "other", f"{there}/old/latest")
    save("last", b"file")
    os.rename("old/latest", "last")
    assert os.readlink(f"{there}/last") == "step-9" and os.lstat("last").st_size == 6
    os.rename("old/step-8/model", "last")
    assert seen("last") == b"step-8"
    os.unlink("last")
    os.symlink(b"/\xff", "dangling")
    assert os.readlink(f"{there}/dangling".encode()) == b"/\xff"
    os.unlink("dangling")
    assert os.listdir(there) == ["old"]


def zarr_makes_a_group_once_by_linking_a_partial_file():
    save("zarr.1.partial", b"first")
    os.link("zarr.1.partial", "zarr.json")
    os.unlink("zarr.1.partial")
    assert os.listdir(there) == ["zarr.json"] and seen("zarr.json") == b"first"
    save(f"{there}/zarr.2.partial", b"second")
    fails(errno.EEXIST, os.link, f"{there}/zarr.2.partial", f"{there}/zarr.json")
    os.mkdir("other")
    fails(errno.EPERM, os.link, "zarr.2.partial", "other/zarr.json")
    save("large.partial", content(4096))
    fails(errno.EPERM, os.link, "large.partial", "large")
    with open("zarr.2.partial", "r+b", buffering=0) as unsaved:
        unsaved.write(b"third")
        fails(errno.EPERM, os.link, "zarr.2.partial", "unsaved")


def refusals_have_their_errors():
    save("file", b"x")
    fails(errno.EINVAL, save, "link.rclonelink", b"file")
    fails(errno.EINVAL, os.rename, "file", "link.rclonelink")
    fails(errno.ENAMETOOLONG, os.symlink, "file", "x" * 245)
    fails(errno.EPERM, os.link, "file", "link")
    fails(errno.EPERM, os.mkfifo, "pipe")
    fails(errno.EOPNOTSUPP, os.setxattr, "file", "user.a", b"b")
    fails(errno.EEXIST, os.open, f"{there}/file", os.O_CREAT | os.O_EXCL)
    fails(errno.EILSEQ, save, b"\xff", b"")
    fails(errno.EFBIG, os.truncate, "file", 6 << 40)
    assert seen("file") == b"x"


def tools_of_a_user_without_root_work():
    os.setuid(65534)
    with tempfile.TemporaryDirectory() as source:
        os.makedirs(f"{source}/tree/deep")
        for number in range(4):
            save(f"{source}/tree/deep/{number}", content(number * 50_000, number))
        script = 'cp -rp "$0/tree" copied && tar -cC "$0" tree | tar -x && diff -r "$0/tree" "$1/copied" && diff -r "$0/tree" "$1/tree"'
        subprocess.run(["sh", "-ec", script + " && rm -r copied tree", source, there], check=True)
    assert os.listdir(there) == []


def the_last_of_two_writers_wins_and_all_appends_arrive():
    for mode, expected in [("wb", b"last"), ("ab", b"lastfirstlast")]:
        with open("file", mode, buffering=0) as last, open(f"{there}/file", mode) as first:
            last.write(b"last")
            first.write(b"first")
        assert open("file", "rb").read().endswith(b"last")
        until(lambda: seen("file") == expected)


def until(condition):
    """The kernel releases a handle some time after its close. The test has the deadline."""
    while not condition():
        time.sleep(0.05)


def folders_sort_by_time_on_every_host():
    names = ["step-9", "step-10", "best"]
    for name in names:
        os.mkdir(name)
        save(f"{name}/model", b"x")
    for host in [here, there]:
        assert sorted(os.listdir(host), key=lambda name: os.path.getmtime(f"{host}/{name}")) == names


def tar_unpacks_a_link_that_leaves_its_folder():
    with tempfile.TemporaryDirectory() as local:
        os.symlink("../blob", f"{local}/link")
        subprocess.run(["sh", "-ec", 'tar -cC "$0" link | tar -x', local], check=True)
    assert os.readlink(f"{there}/link") == "../blob"


def a_logger_notices_each_rotation_of_its_log():
    """logrotate leaves an empty file, and the logger compares inode numbers."""
    save("log", b"", "xb")
    handler = logging.handlers.WatchedFileHandler("log")
    for day in range(3):
        handler.emit(logging.makeLogRecord({"msg": day}))
        os.rename("log", f"log.{day}")
        save("log", b"", "xb")
    handler.close()
    assert [seen(f"log.{day}") for day in range(3)] == [b"0\n", b"1\n", b"2\n"]


def a_rotated_log_does_not_come_back():
    with open("log", "ab", buffering=0) as log:
        log.write(b"old")
        os.fsync(log.fileno())
        os.rename(f"{there}/log", f"{there}/log.1")
        log.write(b"new")
    assert (seen("log.1"), seen("log")) == (b"old", b"new")


def a_working_directory_follows_its_rename():
    os.makedirs("out/deep")
    save("out/deep/old", b"old")
    script = "cd out/deep; mv ../../out ../../old; mkdir -p ../../out/deep; echo new > ../../out/deep/new; rm -r ./*; echo x > later"
    subprocess.run(["sh", "-ec", script], check=True)
    assert os.listdir(f"{there}/out/deep") == ["new"] and os.listdir(f"{there}/old/deep") == ["later"]


def a_failed_save_protects_its_neighbours():
    save("file", b"first")
    save("good", b"good")
    loser = os.open("file", os.O_WRONLY)
    os.write(loser, b"loser")
    save(f"{there}/file", b"winner")
    fails(errno.ESTALE, os.close, loser)
    fails(errno.EIO, save, "done", b"")
    fails(errno.EIO, os.unlink, "good")
    assert sorted(os.listdir(there)) == ["file", "good"]


ANN, BOB, CARL, TEAM = 1001, 1002, 1003, 2000


@contextlib.contextmanager
def user(uid):
    """Ann and Carl are in the team, but it is not their first group."""
    os.setgroups([] if uid == BOB else [1999, TEAM])
    os.setresgid(uid, uid, 0)
    os.setresuid(uid, uid, 0)
    yield
    os.setresuid(0, 0, 0)
    os.setresgid(0, 0, 0)


def owner(name):
    shown = os.stat(f"{there}/{name}")
    return shown.st_uid, shown.st_gid, shown.st_mode & 0o777


def a_top_level_folder_belongs_to_its_maker():
    os.umask(0o022)
    with user(ANN):
        os.makedirs("ann/empty")
        save("ann/saved", b"ann")
        os.chmod("ann/saved", 0o777)
        unsaved = open("ann/open", "wb", buffering=0)
        unsaved.write(b"ann")
        fails(errno.EPERM, os.chown, "ann", BOB, -1)
        fails(errno.EPERM, os.chown, "ann", -1, BOB)
    assert (owner("ann"), owner("ann/saved")) == ((ANN, ANN, 0o755), (ANN, ANN, 0o644))
    with user(BOB):
        os.mkdir("bob")
        save("bob/file", b"bob")
        for host, name in [(here, "open"), (here, "saved"), (there, "saved")]:
            ann, file, his = f"{host}/ann", f"{host}/ann/{name}", f"{host}/bob/file"
            for call in [
                (open, file, "w"), (open, file, "a"), (open, file, "r+"), (os.open, file, os.O_TRUNC), (os.truncate, file, 0),
                (os.unlink, file), (os.rename, file, his), (os.rename, his, file), (fcntl.flock, open(file), fcntl.LOCK_EX),
                (open, f"{ann}/new", "w"), (os.mkdir, f"{ann}/new"), (os.symlink, "x", f"{ann}/new"), (os.rmdir, f"{ann}/empty"),
                (os.chmod, ann, 0o777), (os.chown, ann, BOB, -1), (os.rmdir, ann), (os.rename, f"{host}/bob", ann),
            ]:
                fails(errno.EACCES, *call)
            assert [os.access(file, right) for right in (os.R_OK, os.W_OK, os.X_OK)] == [True, False, False]
        reading = open("ann/open")
        fcntl.flock(reading, fcntl.LOCK_SH)
    with user(ANN):
        fcntl.flock(unsaved, fcntl.LOCK_EX | fcntl.LOCK_NB)
        unsaved.close()
        assert seen("ann/open") == seen("ann/saved") == b"ann"
        os.chown("ann", -1, TEAM)
        os.chmod("ann", 0o770)
    with user(BOB):
        fails(errno.EACCES, seen, "ann/saved")
        fails(errno.EACCES, os.listdir, f"{there}/ann")
        fails(errno.EACCES, os.chdir, "ann")
    with user(CARL):
        save(f"{there}/ann/new", b"carl")
        os.rename("ann/new", "ann/saved")
        os.truncate("ann/saved", 1)
        os.unlink("ann/open")
        fails(errno.EACCES, os.rename, "ann", "carl")
        fails(errno.EACCES, os.chmod, "ann", 0o777)
    os.chown("ann", BOB, -1)
    assert owner("ann") == (BOB, TEAM, 0o770)
    with user(BOB):
        shutil.rmtree(f"{there}/ann")
        os.chmod("team", 0o700)  # An S3 tool has made it, so nobody can claim it.
        assert [subprocess.call(["chmod", mode, "team"]) for mode in ("700", "go-w", "777")] == [1, 1, 0]
    assert owner("team") == (0, 0, 0o777)


def a_user_who_is_shut_out_blocks_nothing():
    with user(ANN):
        os.mkdir("shared")
        os.chmod("shared", 0o777)
        save("shared/old", b"ann")
    with user(BOB):
        new, old = (os.open(f"shared/{name}", os.O_WRONLY | os.O_CREAT) for name in ("new", "old"))
        loser = os.open("shared/contested", os.O_WRONLY | os.O_CREAT)
        os.pwrite(loser, b"bob", 9)
        save(f"{there}/shared/contested", b"winner")
        fails(errno.ESTALE, os.close, loser)
    with user(ANN):
        os.chmod("shared", 0o755)
    with user(BOB):
        for file, end in [(new, os.close), (old, os.fsync)]:
            os.write(file, b"bob")
            fails(errno.EACCES, end, file)
    with user(ANN):
        save("shared/new", b"ann", "ab")
        save("shared/old", b"ann", "ab")
        os.rename("shared", "closed")
    assert (seen("closed/new"), seen("closed/old")) == (b"ann", b"annann")
    with user(BOB):
        assert len(os.getxattr(".", "user.blockring.journal").splitlines()) == 3
        os.setxattr(".", "user.blockring.journal", b"discard")


def a_group_has_a_mount_of_its_own():
    with user(ANN):
        os.mkdir("ours", 0o755)
        save("ours/file", b"ann")
    with user(CARL):
        fails(errno.EACCES, save, "ours/file", b"carl")
    with user(ANN):
        os.chown("ours", -1, TEAM)
        os.chmod("ours", 0o775)
    with user(CARL):
        save("ours/file", b"carl")
    with user(BOB):
        fails(errno.EACCES, seen, "ours/file")
    assert (owner("ours"), seen("ours/file")) == ((ANN, TEAM, 0o775), b"carl")


def many_writers_of_one_user_have_one_share():
    """A lone user's share of this staging disk is 72 MiB."""
    def write(rank):
        file = open(f"rank-{rank}", "wb", buffering=0)
        assert file.write(content(MIB, rank)) == MIB
        return file

    with concurrent.futures.ThreadPoolExecutor(64) as threads:
        with user(ANN):
            files = list(threads.map(write, range(64)))
            greedy = os.open("greedy", os.O_WRONLY | os.O_CREAT)
            fails(errno.ENOSPC, lambda: [os.write(greedy, bytes(MIB)) for _ in range(9)])
        with user(BOB):
            save("bob", content(4 * MIB))
        list(threads.map(lambda file: file.close(), files))
    assert all(seen(f"rank-{rank}") == content(MIB, rank) for rank in range(64))
    fails(errno.ENOSPC, os.close, greedy)
    os.setxattr(".", "user.blockring.journal", b"discard")


def owners_survive_copies_and_renames():
    with tempfile.TemporaryDirectory() as local:
        os.chmod(local, 0o755)
        os.makedirs(f"{local}/tree/deep")
        save(f"{local}/tree/deep/file", b"x")
        os.chown(f"{local}/tree", CARL, TEAM)
        os.chmod(f"{local}/tree", 0o750)
        with user(ANN):
            subprocess.run(["sh", "-ec", 'cp -a "$0/tree" copied; tar -cC "$0" tree | tar -x', local], check=True)
            shutil.copytree(f"{local}/tree", "python")
    assert owner("tree") == owner("python") == (ANN, ANN, 0o750)
    with user(ANN):
        os.chmod("copied", 0o770)
        os.mkdir("renamed")
        os.rename("copied", "renamed")
        os.rename("tree", "python/lowered")
    with user(CARL):
        os.rename("renamed/deep", "raised")
    assert (owner("renamed"), owner("raised")) == ((ANN, TEAM, 0o770), (CARL, TEAM, 0o770))
    assert seen("raised/file") == seen("python/lowered/deep/file") == b"x"
    assert not {"copied", "tree"} & set(os.listdir(there)), os.listdir(there)


os.chdir(here)
globals()[sys.argv[1]]()
