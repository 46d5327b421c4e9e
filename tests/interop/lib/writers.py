"""Writers of one folder on several hosts, and the judge of the result; for merge_chaos.bats.

writers.py create FOLDER                    creates the databases and the git repository
writers.py once FOLDER LOG HOST             changes each of them, and one file, and fails if that fails
writers.py write FOLDER LOG HOST SEED STOP  makes random changes until the file STOP exists
writers.py judge FOLDER LOG...              prints the faults of a copy of the folder, and fails if there are any

Each write has a token that no other one has. A line of a log is "WHAT TOKEN PATH", where WHAT is:

wrote, row, commit   the token is in a file, a database or a commit, and fsync has acknowledged that
saw                  the writer has read the token, and is about to overwrite or delete it
ended                it has done so, and fsync has acknowledged that
"""
import contextlib
import glob
import os
import random
import sqlite3
import subprocess
import sys
import time
import uuid

DATABASES = {"journal.db": "delete", "wal.db": "wal"}
FOLDERS = [".", "a", "b"]
SHARED_NAMES = ["one.txt", "two.txt"]
TOKEN_BYTES = 24


def git(*arguments):
    settings = ["user.name=writer", "user.email=writer@example.org", "core.fsync=all", "gc.auto=0",
                "maintenance.auto=false", "init.defaultBranch=main"]
    options = [word for setting in settings for word in ("-c", setting)]
    return subprocess.run(["git", *options, *arguments], check=True, text=True, stdout=subprocess.PIPE).stdout


@contextlib.contextmanager
def opened(path, flags):
    fd = os.open(path, flags, 0o644)
    try:
        yield fd
    finally:
        os.close(fd)


def create(folder):
    os.mkdir(folder)
    for name, mode in DATABASES.items():
        with contextlib.closing(sqlite3.connect(f"{folder}/{name}", isolation_level=None)) as db:
            assert db.execute(f"PRAGMA journal_mode = {mode}").fetchone() == (mode,)
            db.execute("CREATE TABLE rows (id INTEGER PRIMARY KEY, token UNIQUE, previous, padding)")
    git("init", "-q", "--template=", f"{folder}/repo")
    git("-C", f"{folder}/repo", "commit", "-q", "--allow-empty", "-m", "first")


class Writer:
    def __init__(self, folder, log, host, seed=0):
        self.folder = folder
        self.log = open(log, "a", buffering=1)
        self.host = host
        self.random = random.Random(f"{seed} {host}")

    def note(self, what, token, path):
        print(what, token, os.path.normpath(path), file=self.log)

    def token(self):
        return f"{self.host}-{uuid.uuid4().hex}"[:TOKEN_BYTES]

    def files_in(self, sub):
        names = sorted(os.listdir(f"{self.folder}/{sub}"))
        return [f"{sub}/{name}" for name in names if name.endswith(".txt")]

    def put(self, path):
        """Reads and overwrites through one descriptor, so that it cannot replace a text that it has not seen."""
        token = self.token()
        with contextlib.suppress(FileExistsError):
            os.mkdir(f"{self.folder}/{os.path.dirname(path)}")
        with opened(f"{self.folder}/{path}", os.O_RDWR | os.O_CREAT) as fd:
            old = os.read(fd, TOKEN_BYTES).decode()
            if old:
                self.note("saw", old, path)
            os.pwrite(fd, token.encode(), 0)
            os.fsync(fd)
        self.note("wrote", token, path)
        if old:
            self.note("ended", old, path)

    def delete(self, path):
        """Moves the file to a name of its own first, for the same reason."""
        private = f"{self.folder}/{self.token()}.trash"
        os.rename(f"{self.folder}/{path}", private)
        with open(private) as file:
            old = file.read() or "empty"
        self.note("saw", old, path)
        os.unlink(private)
        with opened(self.folder, os.O_RDONLY) as fd:
            os.fsync(fd)
        self.note("ended", old, path)

    def change_shared(self):
        self.put(f"{self.random.choice(FOLDERS)}/{self.random.choice(SHARED_NAMES)}")

    def add_file(self):
        self.put(f"{self.random.choice(FOLDERS)}/{self.token()}.txt")

    def change_any(self):
        for path in self.some_file():
            self.put(path)

    def delete_any(self):
        for path in self.some_file():
            self.delete(path)

    def rename_any(self):
        for path in self.some_file():
            os.rename(f"{self.folder}/{path}", f"{self.folder}/{self.token()}.txt")

    def some_file(self):
        files = self.files_in(self.random.choice(FOLDERS))
        return self.random.sample(files, min(1, len(files)))

    def delete_folder(self):
        sub = self.random.choice(FOLDERS[1:])
        for path in self.files_in(sub):
            self.delete(path)
        os.rmdir(f"{self.folder}/{sub}")

    def insert(self, name, closes):
        """A database that is not closed keeps its write-ahead log."""
        token = self.token()
        db = sqlite3.connect(f"file:{self.folder}/{name}?mode=rw", uri=True, isolation_level=None)
        db.execute("PRAGMA synchronous = EXTRA")
        db.execute("INSERT INTO rows (token, previous, padding) "
                   "VALUES (?, (SELECT token FROM rows ORDER BY id DESC LIMIT 1), randomblob(5000))", (token,))
        self.note("row", token, name)
        if not closes:
            os._exit(0)
        db.close()

    def insert_in_child(self, name, closes):
        """SQLite maps a file, so the end of the mount can kill the process."""
        child = os.fork()
        if child == 0:
            try:
                self.insert(name, closes)
            except sqlite3.Error as error:
                print(time.strftime("%T"), name, error, flush=True)
                os._exit(1)
            os._exit(0)
        if os.waitpid(child, 0)[1] != 0:
            raise OSError(f"no row was added to {name}")

    def insert_any(self):
        self.insert_in_child(self.random.choice(sorted(DATABASES)), self.random.random() < 0.5)

    def commit(self):
        repo, token = f"{self.folder}/repo", self.token()
        # A git that has failed leaves its locks, and tells the user to remove them.
        for lock in glob.glob(f"{repo}/.git/*.lock") + glob.glob(f"{repo}/.git/refs/heads/*.lock"):
            os.unlink(lock)
        with opened(f"{repo}/{token}", os.O_RDWR | os.O_CREAT) as fd:
            os.write(fd, token.encode())
        git("-C", repo, "add", token)
        git("-C", repo, "commit", "-q", "-m", token)
        self.note("commit", token, "repo")

    def store(self):
        subprocess.run(["timeout", "3", "sync", self.folder], check=True)

    def once(self):
        self.put(f"./{SHARED_NAMES[0]}")
        for name in DATABASES:
            self.insert_in_child(name, closes=False)
        self.commit()

    def write(self, stop):
        weights = {self.change_shared: 6, self.add_file: 4, self.change_any: 2, self.delete_any: 2, self.rename_any: 1,
                   self.delete_folder: 0.5, self.insert_any: 3, self.commit: 1, self.store: 3}
        while not os.path.exists(stop):
            step, = self.random.choices(list(weights), list(weights.values()))
            try:
                step()
            except (OSError, subprocess.CalledProcessError) as error:
                print(time.strftime("%T"), step.__name__, error, flush=True)
            # The long pauses let versions be stored and merged while the writers run.
            time.sleep(self.random.choice([0.02] * 10 + [0.3] * 3 + [3]))


