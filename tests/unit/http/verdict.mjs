// Tests http/web/verdict.js: node verdict.mjs PROJECT
import assert from 'node:assert';
import { load } from './modules.mjs';

const { verdict } = await load('verdict.js');
const ALONE = 'not_connected';
const REFUSAL = { status: 500, message: 'Out of memory.' };

/** Returns the kind and the sentence for a cluster of nas, which shows the page, and laptop. */
function judge({ kinds = [], unstored = [], laptop = {}, report = {}, tally = {}, pins = {}, current = true, health = {} }) {
	const complete = { answered: true, lacking: { count: 0 } };
	const peers = [{ id: 'a', name: 'nas', self: true, up: true, error: '' }, { id: 'b', name: 'laptop', up: true, since: '2026-03-01T18:02:11Z', error: '', ...laptop }];
	const all = { pin_error: 0, too_few: 0, ...pins };
	const machines = { a: complete, b: report && { ...complete, ...report } };
	const counts = { folders: 2, other_pins: 0, unstored, single: { count: 0 }, given_up: { count: 0 }, uncounted: { count: 0 }, machines, ...tally };
	const state = { current, reports: kinds.map((name) => ({ kind: name, facts: { cid: 'a' } })) };
	const { kind, text } = verdict({ state, peers, tally: counts, pins: all, failures: {}, ...health });

	return `${kind}: ${text}`;
}

for (const [facts, expected] of [
	[{}, 'good: Your files are safe, and every machine is up to date.'],
	[{ laptop: { up: false }, kinds: [ALONE] }, 'good: Your files are safe; laptop is offline.'],
	[{ laptop: { up: false }, kinds: [ALONE], tally: { uncounted: { count: 2 } } },
		'calm: Your files are stored, but not all copies can be counted at the moment; laptop is offline.'],
	[{ laptop: { up: false, since: '' }, kinds: [ALONE] }, 'bad: 1 problem needs your attention.'], // It was never reached.
	[{ kinds: [ALONE] }, 'bad: 1 problem needs your attention.'],
	[{ laptop: { up: false }, kinds: [ALONE, 'too_few_copies'] }, 'bad: 1 problem needs your attention.'],
	[{ laptop: { error: 'connection refused', failing: true }, kinds: ['scrub_overdue'] }, 'bad: 2 problems need your attention.'],
	[{ laptop: { error: 'it has not answered yet' }, report: { answered: false } }, 'good: Your files are safe; laptop has not reported yet.'],
	[{ report: null }, 'good: Your files are safe; laptop has not reported yet.'],
	[{ report: { lacking: { count: 1 } } }, 'good: Your files are safe; laptop is catching up.'],
	[{ unstored: ['photos: being stored'] }, 'wait: Some changes on nas are not stored yet.'],
	[{ tally: { single: { count: 5, names: ['a', 'b', 'c'] } } }, 'wait: The present state of a, b, c and 2 more has no second copy.'],
	[{ tally: { given_up: { count: 1, names: ['a'] } } }, 'wait: No second machine keeps a.'],
	[{ tally: { folders: 0, other_pins: 9 } }, 'good: Every pin has its copies, and every machine is up to date.'],
	[{ tally: { other_pins: 9 }, pins: { too_few: 2 } }, 'wait: 2 pins have too few copies at the moment.'],
	[{ pins: { pin_error: 3 }, kinds: ['pins_failed'] }, 'bad: 1 problem needs your attention.'],
	[{ kinds: ['pins_failed'] }, 'bad: 1 problem needs your attention.'], // of an earlier version
	[{ pins: { pin_error: 1 }, kinds: ['files_missing'] }, 'bad: 1 problem needs your attention.'],
	[{ pins: { pin_error: 2 }, kinds: ['files_missing'] }, 'bad: 2 problems need your attention.'],
	[{ pins: { pin_error: 1 }, kinds: ['files_awaited'] }, 'wait: Some files have not arrived yet.'],
	[{ kinds: ['earlier_files_missing'] }, 'calm: Your files are safe, and every machine is up to date.'],
	[{ current: false }, 'calm: This machine is getting the latest changes from the others …'],
	[{ health: { state: undefined } }, 'calm: Checking your files …'],
	[{ health: { peers: undefined } }, 'calm: Checking your files …'],
	[{ health: { state: undefined, failures: { state: REFUSAL } } }, 'bad: The state of your files is unknown. Out of memory.'],
	[{ health: { peers: undefined, failures: { peers: new Error() } } }, 'bad: pinfs does not answer. This page shows its last known state.'],
	[{ health: { pins: undefined } }, 'calm: Counting the copies on all machines …'],
	[{ health: { tally: undefined, failures: { tally: REFUSAL } } }, 'wait: The copies cannot be counted. Out of memory.'],
	[{ health: { tally: undefined, isUncounted: true } }, 'calm: No problem is reported. Open the overview to count the copies.'],
	[{ health: { tally: undefined, isUncounted: true }, kinds: ['folders_vanished'] }, 'bad: 1 problem needs your attention.'],
])
	assert.equal(judge(facts), expected);
