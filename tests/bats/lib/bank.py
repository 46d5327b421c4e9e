"""A SQLite database whose transactions keep the sum of its accounts at 0.

bank.py create DB MODE      creates it with this journal mode
bank.py transfer DB STOP    commits transactions until the file STOP exists, and prints their number
bank.py check DB            prints "ok" or the fault, "journal" or "alone", and the number of transactions
"""
import os
import random
import sqlite3
import sys

ACCOUNTS = 1000


def create(db, mode):
    assert db.execute(f"PRAGMA journal_mode = {mode}").fetchone() == (mode,)
    db.execute("BEGIN")
    db.execute("CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance, note)")
    db.execute("CREATE INDEX by_balance ON accounts (balance)")
    db.executemany("INSERT INTO accounts VALUES (?, 0, randomblob(1000))", ((i,) for i in range(ACCOUNTS)))
    db.execute("COMMIT")


def transfer(db, stop):
    # With a small cache, pages are written before the commit. With a short log, checkpoints are frequent.
    db.execute("PRAGMA cache_size = 5")
    db.execute("PRAGMA wal_autocheckpoint = 100")
    random.seed(1)
    transactions = 0
    while not os.path.exists(stop):
        db.execute("BEGIN")
        amount = random.randrange(1, 1000)
        for sign in [1] * 10 + [-1] * 10:
            db.execute("UPDATE accounts SET balance = balance + ?, note = randomblob(?) WHERE id = ?",
                       (sign * amount, random.randrange(1, 2000), random.randrange(ACCOUNTS)))
        transactions += 1
        db.execute(f"PRAGMA user_version = {transactions}")
        db.execute("COMMIT")
    print(transactions)


def check(db, path):
    has_journal = os.path.exists(path + "-journal") or os.path.exists(path + "-wal")
    result, = db.execute("PRAGMA integrity_check").fetchone()
    totals = db.execute("SELECT count(*), sum(balance) FROM accounts").fetchone()
    if totals != (ACCOUNTS, 0):
        result = f"the number and the sum of the accounts are {totals}"
    print(result, "journal" if has_journal else "alone", *db.execute("PRAGMA user_version").fetchone())


def main(command, path, argument=None):
    db = sqlite3.connect(path, isolation_level=None)
    if command == "create":
        create(db, argument)
    elif command == "transfer":
        transfer(db, argument)
    else:
        check(db, path)
    db.close()


main(*sys.argv[1:])
