// What the web page asks for its verdict, and when it forgets a reply: node health.mjs PROJECT
import assert from 'node:assert';
import { setImmediate as settled } from 'node:timers/promises';
import { load } from './modules.mjs';

const MINUTE_MS = 60000;
const timers = new Set();
let now = 0;
let pins = 10;
let peer = 'answers'; // or "hangs" or "fails"
const held = []; // These functions let a peer that hangs answer.
let asked = {}; // the number of requests for each route

Date.now = () => now;
Object.assign(globalThis, {
	document: Object.assign(new EventTarget(), { hidden: false }),
	location: { origin: 'http://peer', pathname: '/' },
	addEventListener() {},
	setTimeout(run, ms) {
		const timer = { run, at: now + ms };

		timers.add(timer);
		return timer;
	},
	clearTimeout: (timer) => timers.delete(timer),
	async fetch({ pathname }) {
		const name = pathname.replace('/web/', '');

		asked[name] = (asked[name] ?? 0) + 1;
		if (peer === 'hangs')
			await new Promise((done) => { held.push(done); });
		if (peer === 'fails')
			throw new Error('The connection was refused.');
		return { ok: true, text: () => JSON.stringify({ pins: { of: pins } }) };
	},
});
console.info = () => {};

const { followInDetail, health, startHealth } = await load('health.js');

/** Lets @ms pass, and returns the requests of that time. */
async function pass(ms) {
	const end = now + ms;

	await settled();
	asked = {};
	while (now < end) {
		now += 1000;
		for (const timer of [...timers].filter(({ at }) => at <= now)) {
			timers.delete(timer);
			timer.run();
		}
		await settled();
	}
	return asked;
}

function hide(isHidden) {
	document.hidden = isHidden;
	document.dispatchEvent(new Event('visibilitychange'));
}

startHealth();
assert.deepEqual(await pass(MINUTE_MS), { state: 12, peers: 12, machines: 12, pins: 12 });

hide(true);
await pass(MINUTE_MS);
assert.deepEqual(await pass(10 * MINUTE_MS), { state: 10, peers: 10 }, 'A hidden tab asks only for problems.');
hide(false);
assert(!health.tally, 'A count from before the tab was hidden is shown.');
await pass(0);
assert(health.tally);

peer = 'hangs';
await pass(15000);
assert(!health.state && health.failures.state && !health.tally, 'The replies of a peer that hangs have stayed.');
peer = 'fails';
held.forEach((done) => done());
await pass(MINUTE_MS);
assert(!health.state && health.failures.state);
peer = 'answers';
await pass(5000);
assert(health.state && !health.failures.state && health.tally && health.pins);

pins = 1000000;
await pass(5000);
assert.deepEqual(await pass(MINUTE_MS), { state: 12, peers: 12 }, 'Only the overview counts a large pinset.');
assert(health.isUncounted && !health.tally && !health.pins);

const overview = new AbortController();

followInDetail(overview.signal);
assert.deepEqual(await pass(MINUTE_MS), { state: 30, peers: 30, machines: 30, pins: 30 });
overview.abort();
await pass(5000);
assert(health.isUncounted && !health.tally, 'A count that is not repeated has stayed.');
