// The peers of the cluster: their state, their space, and their connections as a picture.
import { errorText } from './advice.js';
import { addMachineButton } from './invite.js';
import { ask, button, element, identifier, openDialog, say, showRows, svg, table, update } from './page.js';
import { json, keep, request } from './peer.js';
import { showSpace } from './problems.js';
import { clock, count, fromNow, nameOf as name, size } from './words.js';

const LABELS_MAX = 40; // more would cover each other
const COLUMNS = ['Name', 'ID', 'State', 'Space', 'Connected to', 'Version', 'Actions'];

export function show(main, query, signal) {
	const list = table('Peers', COLUMNS);
	const drawing = element('div', {});
	const repin = button('Replace lost copies', 'edits', replaceCopies, { hidden: true });
	const disks = button('Balance disks', 'edits', balance, { hidden: true });

	main.append(element('div', { class: 'bar' }, element('h2', {}, 'Peers'), repin, disks, addMachineButton('primary')), list, drawing);
	keep(async () => {
		const peers = await json('GET', 'web/peers', { signal });

		peers.sort((a, b) => name(a).localeCompare(name(b)));
		repin.hidden = !peers.some(({ allocated }) => allocated > 0); // only machines that are offline have that key
		disks.hidden = peers.length < 2;
		showRows(list.tBodies[0], peers, ({ id }) => id, (peer) => [
			['name', name(peer), peer.self ? ' (this peer)' : ''],
			['cid', identifier(peer.id, 'peer ID')],
			['status', stateOf(peer)],
			['space', space(peer, peers.reduce((sum, { used }) => sum + used, 0))],
			['connected', peer.up ? others(peer, peers) : ''],
			['version', peer.version || ''],
			['tools edits', toolOf(peer, 'Maintenance', maintain), peer.self
				? toolOf(peer, 'Free up space', showSpace) : toolOf(peer, 'Take out of service', takeOut)],
		]);
		update(drawing, peers.length > 1 ? [element('h2', {}, 'Connections'), picture(peers)] : '');
	}, signal);
}

async function replaceCopies() {
	await request('POST', 'peers/repin');
	say('The other peers make the missing copies.');
}

/** Moves content to emptier disks, for example after a machine was added. */
async function balance() {
	const { running, bytes } = await json('GET', 'peers/balance');
	const order = async (text, done) => {
		await request('POST', `peers/balance/${text}`);
		say(done);
	};

	if (running)
		ask('Stop balancing?', `${size(bytes)} are still to move to emptier disks.`, 'Stop',
			() => order(0, 'No more content moves.'));
	else
		ask('Balance the disks?', `About ${size(bytes)} move from fuller disks to emptier ones. Each copy is deleted only when the new one exists.`,
			'Balance', () => order(1, 'Content moves to emptier disks.'));
}

function takeOut(peer) {
	ask(`Take ${name(peer)} out of service?`, peer.up
		? 'Its content moves to the other peers. Leave it on until its own page shows no copies that it keeps for others.'
		: 'It is offline. The other peers make new copies of its content.',
	'Take out of service', async () => {
		await request('POST', `peers/remove/${peer.id}`);
		say(`The content of ${name(peer)} moves to other peers.`);
	});
}

/** Before a peer is stopped for a while. */
function maintain(peer) {
	const { id, self, maintenance, other_program: isOther } = peer;
	const choose = (text, minutes, kind) => button(text, kind, async () => {
		await request('POST', `peers/maintenance/${self ? minutes : encodeURIComponent(`${id} ${minutes}`)}`);
		box.close();
		say(minutes > 0 ? `${name(peer)} can be stopped now.` : 'The maintenance has ended.');
	});
	const box = openDialog(`Maintenance of ${name(peer)}`, isOther
		? element('p', {}, 'This peer runs ipfs-cluster-service, which has no maintenance. If you stop it, the other peers soon copy its pins.')
		: [element('p', {}, `If you stop ${name(peer)} for a while, the other peers will not move its pins. For how long?`),
			element('div', { class: 'row' }, choose('1 hour', 60), choose('4 hours', 240), choose('1 day', 1440),
				maintenance ? choose('End it', 0, 'primary') : null)]);
}

/** The button stays when the row changes, so that its action needs the present state of the peer. */
function toolOf(peer, text, action) {
	const present = async () => (await json('GET', 'web/peers')).find(({ id }) => id === peer.id);

	return button(text, 'quiet', async () => action(await present() || peer), { 'aria-label': `${text}: ${name(peer)}` });
}

function stateOf({ up, since, error, maintenance }) {
	const kind = !up ? '' : error ? 'bad' : 'good';

	return element('span', { class: `state ${kind}` }, up ? 'online' : 'offline', up || !since ? '' : ` since ${clock(since)}`,
		maintenance ? element('span', { class: 'reason muted' }, `in maintenance until ${clock(maintenance)}`) : null,
		error ? element('span', { class: 'reason' }, errorText(error)) : null);
}

/** @all: bytes on all peers, of which the peer has a share. */
function space({ used, total, full }, all) {
	if (used === null)
		return 'free space unknown';
	return [total === null ? null : element('meter', { value: used, max: total, high: total * 0.9, optimum: 0 }),
		total === null ? null : element('span', { class: 'reason' }, `${size(Math.max(total - used, 0))} free${full ? `, full ${fromNow(full)}` : ''}`),
		element('span', { class: 'reason muted' }, `${size(used)} used (share: ${Math.round(100 * used / (all || 1))}\u00a0%)`)];
}

/** The connections of a peer in words: "beta, gamma", "all others", "all others except beta". */
function others(peer, peers) {
	const up = peers.filter((other) => other !== peer && other.up);
	const missing = up.filter((other) => !peer.connected.includes(other.id) && !other.connected.includes(peer.id));

	if (missing.length === up.length)
		return 'none';
	if (missing.length === 0)
		return 'all others';
	if (missing.length < up.length / 2)
		return `all others except ${missing.map(name).join(', ')}`;
	return up.filter((other) => !missing.includes(other)).map(name).join(', ');
}

function shortened(text) {
	return text.length > 15 ? `${text.slice(0, 14)}…` : text;
}

/** The peers on a circle, and a line for each connection. The table says the same in words. */
function picture(peers) {
	const middle = 200;
	const radius = peers.length > 1 ? 125 : 0;
	const places = new Map(peers.map((peer, i) => {
		const angle = 2 * Math.PI * i / peers.length - Math.PI / 2;

		return [peer.id, [middle + radius * Math.cos(angle), middle + radius * Math.sin(angle)]];
	}));
	const links = peers.flatMap(({ id, connected }) => connected.filter((to) => id < to && places.has(to)).map((to) => {
		const [[x1, y1], [x2, y2]] = [places.get(id), places.get(to)];

		return svg('line', { x1, y1, x2, y2 });
	}));

	return svg('svg', {
		class: 'graph', viewBox: '-60 50 520 300', role: 'img',
		'aria-label': `${count(peers.length, 'peer')}, ${count(links.length, 'connection')}. The table of peers names them.`,
	}, links, peers.map((peer) => {
		const [x, y] = places.get(peer.id);
		const right = x > middle + 1;

		return svg('g', {},
			svg('circle', { cx: x, cy: y, r: 8, class: peer.up ? '' : 'down' }, svg('title', {}, name(peer))),
			peers.length > LABELS_MAX ? null : svg('text', {
				x: x + (right ? 14 : -14), y: y + 5, 'text-anchor': right ? 'start' : 'end',
			}, shortened(name(peer))));
	}));
}
