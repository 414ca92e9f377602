# SPDX-License-Identifier: GPL-2.0-or-later
"""sqlite.py write|check DIRECTORY: transfers between the accounts of a SQLite database in WAL mode, or a check that they add up."""
import random
import sqlite3
import sys
import time

ACCOUNTS = 50_000
db = sqlite3.connect(sys.argv[2] + "/bank.db")


def write():
    """Checkpoints are so frequent that even a quick copy of the files is torn."""
    db.executescript("""PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 8;
        CREATE TABLE IF NOT EXISTS accounts(id INTEGER PRIMARY KEY, balance, note);
        CREATE INDEX IF NOT EXISTS by_balance ON accounts(balance); CREATE TABLE IF NOT EXISTS transfers(amount)""")
    db.executemany("INSERT OR IGNORE INTO accounts VALUES (?, 0, ?)", ((i, f"account {i} " * 10) for i in range(ACCOUNTS)))
    db.commit()
    open(sys.argv[2] + "/started", "w").close()
    while True:
        amount = random.randrange(1, 1000)
        with db:
            db.execute("UPDATE accounts SET balance = balance + ? WHERE id = ?", (amount, random.randrange(ACCOUNTS)))
            db.execute("INSERT INTO transfers VALUES (?)", (amount,))
        time.sleep(0.002)


def check():
    assert db.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    count, total = db.execute("SELECT count(*), sum(amount) FROM transfers").fetchone()
    assert db.execute("SELECT count(*), sum(balance) FROM accounts").fetchone() == (ACCOUNTS, total)
    print("consistent after", count)


(write if sys.argv[1] == "write" else check)()
