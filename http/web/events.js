// The event log of the peer, which the overview shows on request.
import { statusText } from './advice.js';
import { button, element, showRows, table, time } from './page.js';
import { addFaults, ignore, json } from './peer.js';
import { count, number, shortId, stateText, visible } from './words.js';

const READ_EVERY_MS = 10000;
const EVENTS_SHOWN = 100;
const COLUMNS = ['Time', 'Event', 'Subject'];
const kinds = {
	pin: 'pin added', unpin: 'pin removed', import: 'pin list restored', cleanup: 'all pins removed',
	kubo_up: 'Kubo answers', kubo_down: 'Kubo does not answer', peer_up: 'machine is online', peer_down: 'machine is offline',
	peer_removed: 'machine removed', cut_off: 'many machines are offline', leader: 'new leader', no_leader: 'no leader',
};

/** The list of events. Screen readers hear of new ones every few seconds, of several only the number. */
export function eventLog(signal) {
	const list = table('Events', COLUMNS);
	const news = element('p', { class: 'unseen', role: 'status' });
	const stop = button('Pause events', '', () => { stop.ariaPressed = String(stop.ariaPressed !== 'true'); }, { 'aria-pressed': 'false' });
	const node = element('details', { class: 'events', toggle: () => load().catch(ignore) }, element('summary', {}, 'Event log'), stop, news, list);
	let after = '';
	let events = []; // the latest first
	let names = {}; // of peers by ID: a new connection is reported before its name is known
	let unread = [];
	let read = 0;

	function readOut() {
		const failed = unread.filter((event) => event.error).length;

		news.textContent = '';
		if (unread.length === 0 || Date.now() - read < READ_EVERY_MS)
			return;
		news.textContent = unread.length === 1 ? visible([kind(unread[0]), subject(unread[0])].filter(Boolean).join(': '))
			: `${count(unread.length, 'new event')}${failed ? `, ${count(failed, 'failure')}` : ''}`;
		unread = [];
		read = Date.now();
	}

	async function load() {
		if (!node.open || stop.ariaPressed === 'true')
			return;
		const asked = after;
		const answer = await json('GET', `web/events?after=${after}`, { signal });
		const fresh = answer.events.filter(({ event }) => event !== 'alert'); // "machine is offline" says the same

		if (fresh.some(({ peer, peername }) => peer && !peername && !names[peer]))
			names = (await json('GET', 'health/graph', { signal })).id_to_peername || names;
		await addFaults(fresh, signal);
		if (after !== asked)
			return; // Another call has added these events meanwhile.
		for (const event of fresh)
			event.peername ||= names[event.peer];
		if (after)
			unread.push(...fresh);
		after = answer.next;
		events = [...fresh.reverse(), ...events].slice(0, EVENTS_SHOWN);
		showRows(list.tBodies[0], events, (event) => `${event.time} ${event.cid || event.peer}`, cells);
		readOut();
	}
	return { node, load };
}

function kind({ event, status }) {
	return event === 'status' ? stateText(status) : kinds[event] || event.replaceAll('_', ' ');
}

/** The other values are numbers of pins or peers, and words for programs. */
function subject({ name, path, cid, peer, peername, ...rest }) {
	return path || name || (cid && shortId(cid)) || peername || (peer && shortId(peer))
		|| Object.entries(rest).filter(([, value]) => value > 0).map(([key, value]) => `${number(value)} ${key}`).join(', ');
}

function cells(event) {
	const text = subject(event);

	return [
		['muted', time(event.time)],
		['', kind(event)],
		['', event.cid ? element('a', { href: `#pins?cid=${event.cid}` }, text) : text,
			event.error ? element('span', { class: 'reason bad' }, statusText(event.error, event.fault)) : null],
	];
}
