"""A pytest plugin that puts a node between ceph's s3-tests and their bucket.

Reads go to the node. The cases of s3-tests-writes.txt also write objects through the node. Everything else goes to
the bucket. Each bucket is a volume from its creation to its deletion.
"""
import collections
import json
import os
from urllib.parse import parse_qs, urlsplit

import boto3
import pytest

from stage import HERE, Stage, cases_in, status

STAGE = Stage(**json.loads(os.environ["STAGE"]))
WRITE_CASES = set((HERE / "s3-tests-writes.txt").read_text().split())  # With the failing cases in its comments.
ADMINISTRATION = {"acl", "cors", "encryption", "legal-hold", "lifecycle", "object-lock", "ownershipControls",
                  "policy", "publicAccessBlock", "retention"}
requests = collections.Counter()
running = None  # The name of the case; None while the suite cleans up.


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call(item):
    global running
    running = item.name
    yield
    running = None
    if item.name in cases_in("needs-moto.txt"):
        status("POST", f"{STAGE.bucket}/moto-api/reset")  # The suite cannot empty a bucket of 1,000 keys on moto.


def is_for_node(request):
    url = urlsplit(request.url)
    query = set(parse_qs(url.query, keep_blank_values=True))
    bucket, _, key = url.path[1:].partition("/")
    if not running or not bucket or query & ADMINISTRATION:
        return False
    if request.method in ("GET", "HEAD") and not query & {"uploads", "uploadId"}:
        return True
    return running in WRITE_CASES and bool(key or query & {"delete", "uploads"})


def route(request, **_):
    if is_for_node(request):
        requests[request.method] += 1
        request.url = request.url.replace(STAGE.bucket, STAGE.node, 1)


def follow_buckets(http_response, model, **_):
    if http_response.status_code >= 300:
        return
    name = urlsplit(http_response.url).path.strip("/")
    if model.name == "DeleteBucket":
        STAGE.unmount(name, wait=bool(running))
    elif model.name == "CreateBucket" and running in WRITE_CASES:
        STAGE.volume(name, writable=True, freshness="ttl:1h")  # The node must notice its own writes.
    elif model.name == "CreateBucket":
        STAGE.volume(name, freshness="always")


def pytest_configure():
    boto3.setup_default_session()
    boto3.DEFAULT_SESSION.events.register_first("before-sign.s3", route)
    boto3.DEFAULT_SESSION.events.register("after-call.s3", follow_buckets)


def pytest_terminal_summary(terminalreporter):
    terminalreporter.write_line(f"requests to the node: {dict(requests)}")
