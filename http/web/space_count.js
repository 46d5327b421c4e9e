// Decides when the view "Space" counts, and runs its counts.
import { errorText } from './advice.js';
import { json } from './peer.js';

const UNASKED_PINS_MAX = 10000;
const REST_MS = 10000; // The view starts no count for this time after the last one, or for ten times its duration.

/**
 * Follows the space of the peer until @signal aborts, and calls @changed whenever something may have changed. `space` is the latest reply,
 * `running` is set during a count that this view has started, and `error` says why a count is missing.
 */
export function spaceCounter(signal, changed) {
	const counter = { space: null, running: null, error: '', load, start, stop };
	let nextCount = 0; // the time from which the view may count by itself
	let ended = 0; // the number of counts that have ended
	let refusal = ''; // The peer does not remember a request that it has refused.

	function take(space, error = space.error ? errorText(space.error) : refusal) {
		Object.assign(counter, { space, error: counter.running ? '' : error });
		changed();
	}

	async function load() {
		const endedBefore = ended;
		const space = await json('GET', 'web/space', { signal }).catch((error) => {
			if (error.status)
				take(counter.space, error.message);
			throw error;
		});

		if (ended !== endedBefore)
			return; // This reply can be older than that of the count.
		take(space);
		if (needsCount(space) && !waitsForClick(space) && !space.counting && !counter.running && Date.now() >= nextCount)
			start();
	}

	async function run(request) {
		const began = Date.now();
		let reply;

		try {
			reply = await json('POST', 'web/space/count', { signal: request.signal });
		} catch (error) {
			if (!request.signal.aborted)
				refusal = error.message;
		}
		if (counter.running !== request || signal.aborted)
			return;
		counter.running = null;
		ended++;
		nextCount = reply && !reply.error ? Date.now() + Math.max(REST_MS, 10 * (Date.now() - began)) : Infinity;
		take(reply ?? { ...counter.space, counting: null });
	}

	/** Replaces a running count, which has begun before the latest change. */
	function start() {
		if (signal.aborted || !counter.space.can_count)
			return;
		stop();
		refusal = '';
		counter.running = new AbortController();
		run(counter.running);
		take(counter.space);
	}

	function stop() {
		counter.running?.abort();
	}

	signal.addEventListener('abort', stop);
	return counter;
}

export function needsCount(space) {
	return !space.count || space.count.is_outdated;
}

export function waitsForClick(space) {
	return space.pins > UNASKED_PINS_MAX;
}
