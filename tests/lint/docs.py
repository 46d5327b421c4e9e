"""Checks the files whose paths are on standard input, and prints one line for each finding.

In the manual, lines must fit a terminal, and each link must lead to a file and a heading.
In every file, a page of the manual that is named must exist, and so must a heading that is
quoted in front of it.
"""
import functools
import os
import re
import sys
from collections.abc import Iterator

TEXT_WIDTH = 80
UNWRAPPABLE_WIDTH = 100  # for rows of tables and lines of examples

LINK = re.compile(r'\]\(([^)\s]+)\)')
NAMED_PAGE = re.compile(r'(?:"([A-Z][^"]{1,60})" in )?(?<![\w/$.-])(docs/[\w/-]+\.md)')
NAMED_MAN_PAGE = re.compile(r'(?:"([A-Z][^"]{1,60})" in \*?)?\b(pinfs[\w.-]*)\*?\(([157])\)')


@functools.cache
def text_of(path: str) -> str:
    with open(path, encoding='utf-8', errors='replace') as file:
        return file.read()


def lines_of(path: str) -> Iterator[tuple[int, str, bool]]:
    """Yields each line with its number, and whether it belongs to an example."""
    in_example = False
    for number, line in enumerate(text_of(path).split('\n'), 1):
        is_fence = line.lstrip().startswith('```')
        yield number, line, in_example or is_fence
        in_example ^= is_fence


def headings_of(path: str) -> list[str]:
    return [line.lstrip('# ') for _, line, in_example in lines_of(path)
            if not in_example and re.match('#+ ', line)]


def anchor_of(heading: str) -> str:
    return re.sub(r'[^\w -]', '', heading.lower()).replace(' ', '-')


def check_width(path: str) -> Iterator[str]:
    for number, line, in_example in lines_of(path):
        is_row = line.lstrip().startswith('|')
        limit = UNWRAPPABLE_WIDTH if in_example or is_row else TEXT_WIDTH
        width = len(line.expandtabs(4))
        is_one_word = len(line.strip().removeprefix('- ').split()) == 1
        if width > limit and not is_one_word:
            yield f'{path}:{number}: the line has {width} columns, at most {limit}'


def check_links(path: str) -> Iterator[str]:
    for number, line, in_example in lines_of(path):
        for link in [] if in_example else LINK.findall(line):
            if re.match('https?:', link):
                continue
            name, _, anchor = link.partition('#')
            target = os.path.join(os.path.dirname(path), name) if name else path
            if not os.path.exists(target):
                yield f'{path}:{number}: the link {link} leads to no file'
            elif anchor and anchor not in map(anchor_of, headings_of(target)):
                yield f'{path}:{number}: the link {link} leads to no heading'


def check_named_pages(path: str) -> Iterator[str]:
    # A quoted heading can continue in the next line of a comment.
    text = re.sub(r'\s*\n\s*(?:[*#] )?', ' ', text_of(path))
    named = NAMED_PAGE.findall(text) + [(heading, f'docs/man/{name}.{section}.scd')
                                        for heading, name, section in NAMED_MAN_PAGE.findall(text)]
    for heading, page in sorted(set(named)):
        if not os.path.exists(page):
            yield f'{path}: the page {page} does not exist'
        elif heading and heading.lower() not in map(str.lower, headings_of(page)):
            yield f'{path}: the page {page} has no heading "{heading}"'


def check(path: str) -> Iterator[str]:
    if path.endswith(('.md', '.scd')):
        yield from check_width(path)
    if path.endswith('.md'):
        yield from check_links(path)
    yield from check_named_pages(path)


def main() -> int:
    findings = [finding for path in sys.stdin.read().splitlines() for finding in check(path)]
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == '__main__':
    sys.exit(main())
