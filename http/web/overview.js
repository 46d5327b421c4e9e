// Numbers of pins, conflicts, problems, space and events, as they change.
import { advice } from './advice.js';
import { conflictList } from './conflicts.js';
import { addMachineButton } from './invite.js';
import { latestChanges } from './latest.js';
import { button, element, remedies, showRows, table, time, update } from './page.js';
import { json, keep } from './peer.js';
import { replaceCopies } from './peers.js';
import { retryAllFailed } from './selection.js';
import { clock, count, listed, nameOf, number, shortId, size, stateText } from './words.js';

const READ_EVERY_MS = 10000;
const EVENTS_SHOWN = 100;
const COLUMNS = ['Time', 'Event', 'Subject'];
const kinds = {
	pin: 'pin added', unpin: 'pin removed', import: 'backup restored', cleanup: 'all pins removed',
	kubo_up: 'Kubo answers', kubo_down: 'Kubo does not answer', peer_up: 'peer is up', peer_down: 'peer is down',
	cut_off: 'many peers are down', leader: 'new leader', no_leader: 'no leader',
};

const FIRST_STEPS = `cp -r ~/site ~/pinfs/files/                      # stored in the cluster, as the pin "site"
cat ~/pinfs/files/site/index.html                # the same on every machine
rsync -a --delete ~/site/ ~/pinfs/files/site/    # a new version
rm -r ~/pinfs/files/site`;

export function show(main, query, signal) {
	const figures = element('dl', { class: 'figures' });
	const copies = element('div', { role: 'status' }, element('p', { class: 'muted' }, 'Counting the copies on all peers …'));
	const problems = element('div', { role: 'status' });
	const changes = latestChanges(signal);
	const events = makeEvents();
	const firstSteps = element('section', { hidden: true }, element('h2', {}, 'Store files'),
		element('p', {}, 'The cluster stores what you upload in ', element('a', { href: '#files' }, 'Files'), ', or copy to this folder on the machine of the peer:'),
		element('pre', {}, FIRST_STEPS));

	main.append(element('div', { class: 'bar' }, element('h2', {}, 'Overview'), addMachineButton('')), figures, firstSteps, conflictList(signal),
		element('h2', {}, 'Copies'), copies, element('h2', {}, 'Problems'), problems,
		changes.node, events.node);
	let here; // the state of this peer, and all peers
	let all; // the pins in the whole cluster: a large pinset is counted for seconds

	function refresh() {
		const [state, peers] = here;
		const pins = { ...state.pins, ...all, of: Math.max(state.pins.of - (all?.hidden ?? 0), 0) };
		const down = peers.filter(({ up, maintenance }) => !up && !maintenance);
		const ailing = peers.filter(({ up, error }) => up && error);
		const failed = pins.pin_error + pins.cluster_error;

		update(figures, figuresOf(state, pins, peers));
		firstSteps.hidden = pins.of > 0;
		if (all)
			update(copies, copiesOf(pins, failed, down, ailing));
		showProblems(problems, [...state.problems, ...down.map(downSince),
			...ailing.filter(({ self }) => !self).map((peer) => `${nameOf(peer)}: ${peer.error}`)], failed);
	}
	keep(async () => {
		here = await Promise.all(['web/state', 'web/peers'].map((path) => json('GET', path, { signal })));
		refresh();
	}, signal);
	keep(async () => {
		const pins = await json('GET', 'web/pins?sort=status&limit=1&versions=hide', { signal });

		all = pins.known ? pins : all;
		if (here)
			refresh();
		return !pins.known;
	}, signal);
	keep(() => events.load(signal), signal);
	keep(changes.load, signal);
}

/** The pins are counted by their status in the whole cluster without earlier versions or, until that is known, on this peer. */
function figuresOf({ free, files }, { of, hidden, pinned, sharded, pin_queued: queued, pinning, pin_error: failed, cluster_error: away }, peers) {
	const up = peers.filter((peer) => peer.up).length;

	return [
		['Pins', number(of), '#pins', '', hidden > 0 ? `and ${count(hidden, 'earlier version')}` : hidden === undefined && files && 'including earlier versions'],
		['Pinned', number(pinned + sharded), '#pins?status=pinned'],
		['Waiting', number(queued + pinning), '#pins?status=queued,pinning'],
		['Failed', number(failed + away), '#pins?status=error', failed + away > 0 ? 'bad' : ''],
		['Peers', up < peers.length ? `${number(up)} of ${number(peers.length)}` : number(up), '#peers'], ['Free in Kubo', free === undefined ? 'unknown' : size(free), '#peers'],
	].map(([name, text, href, kind, remark]) => element('div', {}, element('dt', {}, name),
		element('dd', {}, element('a', { href, class: kind, 'aria-label': `${name}: ${text}` }, text)), remark && element('dd', {}, remark)));
}

