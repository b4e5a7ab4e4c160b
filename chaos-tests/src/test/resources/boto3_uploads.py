"""Uploads to a volume with boto3's default retries until standard input ends: boto3_uploads.py VOLUME.

Each line of input names the endpoints to use from then on. The answer "using ..." says that no upload
to an earlier endpoint is under way. An object holds its key 1,000 times.
"""
import io
import itertools
import sys
import threading

import boto3
from boto3.s3.transfer import TransferConfig

VOLUME = sys.argv[1]
IN_PARTS = TransferConfig(multipart_threshold=1, use_threads=False)
PAUSE_SECONDS = 0.05
numbers = itertools.count()
printing = threading.Lock()


def say(*words):
    with printing:
        print(*words, flush=True)


def note_repeat(request, **_):
    if request.context.get("retries", {}).get("attempt", 1) > 1:
        say("repeated", request.method, request.url)


def connect(endpoint):
    client = boto3.client(
        "s3", endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id="any", aws_secret_access_key="any"
    )
    client.meta.events.register("request-created.s3", note_repeat)
    return client


def upload(client, stop):
    while not stop.wait(PAUSE_SECONDS):
        number = next(numbers)
        # Each folder has its own owners, and the first 16 bytes of an object make its ETag.
        key = f"boto3/{number % 7}/{number:08}"
        body = key.encode() * 1000
        try:
            if number % 3:
                client.put_object(Bucket=VOLUME, Key=key, Body=body)
            else:
                client.upload_fileobj(io.BytesIO(body), VOLUME, key, Config=IN_PARTS)
            say("stored", key)
        except Exception as error:
            say("failed", key, "at", client.meta.endpoint_url, repr(error))


line = sys.stdin.readline()
while line:
    stop = threading.Event()
    threads = [threading.Thread(target=upload, args=(connect(each), stop)) for each in line.split()]
    for thread in threads:
        thread.start()
    say("using", line.strip())
    line = sys.stdin.readline()
    stop.set()
    for thread in threads:
        thread.join()
