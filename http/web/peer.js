// Requests to the peer.
import { refusalText } from './advice.js';

const AT_ONCE = 4;
const FAULTS_AT_ONCE = 200;
const TOO_LARGE = 'This is too large for a program between this page and pinfs, such as nginx. Its administrator can raise the limit.';

/** Without a name and a password, as in http://ann:secret@host/, with which browsers send no requests. */
export function address(path) {
	return new URL(path, location.origin + location.pathname);
}

/** Tells the peer that a request comes from its own page: pages of other sites cannot send it. */
const OWN_PAGE = { 'X-Pinfs-Page': '1' };

/** Fails with an Error that has the reason in words for a person, and perhaps what can be done (see advice.js). */
export async function request(method, path, options = {}) {
	let answer;

	try {
		answer = await fetch(address(path), { method, cache: 'no-store', headers: OWN_PAGE, ...options });
	} catch (error) {
		if (error.name === 'AbortError')
			throw error;
		throw new Error('pinfs does not answer. Check that it is running, and that this device is connected.');
	}
	if (!answer.ok)
		throw refusal(answer.status, answer.statusText, answer.headers.get('Content-Type'), await answer.text());
	return answer;
}

/** The error for an answer that is not 2xx. Other programs between browser and peer answer with pages. */
function refusal(status, statusText, type, body) {
	const isPage = type?.startsWith('text/html');
	const byStatus = status === 413 ? TOO_LARGE : `The request was refused: ${status} ${statusText}`;
	let answer = { message: (!isPage && body.trim()) || byStatus };

	try {
		answer = JSON.parse(answer.message);
	} catch {
		// not JSON: the text itself is the reason
	}
	const { allow, remedy, amount } = answer;

	return Object.assign(new Error(refusalText(answer)), { status, allow, remedy, amount });
}

export async function json(method, path, options) {
	const text = await (await request(method, path, options)).text();

	return text ? JSON.parse(text) : null;
}

/** Gives each of these statuses or events that has an error its fault, which only the peer reads from that text. */
export async function addFaults(items, signal) {
	const failed = items.filter(({ error }) => error);

	for (let start = 0; start < failed.length; start += FAULTS_AT_ONCE) {
		const batch = failed.slice(start, start + FAULTS_AT_ONCE);
		// Without its fault, an error is shown as it is.
		const faults = await json('POST', 'web/faults', { body: JSON.stringify(batch.map(({ error }) => error)), signal }).catch(ignore);

		signal.throwIfAborted();
		batch.forEach((item, i) => { item.fault = faults?.[i]; });
	}
}

/** Sends a large @body, and returns the text of the answer. @progress gets the bytes sent so far, which fetch does not report. */
export function sendWithProgress(method, path, body, signal, progress) {
	const sending = new XMLHttpRequest();
	const abort = () => sending.abort();

	return new Promise((done, failed) => {
		sending.open(method, address(path));
		sending.upload.addEventListener('progress', (event) => progress(event.loaded));
		sending.addEventListener('load', () => sending.status < 300 ? done(sending.responseText)
			: failed(refusal(sending.status, sending.statusText, sending.getResponseHeader('Content-Type'), sending.responseText)));
		sending.addEventListener('error', () => failed(new Error('The upload was interrupted: pinfs does not answer, or the browser cannot read the file.')));
		sending.addEventListener('abort', () => failed(new Error('The upload was cancelled.')));
		sending.addEventListener('loadend', () => signal.removeEventListener('abort', abort));
		signal.addEventListener('abort', abort);
		sending.setRequestHeader(...Object.entries(OWN_PAGE)[0]);
		sending.send(body);
	});
}

/** Waits. When the page is left, it returns at once. */
export function pause(ms, signal) {
	return new Promise((done) => {
		const timer = setTimeout(end, ms);

		function end() {
			clearTimeout(timer);
			signal.removeEventListener('abort', end);
			done();
		}
		signal.addEventListener('abort', end);
	});
}

/** Calls @action for each item, for a few at once. */
export async function forEach(items, action, atOnce = AT_ONCE) {
	const left = [...items].reverse();

	await Promise.all(Array.from({ length: atOnce }, async () => {
		while (left.length > 0)
			await action(left.pop());
	}));
}

/** For requests that are repeated: the page says that the peer does not answer. */
export function ignore(error) {
	console.info(error);
}

/**
 * Repeats @load until the page is left, while it is visible. A slow peer is asked less often: the pause is at
 * least ten times as long as the request took, unless @load returns true: the peer waits for other peers.
 */
export async function keep(load, signal, everyMs = 2000) {
	while (!signal.aborted) {
		const start = Date.now();

		const waits = !document.hidden && await load().catch(ignore);

		await pause(waits ? everyMs : Math.max(everyMs, 10 * (Date.now() - start)), signal);
	}
}
