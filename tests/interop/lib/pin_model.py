"""pin_model.py PROJECT MOUNT REST_URL SCRATCH: writes each option in each way, to an existing pin and to an absent one.

A write must give the pin of the model below, which follows pinfs-tree(7), or fail and change nothing. It may fail only
if the model says so, or if REFUSALS lists it. The cluster needs two peers that can pin.

Each option in the sources, and each line of a batch, input format and import method in the manual, must have its cases.
"""
import base64
import calendar
import collections
import csv
import hashlib
import io
import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

PROJECT, MOUNT, REST, SCRATCH = Path(sys.argv[1]), sys.argv[2], sys.argv[3], sys.argv[4]
DAY = 86400
NEVER = '0001-01-01T00:00:00Z'
Y2100 = '2100-01-01T00:00:00Z'
ORIGIN = '/ip4/127.0.0.1/tcp/4001/p2p/12D3KooWGC6TvWhfapngvX6wvJHMYvKpDMXPb3ZnCZ6dMoaMtimQ'
MIN, MAX = 'replication_factor_min', 'replication_factor_max'
DEFAULTS = {'name': '', MIN: -1, MAX: -1, 'expire_at': None, 'metadata': {}, 'mode': 'recursive', 'shard_size': 0, 'origins': []}
START = {'name': 'site', MIN: 1, MAX: 2, 'expire_in': '9d', 'metadata': {'customer': 'acme', 'plan': 'free'}, 'shard_size': 5}

# ---- the changes ----

ALIASES = {'title': 'name', 'file_name': 'name', 'file': 'name', 'label': 'name', 'replication_min': MIN, 'replication_max': MAX,
           'replication_factor': 'replication', 'meta': 'metadata', 'key_values': 'metadata'}
MISSPELLED = ['expires_at', 'expires_in', 'replicas', 'ttl', 'nmae', 'metdata']
CHANGES = [
    ('name', 'new'), ('name', ''), ('name', None), ('name', 'a,"'),
    ('title', 'new'), ('file_name', 'new'), ('file', 'new'), ('label', 'new'),
    ('replication', 1), ('replication', 2), ('replication', -1), ('replication', None), (MIN, 2), (MAX, 1),
    ('replication_factor', 2), ('replication_min', 2), ('replication_max', 1), ('user_allocations', ['host2']),
    ('expire_in', '365d'), ('expire_in', 'never'), ('expire_at', Y2100), ('expire_at', NEVER), ('expire_at', 'never'), ('expire_at', None),
    ('metadata', {'plan': 'pro'}), ('metadata', {'plan': None}), ('metadata', {'plan': ''}), ('metadata', {}), ('metadata', None),
    ('meta-plan', 'pro'), ('meta-new', 'x'), ('meta', {'plan': 'pro'}), ('key_values', {'plan': 'pro'}),
    ('mode', 'direct'), ('shard_size', 7), ('origins', [ORIGIN]),
    ('expires_at', Y2100), ('expires_in', '365d'), ('replicas', 2), ('ttl', '365d'), ('nmae', 'new'), ('metdata', {'plan': 'pro'}),
]
# These keys name the pin, describe its state, or copy another pin. "everywhere" is only in dumps of IPFS Cluster 0.3.
NO_OPTIONS = {'cid', 'hash', 'ipfs_pin_hash', 'type', 'allocations', 'max_depth', 'reference', 'timestamp', 'created', 'date_pinned',
              'pin_update', 'everywhere'}

# ---- the model ----

FAILS = 'a failure'
After = collections.namedtuple('After', 'seconds')  # an expiry that counts from the write


def unix_time(text):
    return None if text in (NEVER, 'never') else calendar.timegm(time.strptime(text, '%Y-%m-%dT%H:%M:%SZ'))


