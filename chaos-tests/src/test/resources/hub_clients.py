"""Unchanged clients of the Hub: hub_clients.py FUNCTION ARGUMENT... The caller sets the HF_ variables."""
import hashlib
import os
import subprocess
import sys

import huggingface_hub as hub
from huggingface_hub import constants

# A file above this size must come by Xet. The nodes of the test have the same limit.
constants.MAX_HTTP_DOWNLOAD_SIZE = int(os.environ["MAX_PLAIN_BYTES"])


def sha256(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def tokenizer(name):
    from transformers import AutoConfig, AutoTokenizer

    print(AutoConfig.from_pretrained(name).model_type, AutoTokenizer.from_pretrained(name)("hello world")["input_ids"])


def snapshot(name, file):
    path = os.path.join(hub.snapshot_download(name), file)
    print(os.path.realpath(path), sha256(path))


def file(name, file):
    path = hub.hf_hub_download(name, file)
    print(os.path.realpath(path), sha256(path))


def command_line(name, file):
    folder = os.path.join(os.environ["HF_HOME"], "download")
    program = os.path.join(os.path.dirname(sys.executable), "hf")
    subprocess.run([program, "download", name, "--local-dir", folder, "--exclude", "huge*"], check=True)
    print(sha256(os.path.join(folder, file)))


def file_system(name, file):
    files = hub.HfFileSystem()
    with files.open(f"{name}/{file}") as opened:
        opened.seek(5)
        print(len(files.find(name)), files.info(f"{name}/{file}")["size"], opened.read(4).hex())


def data_set(name):
    from datasets import load_dataset

    print(load_dataset(name, split="train")[:]["text"], next(iter(load_dataset(name, split="train", streaming=True))))


def embedding(name):
    from sentence_transformers import SentenceTransformer

    vectors = SentenceTransformer(name).encode(["A cache for models.", "Ein Satz."])
    print(vectors.shape, hashlib.sha256(vectors.tobytes()).hexdigest())


def errors(*names):
    """Prints the exception for each REPOSITORY@REVISION:FILE."""
    found = []
    for name in names:
        repository, rest = name.split("@")
        revision, file = rest.split(":")
        try:
            found.append(hub.hf_hub_download(repository, file, revision=revision))
        except Exception as error:
            found.append(type(error).__name__.replace("Remote", ""))
    print(*found)


globals()[sys.argv[1]](*sys.argv[2:])
