#!/usr/bin/env python3
"""Draws README's chart from the output of all.sh: chart.py <results/VERSION.txt >measured.svg"""
import math
import re
import sys

LATER_EPOCH = "DLIO, a later epoch of {} samples, time of Blockring{} / JuiceFS"
# Each bar has a label and the name of its "goal:" line. A name without "speed" is that of a time.
GROUPS = {
    "One server, beside JuiceFS": {
        "a warm large file": "local, speed / JuiceFS",
        "a cold large file (or s3fs, if that is faster)": "cold stream, speed / the best other",
        "cold files of 110 KB": "cold-small, blockring, speed / JuiceFS",
        "saving 1 GiB": "save, speed / JuiceFS",
        "saving files of 10 KB": "cp -r, speed / JuiceFS",
    },
    "DLIO: three servers with TLS, beside JuiceFS on one": {
        "a later epoch of large samples": LATER_EPOCH.format("large", ""),
        "the same with the mount's file cache": LATER_EPOCH.format("large", " with a file cache"),
        "a later epoch of small samples": LATER_EPOCH.format("small", ""),
        "a checkpoint": "DLIO, a later checkpoint, time of Blockring / JuiceFS",
    },
    "The S3 port: three servers, beside three of AIStore": {
        "warm objects of 64 MiB": "large objects, warm, a server's first read, speed / AIStore",
        "warm objects of 110 KB": "small objects, warm, a server's first read, speed / AIStore",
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
    figures = dict(re.findall(r"^goal: (.+) = ([\d.]+) \(", sys.stdin.read(), re.MULTILINE))
    goals = [goal for bars in GROUPS.values() for goal in bars.values()]
    if missing := [goal for goal in goals if goal not in figures]:
        sys.exit(f"chart.py: the results lack the goals {missing}")
    speeds = {goal: float(figures[goal]) ** (1 if "speed" in goal else -1) for goal in goals}
    doubling = REACH / max(1, *(abs(math.log2(speed)) for speed in speeds.values()))
    height = (len(goals) + 2) * LINE + len(GROUPS) * (LINE + 8)
    print(f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="14">')
    print(f'<rect width="{WIDTH}" height="{height}" fill="white"/>')
    y = LINE
    text(AXIS - 10, y, "Blockring is slower", 'text-anchor="end"')
    text(AXIS + 10, y, "Blockring is faster")
    for title, bars in GROUPS.items():
        y += LINE + 8
        text(12, y, title, 'font-weight="bold"')
        for label, goal in bars.items():
            y += LINE
            text(24, y, label)
            bar(y, speeds[goal], doubling)
    print(f'<path d="M{AXIS} 8V{height - 8}" stroke="#555"/></svg>')


if __name__ == "__main__":
    main()