def with_option(pin, key, value, merges):
    """Returns the pin with one option set. With merges, the metadata is a JSON Merge Patch."""
    pin, key = dict(pin), ALIASES.get(key, key)
    if key.startswith('meta-'):
        pin['metadata'] = {**pin['metadata'], key.removeprefix('meta-'): value}
    elif key == 'metadata' and merges and value is not None:
        pin[key] = {label: text for label, text in {**pin[key], **value}.items() if text is not None}
    elif key == 'metadata':
        pin[key] = {label: text or '' for label, text in (value or {}).items()}
    elif key == 'replication':
        pin[MIN] = pin[MAX] = value or -1
    elif key in (MIN, MAX):
        pin[key] = value
        if not 1 <= pin[MIN] <= pin[MAX]:
            pin[MIN] = pin[MAX] = value
    elif key == 'expire_in':
        pin['expire_at'] = None if value == 'never' else After(int(value.removesuffix('d')) * DAY)
    elif key == 'expire_at':
        pin[key] = value and unix_time(value)
    elif key != 'user_allocations':  # That list is not stored.
        pin[key] = DEFAULTS[key] if value is None else value
    return pin


def expected(way, before, key, value):
    """Returns the pin after the write, None for no pin, or FAILS.

    The rules of the ways are:
      replace    The pin gets the option, and the defaults for the others.
      rewrite    The whole pin is written back with the option.
      wide       The same, as a row of a table.
      list       An existing pin keeps the other options.
      edit       The same with a JSON Merge Patch, which fails for an absent pin.
      if pinned, if absent   An edit or a replacement that is otherwise skipped.
      unpin, unpin if pinned, refuse   The option does not matter.
    """
    rule, is_import = way.rule, way.name.startswith('import')
    base = before if before and rule in ('rewrite', 'wide', 'list', 'edit', 'if pinned') else DEFAULTS
    is_skipped = (rule == 'if absent' and before) or (rule == 'if pinned' and not before)
    if rule == 'refuse' or (rule in ('edit', 'unpin') and not before):
        return FAILS
    if rule.startswith('unpin'):
        return None
    if (rule, key) == ('wide', 'ttl'):  # This heading is skipped beside a column expire_at.
        return before
    if key in MISSPELLED and not is_import:
        return FAILS
    if is_skipped:
        return before
    if key in MISSPELLED:  # An import skips unknown keys, which a newer release may have written.
        return base
    if rule == 'rewrite' and ALIASES.get(key) == 'metadata':  # The entries of two objects add up.
        return with_option(base, key, value, True)
    if rule == 'rewrite' and is_import and (key in ALIASES or key == 'mode'):  # The own key counts, and so does max_depth.
        return before
    if rule == 'rewrite' and (key, value) == ('replication', None):  # null sets nothing in a document.
        return before
    if rule == 'list' and before and key == 'mode':  # "direct leaves a recursive pin as it is"
        return before
    return with_option(base, key, value, rule in ('edit', 'if pinned'))


def is_as_expected(pin, wanted, began, ended):
    if isinstance(wanted, dict) and isinstance(wanted['expire_at'], After) and pin and pin['expire_at']:
        if began - 1 <= pin['expire_at'] - wanted['expire_at'].seconds <= ended:
            wanted = {**wanted, 'expire_at': pin['expire_at']}
    return pin == wanted


# ---- reading and writing ----

def document(cid):
    """Returns the file of the pin as an object, or None if there is no such pin."""
    try:
        return json.loads(Path(f'pins/{cid}.json').read_text())
    except FileNotFoundError:
        return None


def options_of(pin):
    return pin and {**{key: pin[key] or DEFAULTS[key] for key in DEFAULTS}, 'expire_at': unix_time(pin['expire_at'])}


def write(path, text):
    try:
        Path(path).write_text(text + '\n')
    except OSError:
        return False
    return True


def shell(command, text=''):
    """Runs a command, for which the file $IN has the text."""
    Path(SCRATCH).write_text(text + '\n')
    status = subprocess.run(['bash', '-o', 'pipefail', '-c', command], env={**os.environ, 'IN': SCRATCH}, stdin=subprocess.DEVNULL,
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=120, check=False).returncode
    assert status != 127, f'a program is missing: {command}'
    return status == 0


def post(path, text=''):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(REST + path, text.encode(), timeout=120) as reply:
            reply.read()
    except urllib.error.HTTPError:
        return False
    return True


def batch(text):
    return write('batch', text)


def imports(method, text):
    return write('state/import', json.dumps({'import': {'method': method}}) + '\n' + text)


def table(row):
    text = io.StringIO()
    csv.writer(text, lineterminator='\n').writerows([row.keys(), row.values()])
    return text.getvalue()


