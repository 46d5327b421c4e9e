// The section "Machines" of the overview. Each row says how far a machine is behind, its free space, and its last check.
import { connectionPicture } from './connections.js';
import { addMachineButton } from './invite.js';
import { openMachine } from './machine.js';
import { ask, button, element, say, showRows, table, time, update } from './page.js';
import { json, request } from './peer.js';
import { clock, count, fromNow, listed, nameOf, number, size } from './words.js';

const COLUMNS = ['Machine', 'State', 'Free space', 'Last check of all copies', 'Actions'];

export function machineList() {
	const list = table('Machines', COLUMNS);
	const heading = element('h2', { id: 'machines', tabindex: -1 }, 'Machines');
	const repin = button('Replace lost copies', 'edits', replaceCopies, { hidden: true });
	const disks = button('Balance disks', 'edits', balance, { hidden: true });
	const drawing = element('div');
	const connections = element('details', { hidden: true }, element('summary', {}, 'Connections'), drawing);
	const node = element('section', {}, element('div', { class: 'bar' }, heading, repin, disks, addMachineButton()), list, connections);

	/** @peers is undefined while it is unknown, and @tally until the machines have answered. */
	function show(peers, tally) {
		repin.hidden = !peers?.some(({ allocated }) => allocated > 0); // only machines that are offline have that key
		disks.hidden = connections.hidden = !peers || peers.length < 2;
		if (!peers) {
			list.tBodies[0].replaceChildren();
			return;
		}
		const sorted = [...peers].sort((a, b) => b.self - a.self || nameOf(a).localeCompare(nameOf(b)));
		const rows = sorted.map((peer) => ({
			peer, machine: tally?.machines[peer.id], noun: tally?.other_pins > 0 ? 'pin' : 'folder',
			folders: tally?.folders, unstored: peer.self && tally ? tally.unstored : [],
		}));

		showRows(list.tBodies[0], rows, ({ peer }) => peer.id, cells);
		update(drawing, connectionPicture(sorted));
	}

	return { node, heading, show };
}

function cells(row) {
	const { self, maintenance, free, full, checked } = row.peer;

	return [
		['name', nameOf(row.peer), self && element('span', { class: 'muted' }, ' (this machine)')],
		['status progress', stateOf(row), maintenance && note(`It is in maintenance until ${clock(maintenance)}.`), row.unstored.map(note)],
		['size', free !== null && [`${size(free)} free`, full && note(`full ${fromNow(full)}`)]],
		['checked muted', checked === undefined ? 'unknown' : time(checked) || 'not yet'],
		['tools', button('Details', 'quiet', () => openMachine(row.peer), { 'aria-label': `Details of ${nameOf(row.peer)}`, 'aria-haspopup': 'dialog' })],
	];
}

async function replaceCopies() {
	await request('POST', 'peers/repin');
	say('The other machines make the missing copies.');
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

function note(text) {
	return element('span', { class: 'reason muted' }, text);
}

function label(kind, text) {
	return element('span', { class: `state ${kind}` }, text);
}

function stateOf({ peer, machine, noun, folders }) {
	if (!peer.up)
		return offline(peer, machine?.lacking, noun);
	if (peer.failing)
		return label('bad', 'has a problem');
	if (!machine?.answered)
		return label('', 'online, no report yet');
	if (machine.lacking.count > 0)
		return behind(peer, machine, noun);
	if (machine.wanted === 0)
		return [label('good', 'up to date'), note('Nothing is allocated to it.')];
	return [label('good', 'up to date'), noun === 'folder' && machine.wanted < folders && note(`It keeps ${number(machine.wanted)} of ${count(folders, noun)}.`)];
}

function offline({ since }, lacking, noun) {
	return [
		label('', since ? `offline since ${clock(since)}` : 'offline'),
		lacking?.count > 0 && note(`When it returns, it gets ${noun === 'folder' ? `the changes of ${listed(lacking.names, lacking.count)}` : count(lacking.count, noun)}.`),
	];
}

/** The bar shows bytes if the machine is fetching all that it lacks, and otherwise the share of the pins that it has. */
function behind(peer, { wanted, lacking, bytes, bytes_left: left }, noun) {
	const [value, max] = lacking.count === 1 && left > 0 ? [bytes, bytes + left] : [wanted - lacking.count, wanted];

	return [
		label('wait', `behind by ${number(lacking.count)} of ${count(wanted, noun)}`),
		element('progress', { value, max, 'aria-label': `Progress of ${nameOf(peer)}` }),
		note([noun === 'folder' && listed(lacking.names, lacking.count), left > 0 && `${size(bytes)} done, at most ${size(left)} left`].filter(Boolean).join(': ')),
	];
}
