"""What programs can rely on in a writable mount: mount_writes.py CASE HERE THERE.

HERE and THERE are one folder in two mounts. A case ends with status 0 if it holds.
"""
import errno
import mmap
import os
import random
import subprocess
import sys
import tempfile
import time

MIB = 1 << 20
here, there = sys.argv[2:4]


def content(size, seed=0):
    return random.Random(seed).randbytes(size)


def save(path, data):
    with open(path, "wb") as file:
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


def a_redirection_keeps_the_old_object_until_its_command_ends():
    save("file", b"old")
    subprocess.run(["bash", "-ec", 'cat "$0/file" > file; : > empty', there], check=True)
    assert seen("file") == b"old" and seen("empty") == b""


def a_reader_keeps_its_version():
    save("file", content(3 * MIB))
    with open(f"{there}/file", "rb") as reader:
        first = reader.read(10)
        save(f"{there}/file", b"new")
        assert first + reader.read() == content(3 * MIB)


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


os.chdir(here)
globals()[sys.argv[1]]()