class Case:
    """One change of one pin, in the forms in which the ways write it."""
    numbers = itertools.count()

    def __init__(self, key, value, is_pinned):
        digest = hashlib.sha256(b'model %d' % next(self.numbers)).digest()
        self.cid = 'b' + base64.b32encode(bytes([1, 0x55, 0x12, 0x20]) + digest).decode().lower().rstrip('=')
        self.key, self.value, self.is_pinned = key, value, is_pinned
        self.file = f'pins/{self.cid}.json'
        self.options = json.dumps({key: value})
        self.object = {'cid': self.cid, key: value}
        self.query = urllib.parse.urlencode({key: value})
        self.jq = 'jq ' + shlex.quote(f'.[{json.dumps(key)}] = {json.dumps(value)}') + ' ' + self.file

    def __str__(self):
        return f'{self.key}={json.dumps(self.value)}' + ('' if self.is_pinned else ' (absent)')

    def first(self, indent=None):
        """Returns the whole pin with the option as its first key."""
        others = {key: value for key, value in document(self.cid).items() if key != self.key}
        return json.dumps({self.key: self.value, **others}, indent=indent)

    def last(self):
        return json.dumps({**document(self.cid), self.key: self.value})

    def row(self):
        """Returns the pin with the option, as a spreadsheet has it."""
        pin = document(self.cid)
        return {**{key: pin[key] for key in ('cid', 'name', MIN, MAX, 'expire_at')},
                **{'meta-' + label: text for label, text in pin['metadata'].items()}, self.key: self.value}

    def dump(self):
        """Returns all pins, of which this one has the option."""
        others = [line for line in Path('state/export').read_text().splitlines() if self.cid not in line]
        return '\n'.join([*others, self.last()])


# ---- the ways ----

def is_plain(case):
    return isinstance(case.value, (str, int)) and case.value != ''


def is_cell(case):
    return is_plain(case) and case.key not in ('replicas', 'expires_at', 'expires_in')  # Tables know these headings.


def is_wide_cell(case):
    return is_cell(case) and case.key not in ALIASES


def is_renaming(case):
    return (case.key, case.value) == ('name', 'new')


def is_in_dialog(case):
    return is_plain(case) and case.value != NEVER and case.key in ('name', 'replication', MIN, MAX, 'expire_in', 'expire_at')


