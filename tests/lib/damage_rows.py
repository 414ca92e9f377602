#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""damage_rows.py DATA_DIR KEY...: flips one bit in the value of each row of a stopped server, and leaves its checksum.

SQLite finds the row: the bytes of a key also occur in the index and in unused parts of the file.
"""
import sqlite3
import sys

database = sqlite3.connect(f"{sys.argv[1]}/store/state.db")
for key in sys.argv[2:]:
    row = database.execute("SELECT value FROM object WHERE key = ?", (key,)).fetchone()
    if row is None:
        sys.exit(f"FAILED: the database has no row {key}")
    value = bytearray(row[0])
    value[len(value) // 2] ^= 0x10
    database.execute("UPDATE object SET value = ? WHERE key = ?", (value, key))
database.commit()
database.close()
