import itertools
import os
import queue
import tempfile
import threading
import unittest
from pathlib import Path

from blockring import Prefetch

PATIENCE = 60


class PrefetchTest(unittest.TestCase):
    def tearDown(self):
        for thread in threading.enumerate():
            if thread.name == "blockring-prefetch":
                thread.join(PATIENCE)
                self.assertFalse(thread.is_alive(), "a thread has outlived its loop")

    def test_yields_the_same_items_in_each_epoch(self):
        for count in (0, 2, 3, 100):
            sampler = Prefetch(range(count), lambda _: os.devnull, ahead=3)
            self.assertEqual([list(range(count))] * 2, [list(sampler), list(sampler)])
            self.assertEqual(count, len(sampler))

    def test_reads_the_entries_of_a_directory(self):
        with tempfile.TemporaryDirectory() as folder:
            pipe = Path(folder, "sample")
            os.mkfifo(pipe)
            items = iter(Prefetch(os.scandir(folder)))
            next(items)
            writer = threading.Thread(target=pipe.write_bytes, args=[b""], daemon=True)  # It waits for a reader.
            writer.start()
            writer.join(PATIENCE)
            items.close()
            self.assertFalse(writer.is_alive())

    def test_stays_a_bounded_number_ahead_of_an_endless_sampler(self):
        sampler, read = itertools.count(), queue.Queue()
        items = iter(Prefetch(sampler, lambda item: read.put(item) or os.devnull, ahead=5))
        self.assertEqual(0, next(items))
        seen = set()
        while not seen >= {1, 2, 3, 4, 5}:
            seen.add(read.get(timeout=PATIENCE))
        self.assertEqual(6, next(sampler))

    def test_does_not_wait_for_a_read_and_skips_what_the_loop_has_passed(self):
        released, read = threading.Event(), queue.Queue()

        def hanging(item):
            read.put(item)
            released.wait()
            return os.devnull

        items = iter(Prefetch(itertools.count(), hanging, ahead=2, threads=1))
        next(items)
        read.get(timeout=PATIENCE)
        self.assertEqual(list(range(1, 100)), list(itertools.islice(items, 99)))
        released.set()
        self.assertEqual(100, read.get(timeout=PATIENCE))

    def test_goes_on_after_failures_and_logs_one(self):
        with tempfile.TemporaryDirectory() as folder, self.assertLogs("blockring") as log:
            pipe = Path(folder, "pipe")
            os.mkfifo(pipe)
            files = {1: Path(folder, "missing"), 2: Path(folder), 4: pipe}  # The items 0 and 3 raise a KeyError.
            items = iter(Prefetch(range(5), files.__getitem__, threads=1))
            self.assertEqual(0, next(items))
            writer = threading.Thread(target=pipe.write_bytes, args=(bytes(3 << 20),), daemon=True)
            writer.start()
            writer.join(PATIENCE)
            self.assertFalse(writer.is_alive(), "the last file was not read")
            self.assertEqual([1, 2, 3, 4], list(items))
        self.assertEqual(1, len(log.output))

    def test_raises_the_samplers_error_after_the_items_before_it(self):
        seen = []
        with self.assertRaises(ZeroDivisionError):
            for item in Prefetch((6 // n for n in (3, 2, 0)), lambda _: os.devnull):
                seen.append(item)
        self.assertEqual([2, 3], seen)
