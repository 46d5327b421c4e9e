#!/usr/bin/env python3
"""Checks that "Kinds", the last section of docs/problems.md, matches the tables in types/problems/.

With --renew, it writes that section instead. Run it at the root of the project. It reads the source
of the tables, so it needs no build. tests/unit/http/problems.mjs compares the page with the compiled
tables, and so notices a row that this program overlooks.
"""
import glob
import os
import re
import sys
import textwrap
from collections.abc import Iterator
from typing import NamedTuple

sys.dont_write_bytecode = True  # The import would leave a folder in the sources.
from docs import TEXT_WIDTH, anchor_of, headings_of, text_of

PAGE = 'docs/problems.md'
HEADING = '\n## Kinds\n'
RENEW = 'tests/lint/kinds.py --renew'

SEVERITY = re.compile(r'^\tSEVERITY_(\w+), +/\* (.*) \*/$', re.M)
ROW = re.compile(r'^\t\[PROBLEM_\w+\] = \{\s*"(\w+)", SEVERITY_(\w+),(.*?)^\t\},$', re.M | re.S)
LITERAL = r'"(?:[^"\\]|\\.)*"'


class Kind(NamedTuple):
    name: str
    severity: str
    meaning: str
    see: str
    is_dismissible: bool
    table: str


def field_of(row: str, name: str) -> str:
    """Returns the text of the literals that a row assigns to this field, or an empty text."""
    match = re.search(rf'\.{name} =((?:\s*{LITERAL})+)', row)
    literals = re.findall(LITERAL, match[1]) if match else []
    return re.sub(r'\\(.)', r'\1', ''.join(literal[1:-1] for literal in literals))


def read_kinds() -> list[Kind]:
    return sorted(Kind(name, severity, field_of(row, 'meaning'), field_of(row, 'see'),
                       'DISMISSES(' in row, table)
                  for table in glob.glob('types/problems/*.c')
                  for name, severity, row in ROW.findall(text_of(table)))


def title_of(see: str) -> str | None:
    """Returns the heading of a page or a section, or None if there is no such heading."""
    page, _, anchor = see.partition('#')
    headings = headings_of(page) if os.path.isfile(page) else []
    return next((heading for heading in headings if anchor in ('', anchor_of(heading))), None)


def check_rows(kinds: list[Kind]) -> Iterator[str]:
    for kind in kinds:
        if not kind.meaning.strip():
            yield f'{kind.table}: {kind.name} has no explanation: add .meaning, and run {RENEW}'
        if kind.see and not title_of(kind.see):
            yield (f'{kind.table}: {kind.name} refers to {kind.see}, which does not exist: '
                   f'correct .see, and run {RENEW}')


def paragraphs_of(kinds: list[Kind]) -> Iterator[str]:
    dismissible = ', '.join(f'`{kind.name}`' for kind in kinds if kind.is_dismissible)
    yield f'<!-- {RENEW} writes this section from types/problems/. -->'
    yield 'The kinds are ordered by their severity, and then by their name.'
    yield f'You can [dismiss](monitoring.md#dismiss-a-report) these kinds: {dismissible}.'
    for severity, meaning in reversed(SEVERITY.findall(text_of('types/problem_kinds.h'))):
        yield f'### {severity.lower()}'
        yield meaning
        for kind in kinds:
            if kind.severity != severity:
                continue
            yield f'#### `{kind.name}`'
            if kind.see:
                yield f'{kind.meaning} See [{title_of(kind.see)}]({os.path.relpath(kind.see, "docs")}).'
            else:
                yield kind.meaning


def page_of(kinds: list[Kind]) -> str:
    paragraphs = (textwrap.fill(paragraph, TEXT_WIDTH, break_long_words=False, break_on_hyphens=False)
                  for paragraph in paragraphs_of(kinds))
    return text_of(PAGE).partition(HEADING)[0] + HEADING + '\n' + '\n\n'.join(paragraphs) + '\n'


def main() -> str | None:
    """Returns the findings, if there are any."""
    if sys.argv[1:] not in ([], ['--renew']):
        return 'usage: tests/lint/kinds.py [--renew]'
    kinds = read_kinds()
    if findings := '\n'.join(check_rows(kinds)):
        return findings
    page = page_of(kinds)
    if sys.argv[1:]:
        with open(PAGE, 'w', encoding='utf-8') as file:
            file.write(page)
    elif page != text_of(PAGE):
        return f'{PAGE}: the section "Kinds" differs from the tables in types/problems/: run {RENEW}'
    return None


if __name__ == '__main__':
    sys.exit(main())
