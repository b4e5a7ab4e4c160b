#!/usr/bin/env python3
"""Draws README's chart from the output of all.sh: chart.py <results/VERSION.txt >measured.svg"""
import math
import re
import statistics
import sys

RESULTS = sys.stdin.read()
PEERS = ("JuiceFS", "s3fs")


def find(pattern):
    match = re.search(pattern, RESULTS, re.MULTILINE) or sys.exit(f"chart.py: nothing in the results matches {pattern}")
    return match[1]


def goal(name):
    return float(find(rf"^goal: {re.escape(name)} = ([\d.]+)"))


def cell(table, row, column):
    """A table is named by the start of its header. Column 0 follows the row's name. A spread gives its median."""
    cells = find(rf"^\| {table}.*\n(?:\|.*\n)*?\| {row} \|(.*)").split("|")
    return statistics.median(map(float, cells[column].replace(",", "").split("/")))


def fastest_peer(table, column):
    return min(cell(table, peer, column) for peer in PEERS)


def beside_fastest_peer(table, column):
    return fastest_peer(table, column) / cell(table, "Blockring", column)


def second_epoch(size):
    """The peers have no such epoch, so the median of their later ones stands in."""
    return fastest_peer(f"{size} samples", 4) / float(find(rf"^{size}, Blockring, the second epoch: ([\d.]+) s"))


def later_epoch(size, side="Blockring"):
    return 1 / max(goal(f"DLIO, a later epoch of {size} samples, time of {side} / {peer}") for peer in PEERS)


def beside_aistore(row):
    column = 0 if row.startswith("large") else 1  # MB/s or objects/s, whichever has more digits
    return cell("at the S3 port", row, column) / cell("at the S3 port", row, column + 3)


# Each bar has a label, and our speed divided by the peer's.
GROUPS = {
    "One server, beside JuiceFS": {
        "a warm large file": goal("local, speed / JuiceFS"),
        "a cold large file (or s3fs, if that is faster)": goal("cold stream, speed / the best other"),
        "cold files of 110 KB": goal("cold-small, blockring, speed / JuiceFS"),
        "saving 1 GiB": goal("save, speed / JuiceFS"),
        "saving files of 10 KB": goal("cp -r, speed / JuiceFS"),
    },
    "DLIO: three servers with TLS, beside the faster of JuiceFS and s3fs": {
        "the first epoch of large samples": beside_fastest_peer("large samples", 0),
        "the second epoch, which makes local copies": second_epoch("large"),
        "a later epoch of large samples": later_epoch("large"),
        "the same with the mount's file cache": later_epoch("large", "Blockring with a file cache"),
        "a later epoch of small samples": later_epoch("small"),
        "the first checkpoint": beside_fastest_peer("a checkpoint", 0),
        "a later checkpoint": beside_fastest_peer("a checkpoint", 1),
    },
    "The S3 port: three servers, beside three of AIStore": {
        f"{label}, {state}": beside_aistore(f"{size} objects, {state}")
        for size, label in (("large", "64 MiB"), ("small", "110 KB"))
        for state in ("cold", "warm, a server's first read", "warm, its second read")
    },
}
WIDTH, LINE, AXIS, REACH = 800, 24, 550, 180


def text(x, y, words, style=""):
    print(f'<text x="{x:.0f}" y="{y}" {style}>{words}</text>')


def bar(y, speed, doubling):
    """Twice the speed and half the speed get bars of the same length."""
    length = doubling * abs(math.log2(speed))
    left, colour = (AXIS, "#2563a8") if speed >= 1 else (AXIS - length, "#c2571a")
    print(f'<rect x="{left:.0f}" y="{y - 13}" width="{length:.0f}" height="16" fill="{colour}"/>')
    text(left + length + 6 if speed >= 1 else left - 52, y, f"{speed:.2f} ×")


def main():
    speeds = [speed for bars in GROUPS.values() for speed in bars.values()]
    doubling = REACH / max(1, *(abs(math.log2(speed)) for speed in speeds))
    height = (len(speeds) + 2) * LINE + len(GROUPS) * (LINE + 8)
    print(f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="14">')
    print(f'<rect width="{WIDTH}" height="{height}" fill="white"/>')
    y = LINE
    text(12, y, "The bars have a logarithmic scale.")
    text(AXIS - 10, y, "Blockring is slower", 'text-anchor="end"')
    text(AXIS + 10, y, "Blockring is faster")
    for title, bars in GROUPS.items():
        y += LINE + 8
        text(12, y, title, 'font-weight="bold"')
        for label, speed in bars.items():
            y += LINE
            text(24, y, label)
            bar(y, speed, doubling)
    print(f'<path d="M{AXIS} 8V{height - 8}" stroke="#555"/></svg>')


if __name__ == "__main__":
    main()
