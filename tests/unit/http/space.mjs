// When the view "Space" counts by itself: node space.mjs PROJECT
import assert from 'node:assert';
import { setImmediate as settled } from 'node:timers/promises';
import { load } from './modules.mjs';

const HOUR_MS = 3600000;
const CURRENT = { is_outdated: false };
const OUTDATED = { is_outdated: true };
let now = 0;
let space; // the reply of web/space
let counts; // the requests to count, each with its signal, and the function that replies

Date.now = () => now;
Object.assign(globalThis, {
	location: { origin: 'http://peer', pathname: '/' },
	fetch: (address, { method, signal }) => new Promise((done, failed) => {
		const reply = (value, ok = true) => done({ ok, status: ok ? 200 : 503, headers: new Map(), text: () => JSON.stringify(value) });

		signal.addEventListener('abort', () => failed(signal.reason));
		if (method === 'GET')
			reply(space);
		else
			counts.push({ signal, reply });
	}),
});

const { spaceCounter } = await load('space_count.js');

/** Returns the counter of a view that has just opened, on a peer whose reply differs from that of a new one by @facts. */
async function opened(facts, signal = new AbortController().signal) {
	const counter = spaceCounter(signal, () => {});

	space = { pins: 1, can_count: true, counting: null, error: null, count: null, ...facts };
	counts = [];
	await counter.load();
	return counter;
}

/** Returns the number of counts that have begun when @counter has polled again after @ms. */
async function countsAfter(counter, ms) {
	await settled();
	now += ms;
	await counter.load();
	return counts.length;
}

for (const facts of [{}, { count: OUTDATED }, { pins: 10000 }, { error: 'an earlier failure' }])
	assert.equal(await countsAfter(await opened(facts), HOUR_MS), 1, JSON.stringify(facts));
for (const facts of [{ count: CURRENT }, { pins: 10001 }, { can_count: false }, { counting: { done: 1 } }])
	assert.equal(await countsAfter(await opened(facts), HOUR_MS), 0, JSON.stringify(facts));

let counter = await opened({ count: OUTDATED });

now += 60000;
counts[0].reply(space);
assert.equal(await countsAfter(counter, 9 * 60000), 1, 'Steady changes keep the peer counting.');
assert.equal(await countsAfter(counter, 60000), 2);
counter.stop();
assert.equal(await countsAfter(counter, HOUR_MS), 2, 'A stopped count has begun again.');
assert.equal(counter.error, '');

counter = await opened({});
counts[0].reply({ message: 'the repository is unreadable' }, false);
assert.equal(await countsAfter(counter, HOUR_MS), 1, 'A failed count has begun again.');
assert.equal(counter.error, 'The repository is unreadable.');

const view = new AbortController();

counter = await opened({}, view.signal);
counter.start();
await settled();
assert.deepEqual(counts.map(({ signal }) => signal.aborted), [true, false]);
assert(counter.running, 'The end of the replaced count has hidden the new one.');
view.abort();
counter.start();
assert.deepEqual(counts.map(({ signal }) => signal.aborted), [true, true]);
