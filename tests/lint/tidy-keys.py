"""tidy-keys.py BUILD SETTINGS: prints "KEY FILE" for each C file that standard input names; for tidy.sh.

The key is a hash of SETTINGS, of the file's compile commands in the folder BUILD, and of the file and all files that it
includes with quotes, directly or not. Conditions of the preprocessor are ignored, which can only add files. The paths
are relative, so that a file has the same key in each clone.
"""
import collections
import functools
import hashlib
import json
import os
import re
import sys

build, settings = sys.argv[1:]


@functools.cache
def read(path):
    with open(path, "rb") as file:
        return file.read()


@functools.cache
def included_by(path):
    names = re.findall(rb'^\s*#\s*include\s*"([^"]+)"', read(path), re.MULTILINE)
    folder = os.path.dirname(path)
    folders = [".", folder, build, os.path.join(build, folder)]  # the last two have generated files
    paths = [os.path.relpath(os.path.join(folder, name.decode())) for name in names for folder in folders]
    return [path for path in paths if os.path.isfile(path)]


def inputs_of(source):
    found, left = {source}, [source]
    while left:
        new = set(included_by(left.pop())) - found
        found |= new
        left += new
    return sorted(found)


commands = collections.defaultdict(list)
for entry in json.loads(read(os.path.join(build, "compile_commands.json"))):
    command = entry["command"].replace(os.getcwd(), ".")
    commands[os.path.relpath(os.path.join(entry["directory"], entry["file"]))].append(command)

for source in sys.stdin.read().splitlines():
    texts = [(path, hashlib.sha256(read(path)).hexdigest()) for path in inputs_of(source)]
    print(hashlib.sha256(json.dumps([settings, commands[source], texts]).encode()).hexdigest(), source)
