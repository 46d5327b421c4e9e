// Follows the facts on which the verdict rests, for all views. Only the overview may make the peer count a large pinset.
import { FILES_CHANGED } from './listing.js';
import { ignore, json, pause } from './peer.js';

const DETAILED_MS = 2000; // These are the pauses between requests in the overview, in other views, and in a hidden tab.
const VISIBLE_MS = 5000;
const HIDDEN_MS = 60000;
const OVERDUE_MS = 10000;
const SMALL_PINS_MAX = 2000;

/** A count reads the whole pinset, and asks the other machines. `waits` says whether a slow reply was only waiting for those. */
const SOURCES = {
	state: { path: 'web/state' },
	peers: { path: 'web/peers' },
	tally: { path: 'web/machines', isCount: true, waits: (tally) => tally.other_pins === 0 },
	pins: { path: 'web/pins?sort=status&limit=1&versions=hide', isCount: true, waits: (pins) => !pins.known },
};

/**
 * The latest reply of each source, or undefined while it is unknown, so that an old "safe" never stays on the page.
 * `failures` has for each source the error of its last request, if any. `isUncounted` is set while no count is attempted.
 */
export const health = { failures: {}, isUncounted: false };

const changes = new EventTarget();
const pauses = {}; // For each source, this ends its present or next pause.
let isDetailed = false;

function isSmall() {
	return health.state?.pins.of <= SMALL_PINS_MAX;
}

function mayCount() {
	return isDetailed || isSmall();
}

function askNow(...names) {
	for (const name of names)
		pauses[name]?.abort();
}

function set(name, reply, failure) {
	const couldCount = mayCount();

	health[name] = reply;
	health.failures[name] = failure;
	health.isUncounted = !mayCount();
	if (health.isUncounted)
		health.tally = health.pins = undefined;
	else if (!couldCount)
		askNow('tally', 'pins');
	changes.dispatchEvent(new Event('change'));
}

/** Returns whether the peer has spent the time on waiting. A reply that is overdue makes the last one unknown. */
async function load(name) {
	const { path, isCount, waits } = SOURCES[name];
	const overdue = (!isCount || isSmall()) && setTimeout(() => set(name, undefined, !isCount && new Error('The reply is overdue.')), OVERDUE_MS);

	try {
		const reply = await json('GET', path);

		set(name, reply.known === false ? undefined : reply);
		return waits?.(reply);
	} catch (error) {
		ignore(error);
		set(name, undefined, error);
		return false;
	} finally {
		clearTimeout(overdue);
	}
}

function pauseMs() {
	if (document.hidden)
		return HIDDEN_MS;
	return isDetailed ? DETAILED_MS : VISIBLE_MS;
}

/** A large count is followed by a pause of ten times its duration. A hidden tab still asks for problems, which its title shows. */
async function follow(name) {
	for (;;) {
		const { signal } = pauses[name] = new AbortController();
		const start = Date.now();
		const isWanted = !SOURCES[name].isCount || (mayCount() && !document.hidden);
		const hasWaited = isWanted && await load(name);
		const isCostly = SOURCES[name].isCount && !isSmall() && !hasWaited;

		if (!signal.aborted)
			await pause(Math.max(pauseMs(), isCostly ? 10 * (Date.now() - start) : 0), signal);
	}
}

/** Calls @changed now, and whenever `health` may have changed, until @signal ends. */
export function watchHealth(changed, signal) {
	changes.addEventListener('change', changed, { signal });
	changed();
}

/** Until @signal ends, the facts are fresher, and a pinset of any size is counted. */
export function followInDetail(signal) {
	isDetailed = true;
	health.isUncounted = false;
	askNow(...Object.keys(SOURCES));
	changes.dispatchEvent(new Event('change'));
	signal.addEventListener('abort', () => { isDetailed = false; });
}

export function startHealth() {
	Object.keys(SOURCES).forEach(follow);
	addEventListener(FILES_CHANGED, () => isSmall() && askNow('state', 'tally'));
	document.addEventListener('visibilitychange', () => {
		if (document.hidden)
			return;
		set('tally', undefined); // Nothing was counted while the tab was hidden.
		askNow(...Object.keys(SOURCES));
	});
}