/** Whether every pin has enough copies and, if not, what to do. */
function copiesOf({ of, too_few: few, pin_queued: queued, pinning }, failed, down, ailing) {
	if (few === 0)
		return element('p', { class: 'good' }, of > 0 ? 'Every pin has its minimum of copies.' : 'There are no pins yet.');
	return [
		element('p', {}, 'Too few copies: ', element('a', { href: '#pins?status=too_few' }, `${number(few)} of ${count(of, 'pin')}`)),
		element('ul', {}, [
			queued + pinning > 0 && ailing.length === 0 && 'The peers are still copying. You need not do anything.',
			ailing.length > 0 && `${listed(ailing.map(nameOf))} cannot make copies: see the problems.`,
			failed > 0 && ['The content of some pins was not found, or is damaged. Switch on the machine that has it, then ', button('Retry', 'link edits', retryAllFailed), '.'],
			down.length > 0 && [`Switch on ${listed(down.map(nameOf))}. If that is not possible, `,
				button('replace the lost copies', 'link edits', replaceCopies), '.'],
			queued + pinning + failed + down.length + ailing.length === 0 && ['There are fewer peers than wanted copies. Add a machine, or choose fewer copies with "Edit".'],
		].filter(Boolean).map((text) => element('li', {}, text))),
	];
}

function downSince(peer) {
	return `${nameOf(peer)} is down${peer.since && ` since ${clock(peer.since)}`}, see peers/ for the others`;
}

/** @failed: pins in the whole cluster; the peer reports only its own as "pins in error". Copies have their own place. */
function showProblems(node, lines, failed) {
	const all = lines.filter((line) => !/^pins (?:in error|with fewer live copies)/.test(line));

	if (failed > 0)
		all.push(`failed pins: ${number(failed)}; see status/errors`);
	update(node, all.length === 0 ? element('p', { class: 'good' }, 'No problems: everything works.')
		: element('ul', { class: 'problems' }, all.map((line) => {
			const { text, ...help } = advice(line);

			return element('li', {}, text, ' ', remedies(help));
		})));
}

/** The list of events. Screen readers hear of new ones every few seconds, of several only the number. */
function makeEvents() {
	const list = table('Events', COLUMNS);
	const news = element('p', { class: 'unseen', role: 'status' });
	const stop = button('Pause events', '', () => { stop.ariaPressed = String(stop.ariaPressed !== 'true'); }, { 'aria-pressed': 'false' });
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
		news.textContent = unread.length === 1 ? [kind(unread[0]), subject(unread[0])].filter(Boolean).join(': ')
			: `${count(unread.length, 'new event')}${failed ? `, ${count(failed, 'failure')}` : ''}`;
		unread = [];
		read = Date.now();
	}

	async function load(signal) {
		if (stop.ariaPressed === 'true')
			return;
		const answer = await json('GET', `web/events?after=${after}`, { signal });
		const fresh = answer.events.filter(({ event }) => event !== 'alert'); // "peer is down" says the same

		if (fresh.some(({ peer, peername }) => peer && !peername && !names[peer]))
			names = (await json('GET', 'health/graph', { signal })).id_to_peername || names;
		for (const event of fresh)
			event.peername ||= names[event.peer];
		if (after)
			unread.push(...fresh);
		after = answer.next;
		events = [...fresh.reverse(), ...events].slice(0, EVENTS_SHOWN);
		showRows(list.tBodies[0], events, (event) => `${event.time} ${event.cid || event.peer}`, cells);
		readOut();
	}
	return { load, node: element('section', {}, element('div', { class: 'bar' }, element('h2', {}, 'Events'), stop), news, list) };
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
			event.error ? element('span', { class: 'reason bad' }, advice(event.error).text) : null],
	];
}