def file_faults(folder, notes):
    found = set()
    for path in glob.glob("**/*.txt", root_dir=folder, recursive=True) + glob.glob("*.trash", root_dir=folder):
        with open(f"{folder}/{path}") as file:
            found.add((file.read(), path))
    excused = {token for token, _ in found | notes["saw"]}
    for token, path in notes["wrote"]:
        if token not in excused:
            yield f"the write {token} to {path} is lost"
    # Two members can make the same conflict copy, which can therefore come back.
    for token, path in found & notes["ended"]:
        if ".conflict-" not in path:
            yield f"{path} has {token} again, which was overwritten or deleted"


def database_faults(folder, notes, name):
    tokens = set()
    copies = glob.glob(f"{folder}/{name.removesuffix('.db')}*.db")
    if len(copies) < 2:
        yield f"{name} has no conflict copy"
    for path in copies:
        try:
            with contextlib.closing(sqlite3.connect(path)) as db:
                result, = db.execute("PRAGMA integrity_check").fetchone()
                rows = db.execute("SELECT token, previous FROM rows ORDER BY id").fetchall()
        except sqlite3.Error as error:
            result, rows = error, []
        if result != "ok":
            yield f"{path} is damaged: {result}"
        if any(row[1] != before[0] for before, row in zip([(None,)] + rows, rows)):
            yield f"{path} has rows of several copies"
        tokens.update(token for token, _ in rows)
    for token, path in notes["row"]:
        if path == name and token not in tokens:
            yield f"the row {token} is in no copy of {name}"


def git_faults(folder, notes):
    tokens = set()
    copies = [entry.path for entry in os.scandir(f"{folder}/repo") if entry.is_dir()]
    if len(copies) < 2:
        yield ".git has no conflict copy"
    for path in copies:
        try:
            git("--git-dir", path, "fsck", "--full", "--no-dangling")
            tokens.update(git("--git-dir", path, "log", "--branches", "--format=%s").split())
        except subprocess.CalledProcessError as error:
            yield f"{path} is damaged: {error.stdout}"
    for token, _ in notes["commit"]:
        if token not in tokens:
            yield f"the commit {token} is on no branch of any copy"


def judge(folder, *logs):
    notes = {what: set() for what in ("wrote", "row", "commit", "saw", "ended")}
    for log in logs:
        with open(log) as file:
            for what, token, path in map(str.split, file):
                notes[what].add((token, path))
    faults = [*file_faults(folder, notes), *git_faults(folder, notes)]
    for name in DATABASES:
        faults += database_faults(folder, notes, name)
    if faults:
        sys.exit("\n".join(faults))
    print(f"{len(notes['wrote'])} writes, {len(notes['row'])} rows, {len(notes['commit'])} commits")


def main(command, *arguments):
    if command == "create":
        create(*arguments)
    elif command == "once":
        Writer(*arguments).once()
    elif command == "write":
        Writer(*arguments[:-1]).write(arguments[-1])
    else:
        judge(*arguments)


main(*sys.argv[1:])
