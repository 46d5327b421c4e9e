// Tests http/web/verdict.js: node verdict.mjs PROJECT
import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a module of the page as a data URL, since node takes a file with the suffix .js for no module. */
function load(name) {
	const source = readFileSync(join(process.argv[2], 'http/web', name), 'utf8');

	return `data:text/javascript;base64,${Buffer.from(source.replace(/'\.\/(\w+\.js)'/g, (_, other) => `'${load(other)}'`)).toString('base64')}`;
}

const { problemsOf, verdict } = await import(load('verdict.js'));
const ALONE = 'not connected to any of the 1 other trusted peers: changes are neither sent nor received';

/** Returns the kind and the sentence for a cluster of nas, which shows the page, and laptop. */
function judge({ lines = [], unstored = [], laptop = {}, report = {}, tally = {}, pins = {} }) {
	const complete = { answered: true, lacking: { count: 0 } };
	const peers = [{ id: 'a', name: 'nas', self: true, up: true, error: '' }, { id: 'b', name: 'laptop', up: true, error: '', ...laptop }];
	const all = { pin_error: 0, too_few: 0, ...pins };
	const machines = { a: complete, b: report && { ...complete, ...report } };
	const counts = { folders: 2, other_pins: 0, unstored, single: { count: 0 }, uncounted: { count: 0 }, machines, ...tally };
	const { kind, text } = verdict(problemsOf({ problems: lines }, peers, all), peers, counts, all);

	return `${kind}: ${text}`;
}

for (const [facts, expected] of [
	[{}, 'good: Your files are safe, and every machine is up to date.'],
	[{ laptop: { up: false }, lines: [ALONE] }, 'good: Your files are safe; laptop is offline.'],
	[{ laptop: { up: false }, lines: [ALONE], tally: { uncounted: { count: 2 } } },
		'calm: Your files are stored, but not all copies can be counted at the moment; laptop is offline.'],
	[{ lines: [ALONE] }, 'bad: 1 problem needs your attention.'],
	[{ laptop: { up: false }, lines: [ALONE, 'pins with fewer live copies than replication_factor_min: 1'] }, 'bad: 1 problem needs your attention.'],
	[{ laptop: { error: 'connection refused' }, lines: ['the scrub is overdue'] }, 'bad: 2 problems need your attention.'],
	[{ laptop: { error: 'it has not answered yet' }, report: { answered: false } }, 'good: Your files are safe; laptop has not reported yet.'],
	[{ report: null }, 'good: Your files are safe; laptop has not reported yet.'],
	[{ report: { lacking: { count: 1 } } }, 'good: Your files are safe; laptop is catching up.'],
	[{ unstored: ['photos: being stored'] }, 'wait: Some changes on nas are not stored yet.'],
	[{ tally: { single: { count: 5, names: ['a', 'b', 'c'] } } }, 'wait: The present state of a, b, c and 2 more has no second copy.'],
	[{ tally: { folders: 0, other_pins: 9 } }, 'good: Every pin has its copies, and every machine is up to date.'],
	[{ tally: { other_pins: 9 }, pins: { too_few: 2 } }, 'wait: 2 pins have too few copies at the moment.'],
	[{ pins: { pin_error: 3 }, lines: ['pins in error: 1; see status/errors'] }, 'bad: 1 problem needs your attention.'],
	[{ lines: ['pins in error: 1; see status/errors'] }, 'bad: 1 problem needs your attention.'], // of an earlier version
])
	assert.equal(judge(facts), expected);
