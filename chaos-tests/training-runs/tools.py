"""Unchanged tools with tiny models. Each gets its folder on two hosts, and a call that mounts both anew."""
import multiprocessing
import os
import random
import tempfile

import accelerate
import datasets
import huggingface_hub
import lightning
import torch
from lightning.pytorch.demos.boring_classes import BoringModel
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from torch.utils.tensorboard import SummaryWriter
from transformers import GPT2Config, GPT2LMHeadModel, Trainer, TrainingArguments

MODEL = "sentence-transformers/all-MiniLM-L6-v2"
TIMEOUT_SECONDS = 120


def apart(*calls):
    """Runs calls at once, each in a process of its own. A fork saves the imports' time."""

    def quietly(call, *arguments):
        os.dup2(output.fileno(), 1)
        os.dup2(output.fileno(), 2)
        call(*arguments)

    with tempfile.TemporaryFile("a+", errors="replace") as output:
        jobs = [multiprocessing.get_context("fork").Process(target=quietly, args=call) for call in calls]
        for job in jobs:
            job.start()
        for job in jobs:
            job.join(TIMEOUT_SECONDS)
            job.kill()
        output.seek(0)
        assert all(job.exitcode == 0 for job in jobs), output.read()[-2000:]


def train(folder, steps, limit, is_resumed, ranks):
    os.environ.update(ranks)
    torch.manual_seed(0)
    (folder / "args.json").write_text(f'{{"steps": {steps}}}')  # Every rank writes it.
    model = GPT2LMHeadModel(GPT2Config(vocab_size=99, n_positions=8, n_embd=16, n_layer=1, n_head=1))
    samples = [{"input_ids": tokens, "labels": tokens} for tokens in torch.randint(99, (400, 8))]
    arguments = TrainingArguments(
        str(folder), max_steps=steps, save_steps=2, save_total_limit=limit, logging_steps=1,
        report_to="tensorboard", use_cpu=True, ddp_backend="gloo" if ranks else None)
    # Ranks without a GPU ask for the device "cpu:0", which torch.load does not know.
    torch.serialization.register_package(0, lambda _: None, lambda storage, _: storage)
    Trainer(model, arguments, train_dataset=samples).train(resume_from_checkpoint=is_resumed)


def trainer(limit, ranks):
    def start(hosts, steps, is_resumed):
        group = {"MASTER_ADDR": "127.0.0.1", "MASTER_PORT": str(random.randrange(20_000, 30_000)), "WORLD_SIZE": "2", "LOCAL_RANK": "0"}
        apart(*[(train, hosts[rank], steps, limit, is_resumed, group | {"RANK": str(rank)} if ranks > 1 else {}) for rank in range(ranks)])
        assert {path.name for path in hosts[1].glob("checkpoint-*")} == {f"checkpoint-{steps - 2 * age}" for age in range(limit)}

    def run(here, there, remount):
        start([here, there], 8, False)
        start([there, here], 10, True)
        remount()
        start([here, there], 12, True)

    run.__name__ = f"trainer_keeps_{limit}_with_{ranks}_ranks"
    return run


def lightning_keeps_the_best(here, there, _):
    def fit(folder, epochs, last, start):
        keep = lightning.pytorch.callbacks.ModelCheckpoint(folder / str(last), monitor="step", mode="max", save_top_k=2, save_last=last, enable_version_counter=False)
        os.chdir(folder)
        keep.dirpath = str(last)  # Lightning goes on with its list only under the same path, as real hosts have it.
        lightning.Trainer(max_epochs=epochs, limit_train_batches=2, limit_val_batches=0, callbacks=[keep]).fit(BoringModel(), ckpt_path=start)

    for last in [True, "link"]:
        apart((fit, here, 4, last, None))
        apart((fit, there, 5, last, there / f"{last}/last.ckpt"))


def accelerate_saves_states(here, there, _):
    def save(folder, first):
        project = accelerate.utils.ProjectConfiguration(str(folder), automatic_checkpoint_naming=True, total_limit=2, iteration=first)
        accelerator = accelerate.Accelerator(cpu=True, project_config=project)
        model = torch.nn.Linear(2_500, 2_500)
        accelerator.prepare(model, torch.optim.Adam(model.parameters()))
        if first:
            accelerator.load_state()
        for _ in range(3):
            accelerator.save_state()

    apart((save, here, 0))
    apart((save, there, 3))


def datasets_maps_and_saves(here, there, _):
    def prepare():
        (here / "rows.csv").write_text("n\n" + "".join(f"{n}\n" for n in range(1_000)))
        datasets.Dataset.from_csv(str(here / "rows.csv"), cache_dir=str(here / "cache")).save_to_disk(here / "saved", num_shards=2)

    def use():
        assert sum(datasets.load_from_disk(there / "saved").map(lambda row: {"m": 2 * row["n"]})["m"]) == 999_000

    apart((prepare,))
    apart((use,))


def write_scalars(folder, count):
    with SummaryWriter(folder) as writer:
        for step in range(count):
            writer.add_scalar("loss", step / 2, step)


def count_scalars(folder):
    board = EventAccumulator(str(folder), {"scalars": 0}).Reload()
    return sum(len(board.Scalars(tag)) for tag in board.Tags()["scalars"])


def tensorboard_logs(here, there, _):
    apart((write_scalars, here / "one", 100), (write_scalars, there / "other", 100))
    assert count_scalars(here / "one") == count_scalars(there / "other") == 100


def hub_downloads(here, there, _):
    def download(folder):
        for place in [{"cache_dir": folder / "cache"}, {"local_dir": folder / "plain"}]:
            snapshot = huggingface_hub.snapshot_download(MODEL, allow_patterns=["*config.json", "model.safetensors"], **place)
            assert os.path.getsize(f"{snapshot}/model.safetensors") > 80 << 20

    apart((download, here))
    apart((download, there))


ALL = [trainer(limit, ranks) for ranks in [1, 2] for limit in [1, 2]]
ALL += [lightning_keeps_the_best, accelerate_saves_states, datasets_maps_and_saves, tensorboard_logs, hub_downloads]
