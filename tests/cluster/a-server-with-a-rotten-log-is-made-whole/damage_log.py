# SPDX-License-Identifier: GPL-2.0-or-later
"""damage_log.py STORE: flips a bit in an entry that the database lacks and that several batches follow, and prints its index.
Prints nothing if the newest segment has no such entry. The layouts are those of docs/formats.md."""
import collections
import shutil
import sqlite3
import struct
import sys
import tempfile
from pathlib import Path

Record = collections.namedtuple("Record", "offset batch index")


def applied_index(store):
    current = Path(store, "current")
    name = current.read_text() if current.exists() else "state.db"
    with tempfile.TemporaryDirectory() as copy:  # Opening the original would checkpoint its WAL.
        for path in Path(store).glob(name + "*"):
            shutil.copy(path, copy)
        value, = sqlite3.connect(f"{copy}/{name}").execute("SELECT v FROM meta WHERE k = 2").fetchone()
    return struct.unpack_from("<Q", value, 4)[0]


def records_of(segment):
    records, offset = [], 512
    while offset + 48 <= len(segment) and struct.unpack_from("<I", segment, offset + 8)[0] == 0x00C0DA1E:
        length, batch, index = struct.unpack_from("<IQQ", segment, offset + 12)
        padding, = struct.unpack_from("<H", segment, offset + 46)
        if records and batch < records[-1].batch:
            break
        records.append(Record(offset, batch, index))
        offset += 48 + (length + 7) // 8 * 8 + padding
    return records


def main(store):
    newest = max(Path(store, "log").iterdir(), key=lambda path: struct.unpack_from("<Q", path.read_bytes(), 24)[0])
    segment = bytearray(newest.read_bytes())
    records, applied = records_of(segment), applied_index(store)
    candidates = [record for record in records if record.index > applied and record.batch < records[-1].batch - 4]
    if candidates:
        segment[candidates[-1].offset + 40] ^= 0x10
        newest.write_bytes(segment)
        print(candidates[-1].index)


main(sys.argv[1])
