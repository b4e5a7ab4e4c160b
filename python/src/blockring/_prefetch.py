import logging
import os
import threading
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sized
from typing import Any, cast

LOG = logging.getLogger("blockring")


class Prefetch[T]:
    """Yields a sampler's items unchanged, while threads read the files of the next ones through a mount.

    `path` gives an item's file, and is called in those threads. Without it the items are the files.
    The loop never waits for a read. A failed read is logged, once for each pass over the sampler.
    """

    def __init__(
        self, sampler: Iterable[T], path: Callable[[T], str | os.PathLike[str]] = cast(Any, os.fspath),
        *, ahead: int = 64, threads: int = 4,
    ) -> None:  # fmt: skip
        if ahead < 1 or threads < 1:
            raise ValueError(f"ahead is {ahead} and threads is {threads}, but both must be at least 1")
        self.sampler = sampler
        self._path, self._ahead, self._threads = path, ahead, threads

    def __len__(self) -> int:
        return len(cast(Sized, self.sampler))

    def __iter__(self) -> Iterator[T]:
        readers = _Readers(self._path, self._ahead, self._threads)
        window: deque[T] = deque()
        failure = None
        try:
            items = iter(self.sampler)
            while True:
                try:
                    window.append(next(items))
                except StopIteration:
                    break
                except Exception as e:  # The loop gets the sampler's own error after the items before it.
                    failure = e
                    break
                readers.offer(window[-1])
                if len(window) > self._ahead:
                    yield window.popleft()
            yield from window
            if failure is not None:
                raise failure
        finally:
            readers.close()


class _Readers[T]:
    def __init__(self, path: Callable[[T], str | os.PathLike[str]], ahead: int, threads: int) -> None:
        self._path = path
        self._queue: deque[T] = deque(maxlen=ahead)  # When the threads lag, items that the loop has reached drop out.
        self._changed = threading.Condition()
        self._is_closed = False
        self._first_failure = threading.Lock()
        try:
            for _ in range(threads):  # They are daemons, so that a read that hangs cannot keep Python from ending.
                threading.Thread(target=self._run, name="blockring-prefetch", daemon=True).start()
        except RuntimeError as e:
            self._warn(e)

    def offer(self, item: T) -> None:
        with self._changed:
            self._queue.append(item)
            self._changed.notify()

    def close(self) -> None:
        with self._changed:
            self._is_closed = True
            self._changed.notify_all()

    def _run(self) -> None:
        buffer = bytearray(1 << 20)
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._queue or self._is_closed)
                if self._is_closed:
                    return
                item = self._queue.popleft()
            try:
                with open(self._path(item), "rb", buffering=0) as file:
                    while not self._is_closed and file.readinto(buffer):
                        pass
            except Exception as e:
                self._warn(e)

    def _warn(self, failure: Exception) -> None:
        if self._first_failure.acquire(blocking=False):
            LOG.warning("a file was not prefetched, and further failures of this pass are not logged: %s", failure)