# "form" is the term of pinfs-tree(7) for what the way writes. "takes" selects the changes that the way can express.
Way = collections.namedtuple('Way', 'name form rule run takes', defaults=[lambda case: True])
VIM = shutil.which('vim') or 'vim.tiny'
EDIT, REPLACE, SKIP = 'CID {options}', '+CID, +CID {options}', '=CID {options}, -=CID'
LISTED = 'CID, CID NAME, CID recursive NAME, CID direct'
WAYS = [
    Way('echo > pins/', None, 'replace', lambda case: write(case.file, case.options)),
    Way('rename to pins/', None, 'replace', lambda case: shell(f'cp $IN pins/.new && mv pins/.new {case.file}', case.options)),
    Way('editor, first line', None, 'rewrite',
        lambda case: shell(f'{VIM} -u NONE -i NONE -n -es -c %d -c "0r $IN" -c wq {case.file}', case.first(indent=4))),
    Way('jq, cp', None, 'rewrite', lambda case: shell(f'{case.jq} >$IN && cp $IN {case.file}')),
    Way('jq | sponge', None, 'rewrite', lambda case: shell(f'{case.jq} | sponge {case.file}')),
    Way('jq, rename', None, 'rewrite', lambda case: shell(f'cp $IN pins/.new && mv pins/.new {case.file}', case.last())),
    Way('+CID {}', REPLACE, 'replace', lambda case: batch(f'+{case.cid} {case.options}')),
    Way('+CID {whole}', REPLACE, 'rewrite', lambda case: batch(f'+{case.cid} {case.last()}')),
    Way('?CID {}', '?CID {options}', 'if absent', lambda case: batch(f'?{case.cid} {case.options}')),
    Way('CID {}', EDIT, 'edit', lambda case: batch(f'{case.cid} {case.options}\n# end')),
    Way('CID<tab>{}', EDIT, 'edit', lambda case: batch(f'{case.cid}\t{case.options}')),
    Way('pins/CID.json {}', EDIT, 'edit', lambda case: batch(f'{case.file} {case.options}')),
    Way('=CID {}', SKIP, 'if pinned', lambda case: batch(f'={case.cid} {case.options}')),
    Way('-CID', '\\-CID', 'unpin', lambda case: batch(f'-{case.cid}'), is_renaming),
    Way('-=CID.json', SKIP, 'unpin if pinned', lambda case: batch(f'-={case.cid}.json'), is_renaming),
    Way('CID NAME', 'Lists of CIDs', 'list', lambda case: batch(f'{case.cid} {case.value}'), is_renaming),
    Way('CID direct', LISTED, 'list', lambda case: batch(f'{case.cid} {case.value}'), lambda case: case.key == 'mode'),
    Way('CID KEY=VALUE', LISTED, 'refuse', lambda case: batch(f'{case.cid} {case.key}={case.value}'),
        lambda case: is_plain(case) and case.key in ('expire_in', 'expire_at', 'replication')),
    Way('ipfs add', 'Output of programs', 'list', lambda case: batch(f'added {case.cid} {case.value}'), is_renaming),
    Way('pinning service', 'Lists of pinning services', 'list',
        lambda case: batch(json.dumps({'count': 1, 'results': [{'status': 'pinned', 'pin': case.object}]})),
        lambda case: case.key in ('name', 'meta', 'origins') and case.value),
    Way('object', 'Dumps', 'replace', lambda case: batch(json.dumps(case.object))),
    Way('array of objects', 'Dumps', 'replace', lambda case: batch(json.dumps([case.object], indent=1))),
    Way('dump line, first key', 'Dumps', 'rewrite', lambda case: batch(case.first())),
    Way('dump line, last key', 'Dumps', 'rewrite', lambda case: batch(case.last())),
    Way('table', 'Tables', 'list', lambda case: batch(table(case.object)), is_cell),
    Way('wide table, first', 'Tables', 'wide', lambda case: batch(table({case.key: None, **case.row()})), is_wide_cell),
    Way('wide table, last', 'Tables', 'wide', lambda case: batch(table(case.row())), is_wide_cell),
    Way('import merge, object', 'merge', 'replace', lambda case: imports('merge', json.dumps(case.object))),
    Way('import merge, dump', 'merge', 'rewrite', lambda case: imports('merge', case.last())),
    Way('import merge, table', 'merge', 'replace', lambda case: imports('merge', table(case.object)), is_cell),
    Way('import merge, CID {}', 'Lines of _batch_', 'refuse', lambda case: imports('merge', f'{case.cid} {case.options}')),
    Way('import add, object', 'add', 'if absent', lambda case: imports('add', json.dumps(case.object))),
    Way('import update, dump', 'update', 'rewrite', lambda case: imports('update', case.dump())),
    # In crdt mode, the former pins would return from the other peer.
    Way('import replace, dump', 'replace', 'rewrite', lambda case: imports('replace', case.dump()), lambda case: IS_RAFT),
    Way('page, CID {}', EDIT, 'edit', lambda case: post('/web/batch', f'{case.cid} {case.options}\n')),
    Way('page, object', None, 'list', lambda case: post('/web/batch', json.dumps(case.object)),
        lambda case: is_plain(case) and case.key != 'mode' and not case.key.startswith('meta')),
    Way('page, dialog', None, 'if pinned', lambda case: post('/web/batch?edit=1&' + case.query, case.cid), is_in_dialog),
    Way('REST', None, 'replace', lambda case: post(f'/pins/{case.cid}?{case.query}'), is_plain),
]

# ---- the refusals of writes that look valid ----

