#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""claim_data.py database|files|random DIRECTORY PERCENT: fills a claim.

At 100 percent, that is a SQLite database of 400 MB, 200,000 small text files, or 1 GiB that cannot be compressed.
"""
import os
import random
import sqlite3
import sys
from pathlib import Path


def reading(number: int) -> tuple[int, str, float, str]:
    return 1_800_000_000 + number, f"sensor-{number % 20}", random.gauss(20, 5), f"{random.getrandbits(64):x}" + " in range," * 12


def database(directory: Path, percent: int) -> None:
    with sqlite3.connect(directory / "readings.db") as db:
        db.execute("CREATE TABLE readings(time INTEGER, sensor TEXT, value REAL, note TEXT)")
        db.execute("CREATE INDEX by_sensor ON readings(sensor, time)")
        db.executemany("INSERT INTO readings VALUES (?, ?, ?, ?)", map(reading, range(20_000 * percent)))


def files(directory: Path, percent: int) -> None:
    """Half of them are in one directory."""
    for number in range(2000 * percent):
        folder = directory / ("all" if number % 2 else str(number // 200))
        folder.mkdir(exist_ok=True)
        (folder / f"reading-{number}.txt").write_text("\n".join(str(reading(number)) for _ in range(1 + number % 10)))


def noise(directory: Path, percent: int) -> None:
    with open(directory / "video", "wb") as file:
        for _ in range(1024 * percent // 100):
            file.write(os.urandom(1 << 20))


{"database": database, "files": files, "random": noise}[sys.argv[1]](Path(sys.argv[2]), int(sys.argv[3]))
