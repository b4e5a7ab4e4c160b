"""Real programs save into writable mounts, without root: savers.py FIRST SECOND THIRD.

The arguments are one folder in three mounts. The third only loads, as soon as a save has returned.
All recipes share one process, because importing PyTorch takes longer than they do.
"""
import multiprocessing
import os
import random
import subprocess
import sys
import tempfile
import traceback

import safetensors.torch
import torch
import torch.distributed.checkpoint as checkpoint
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from torch.distributed.tensor import DTensor, Shard, init_device_mesh
from torch.utils.tensorboard import SummaryWriter
from transformers import BertConfig, BertModel

NOBODY = 65534
RANKS = 4
first, second, third = sys.argv[1:4]


def weights(seed):
    """Returns 20 MiB, so that a file of them leaves in parts."""
    choices = torch.Generator().manual_seed(seed)
    return {"large": torch.rand(5 << 10, 1 << 10, generator=choices), "small": torch.rand(7, generator=choices)}


def assert_equal(loaded, saved):
    torch.testing.assert_close(loaded, saved, rtol=0, atol=0)


def torch_save():
    for step in range(2):
        torch.save(weights(step), f"{first}/model.pt")
        assert_equal(torch.load(f"{third}/model.pt"), weights(step))
        assert_equal(torch.load(f"{third}/model.pt", mmap=True), weights(step))


def safetensors_save_file():
    for step in range(2):
        safetensors.torch.save_file(weights(step), f"{first}/model.safetensors")
        assert_equal(safetensors.torch.load_file(f"{third}/model.safetensors"), weights(step))


def save_pretrained():
    config = BertConfig(hidden_size=192, num_hidden_layers=2, intermediate_size=256)
    # The second save has fewer shards, and deletes those of the first.
    for shard in ["1MB", "24MB"]:
        model = BertModel(config)
        model.save_pretrained(f"{first}/bert", max_shard_size=shard)
        assert_equal(BertModel.from_pretrained(f"{third}/bert").state_dict(), model.state_dict())
        assert sorted(os.listdir(f"{third}/bert")) == sorted(os.listdir(f"{first}/bert"))


def save_as_rank(rank, meeting):
    torch.distributed.init_process_group("gloo", init_method=f"file://{meeting}", rank=rank, world_size=RANKS)
    shard = DTensor.from_local(weights(rank)["large"], init_device_mesh("cpu", (RANKS,)), [Shard(0)])
    checkpoint.save({"large": shard}, checkpoint_id=f"{[first, second][rank % 2]}/run/step-1")
    torch.distributed.destroy_process_group()


def distributed_checkpoint():
    with tempfile.TemporaryDirectory() as local:
        fork = multiprocessing.get_context("fork")
        ranks = [fork.Process(target=save_as_rank, args=(rank, f"{local}/meeting")) for rank in range(RANKS)]
        for rank in ranks:
            rank.start()
        for rank in ranks:
            rank.join()
    assert [rank.exitcode for rank in ranks] == [0] * RANKS
    assert sorted(os.listdir(f"{third}/run/step-1")) == [".metadata"] + [f"__{rank}_0.distcp" for rank in range(RANKS)]
    saved = torch.cat([weights(rank)["large"] for rank in range(RANKS)])
    loaded = {"large": torch.zeros_like(saved)}
    checkpoint.load(loaded, checkpoint_id=f"{third}/run/step-1", no_dist=True)
    assert_equal(loaded["large"], saved)


def tensorboard():
    board = EventAccumulator(f"{third}/events")
    with SummaryWriter(f"{first}/events") as writer:
        for step in range(20):
            writer.add_scalar("loss", step / 2, step)
            if step % 5 == 4:
                writer.flush()
                # The close of a busy log does not wait for the bucket, but fsync does.
                subprocess.run(["sync", *(entry.path for entry in os.scandir(f"{first}/events"))], check=True)
                assert [event.value for event in board.Reload().Scalars("loss")] == [n / 2 for n in range(step + 1)]


def copy_tree(name, script):
    """Copies a tree, changes it, and copies it again over the first copy."""
    os.mkdir(f"{first}/{name}")
    with tempfile.TemporaryDirectory() as local:
        os.makedirs(f"{local}/tree/deep/empty")
        for round in range(2):
            for file, size in {"nothing": 0, "a b ü": 9, "deep/middle": 300_000, "deep/large": 17 << 20}.items():
                with open(f"{local}/tree/{file}", "wb") as target:
                    target.write(random.Random(round).randbytes(size and size - round))
            subprocess.run(["sh", "-ec", script, local, f"{first}/{name}"], check=True)
            subprocess.run(["diff", "-r", f"{local}/tree", f"{third}/{name}/tree"], check=True)


def cp():
    copy_tree("cp", 'cp -r "$0/tree" "$1"')


def rsync():
    copy_tree("rsync", 'rsync -a "$0/tree" "$1"')


def tar():
    copy_tree("tar", 'tar -cC "$0" tree | tar -xC "$1"')


os.setgroups([])
os.setgid(NOBODY)
os.setuid(NOBODY)
os.chdir("/")
# A fork must not inherit a pool of threads.
torch.set_num_threads(1)
failures = 0
for recipe in [distributed_checkpoint, torch_save, safetensors_save_file, save_pretrained, tensorboard, cp, rsync, tar]:
    try:
        recipe()
        print(recipe.__name__, "works", flush=True)
    except Exception:
        traceback.print_exc()
        failures += 1
sys.exit(failures)