WHOLE_PINS = ['editor, first line', 'jq, cp', 'jq | sponge', 'jq, rename', '+CID {whole}', 'dump line, first key', 'dump line, last key']
# Each row has ways, keys, and whether the write is refused for an absent pin too. The test demands exactly these refusals.
REFUSALS = [
    # A recursive pin cannot become direct.
    ([*WHOLE_PINS, 'echo > pins/', 'rename to pins/', '+CID {}', 'CID {}', 'CID<tab>{}', 'pins/CID.json {}', '=CID {}', 'object',
      'array of objects', 'wide table, first', 'wide table, last', 'page, CID {}', 'REST'], ['mode'], False),
    # In a complete pin, the own key of the option would override its alias.
    (WHOLE_PINS, ['title', 'file_name', 'file', 'label', 'replication_factor', 'replication_min', 'replication_max'], False),
    (['editor, first line', 'dump line, first key'], ['meta', 'key_values'], False),
    # An import refuses typos, except in a complete pin, and headings that are unclear.
    (['import merge, object', 'import add, object'], ['expires_at', 'nmae', 'metdata'], True),
    (['import merge, table'], ['ttl', 'nmae'], True),
]


def is_listed_refusal(way, case):
    return any(way.name in ways and case.key in keys and (case.is_pinned or if_absent) for ways, keys, if_absent in REFUSALS)


# ---- completeness ----

def between(path, start, end):
    return (PROJECT / path).read_text().split(start, 1)[1].split(end, 1)[0]


def terms(start, end):
    """Returns the terms of the definition list in that part of pinfs-tree(7)."""
    found = re.findall(r'^(\S.*)\n\t', between('docs/man/pinfs-tree.7.scd', start, end), re.MULTILINE)
    assert found, f'no terms after {start!r}'
    return found


def gaps():
    """Returns a sentence for each option and each form of input that has no cases."""
    fields = re.findall(r'PIN_FIELD\("(\w+)"', between('types/pin_field.h', 'pin_fields[] = {', '};'))
    others = re.findall(r'\{ "(\w+)"', between('types/pin_option.c', 'others[] = {', '};'))
    assert 'name' in fields and 'expire_in' in others
    forms = terms('\n# batch\n', '\n## ') + terms('\n## Lists of pins\n', '\n## ') + terms('*Options.* The first line', '*Raft mode.*')
    return ([f'CHANGES lacks the option {key}' for key in fields + others if key not in NO_OPTIONS and key not in dict(CHANGES)] +
            [f'WAYS lacks the form "{form}"' for form in forms if not any(way.form == form for way in WAYS)])


# ---- the test ----

def verdict(way, case):
    """Makes the change. Returns "as modelled", "refused as listed", or what is wrong."""
    before, began = document(case.cid), time.time()
    wanted = expected(way, options_of(before), case.key, case.value)
    has_succeeded = way.run(case)
    after = document(case.cid)
    if not has_succeeded and after != before:
        return 'failed, but changed the pin'
    if not has_succeeded and wanted == FAILS:
        return 'as modelled'
    if not has_succeeded:
        return 'refused as listed' if is_listed_refusal(way, case) else 'refused: ' + Path('why').read_text().split('\n')[0]
    if is_listed_refusal(way, case):
        return 'accepted, although REFUSALS lists it'
    if not is_as_expected(options_of(after), wanted, began, time.time()):
        return f'gave {options_of(after)}, not {wanted}'
    if before and after and (before[MIN], before[MAX]) == (after[MIN], after[MAX]) and set(before['allocations']) != set(after['allocations']):
        return 'moved the pin'
    return 'as modelled'


def main():
    totals, faults = collections.Counter(), gaps()
    for way in WAYS:
        states = [True] if way.rule in ('rewrite', 'wide') else [True, False]
        cases = [case for change in CHANGES for is_pinned in states if way.takes(case := Case(*change, is_pinned))]
        assert batch('\n'.join(f'+{case.cid} {json.dumps(START)}' for case in cases if case.is_pinned)), Path('why').read_text()
        for case in cases:
            result = verdict(way, case)
            if result not in ('as modelled', 'refused as listed'):
                faults.append(f'{way.name}, {case}: {result}')
                result = 'wrong'
            totals[result] += 1
        assert write('state/allow', str(len(cases))) and batch('\n'.join(f'-{name[:-5]}' for name in os.listdir('pins') if name.startswith('baf')))
    print(*faults, ', '.join(f'{result}: {count}' for result, count in totals.most_common()), sep='\n')
    return 1 if faults else 0


os.chdir(MOUNT)
IS_RAFT = 'leader' in json.loads(Path('state/info.json').read_text())
sys.exit(main())
