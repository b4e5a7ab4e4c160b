import logging
import os
import random
import time
from collections.abc import Sequence
from contextlib import closing
from dataclasses import astuple, replace
from urllib.parse import quote, urlencode

from ._admin import Admin, Busy, Json
from ._errors import BlockringError, NotFound, NotWarm, Unavailable
from ._host import in_cluster, server_defaults
from ._residency import Progress, Residency, residency_of

RUNNING = ("waiting", "paused", "listing", "fetching", "checking")
GOSSIP_SECONDS = 15

type StrPath = str | os.PathLike[str]


class Cluster:
    """A cluster's admin API. A path is /VOLUME/KEY, a URL or a path in a mount, and times are in seconds.

    The arguments default to CACHECTL_ADDRESS (several with commas), CACHECTL_TOKEN and CACHECTL_CA_FILE.
    Without an address, they default to what `cachectl init` has written for this server.
    """

    def __init__(self, address: str | None = None, *, token: str | None = None, ca_file: str | None = None) -> None:
        variables = {name: value for name, value in os.environ.items() if value}
        if not (address or "CACHECTL_ADDRESS" in variables):
            variables = server_defaults() | variables
        self._admin = Admin(
            address or variables.get("CACHECTL_ADDRESS", "127.0.0.1"),
            (variables.get("CACHECTL_TOKEN", "") if token is None else token).strip(),
            variables.get("CACHECTL_CA_FILE", "") if ca_file is None else ca_file,
        )

    def warm(
        self, *paths: StrPath, include: Sequence[str] = (), exclude: Sequence[str] = (),
        timeout: float = 3600, progress: bool = True,
    ) -> Residency:  # fmt: skip
        """Brings the paths into the cache, and waits for that. After the timeout, the cluster goes on by itself."""
        deadline = time.monotonic() + timeout
        names = [self._in_cluster(path, deadline) for path in paths]
        body = {"paths": names, "include": _patterns(include), "exclude": _patterns(exclude)}
        # The set has no name: a named one keeps its record for ever, and a node reuses the records of the others.
        # If a node takes the request and stays silent, the next node starts a second run, which does no harm.
        run = self._start(body, deadline)
        name = run["set"]["name"]
        silence = ""
        known_everywhere = time.monotonic() + GOSSIP_SECONDS
        with closing(Progress(progress)) as bar:
            bar.show(run["state"], run)
            while run["state"] in RUNNING and _pause(0.5, deadline):
                try:
                    run, silence = self._admin.ask(f"warmups/{quote(name)}", deadline), ""
                except Unavailable as e:  # A warm-up outlives a node.
                    silence = f"; then {e}"
                except NotFound:
                    if time.monotonic() < min(known_everywhere, deadline - timeout / 2):
                        continue  # Behind a load balancer, this node may not have heard of the warm-up yet.
                    # A node reuses the record of a warm-up that has ended, so the gate must say how that was.
                    if found := self._if_warm(names, include, exclude, deadline):
                        return found
                    if time.monotonic() >= known_everywhere:
                        raise NotWarm(f"the warm-up {name} was removed or replaced before its end was seen") from None
                bar.show(run["state"], run)
        if run["state"] == "not_found":
            raise NotFound(f"no bytes are at or below {', '.join(map(os.fspath, paths))}")
        if run["state"] != "complete":
            end = f"is still {run['state']} after {timeout:g} s" if run["state"] in RUNNING else f"ended {run['state']}"
            raise NotWarm(f"the warm-up {name} {end} ({residency_of(run)}){_reason(run)}{silence}")
        return _result(run, ", ".join(names))

    def residency(
        self, path: StrPath, *, include: Sequence[str] = (), exclude: Sequence[str] = (), timeout: float = 60
    ) -> Residency:
        """Counts what the nodes have of a file or a folder now. Fetches nothing."""
        run = self._check(path, include, exclude, time.monotonic() + timeout)
        if run["state"] not in ("complete", "fits", "does_not_fit"):
            raise Unavailable(f"{path} could not be checked{_reason(run)}")
        found = _result(run, path)
        # The gate counts the blocks of a node that is away, although nobody may have them.
        return replace(found, is_warm=False) if run.get("excusedNodes") else found

    def wait(
        self, path: StrPath, *, include: Sequence[str] = (), exclude: Sequence[str] = (),
        timeout: float = 3600, progress: bool = True,
    ) -> Residency:  # fmt: skip
        """Waits until all of the path is resident, and also for nodes that do not answer. Fetches nothing."""
        deadline = time.monotonic() + timeout
        failure: BlockringError | None = None
        with closing(Progress(progress)) as bar:
            while True:
                try:
                    run = self._check(path, include, exclude, deadline)
                    bar.show("complete" if run["state"] == "complete" else "waiting", run)
                    if run["state"] == "complete":
                        return _result(run, path)
                    failure = NotWarm(f"{path} is not warm after {timeout:g} s ({residency_of(run)}){_reason(run)}")
                except Unavailable as e:
                    if failure and deadline - time.monotonic() < 1:
                        raise failure from None  # The deadline has cut this check short. The one before says more.
                    if not isinstance(failure, Unavailable):
                        logging.getLogger("blockring").warning("the wait for %s goes on, but %s", path, e)
                    failure = e
                if not _pause(2, deadline):
                    raise failure

    def _start(self, body: Json, deadline: float) -> Json:
        while True:
            try:
                return self._admin.ask("warmups", deadline, body)
            except Busy:
                if not _pause(2, deadline):
                    raise

    def _if_warm(
        self, names: list[str], include: Sequence[str], exclude: Sequence[str], deadline: float
    ) -> Residency | None:
        unique = {name.rstrip("/"): name for name in names}
        outer = [name for key, name in unique.items() if not any(key.startswith(f"{other}/") for other in unique)]
        found = [_result(self._check(name, include, exclude, deadline), name) for name in outer]
        if not all(one.is_warm for one in found):
            return None
        return Residency(True, *map(sum, zip(*(astuple(one)[1:] for one in found), strict=True)))

    def _in_cluster(self, path: StrPath, deadline: float) -> str:
        return in_cluster(os.fspath(path), lambda: self._admin.ask("volumes", deadline)["volumes"])

    def _check(self, path: StrPath, include: Sequence[str], exclude: Sequence[str], deadline: float) -> Json:
        """Asks the gate until a check has ended that began after this call. A check leaves no record."""
        since = time.monotonic()
        query = {"include": "\n".join(_patterns(include)), "exclude": "\n".join(_patterns(exclude))}
        query["path"] = self._in_cluster(path, deadline)
        while True:
            age = time.monotonic() - since
            query["maxAgeMillis"] = str(int(age * 1000))
            run = self._admin.ask("gate?" + urlencode(query, quote_via=quote), deadline)
            if run["state"] == "not_found":
                raise NotFound(f"no bytes are at or below {path}")
            if run["state"] != "checking":
                return run
            if not _pause(min(0.1 + age / 2, 5), deadline):
                raise Unavailable(f"no check of {path} has ended within the timeout")


def _patterns(patterns: Sequence[str]) -> list[str]:
    return [patterns] if isinstance(patterns, str) else list(patterns)


def _result(run: Json, path: StrPath) -> Residency:
    log = logging.getLogger("blockring")
    if run.get("hasStaleNames"):
        log.warning("the bucket did not answer, so a new upload to %s is not counted", path)
    if run.get("links"):
        log.warning("symbolic links in %s were not followed, so a target elsewhere is not counted", path)
    return residency_of(run)


def _reason(run: Json) -> str:
    failure = "".join(f": {first['path']}: {first['reason']}" for first in run.get("firstFailures", [])[:1])
    return failure or (": the bucket did not answer" if run.get("hasStaleNames") else "")


def _pause(about: float, deadline: float) -> bool:
    """Sleeps, and returns whether time is left. The length varies, so that ranks do not ask together."""
    jitter = random.SystemRandom().uniform(0.5, 1.5)  # The job's seeded generator must not advance.
    time.sleep(max(0, min(about * jitter, deadline - time.monotonic())))
    return time.monotonic() < deadline
