// The table of the overview, with a row for each machine: how far it is behind, its space, and its last check.
import { element, showRows, table, time } from './page.js';
import { clock, count, listed, nameOf, number, size } from './words.js';

const COLUMNS = ['Machine', 'State', 'Free space', 'Last check of all copies'];

export function machineList() {
	const node = table('Machines', COLUMNS);

	/** @tally is undefined until the machines have answered. */
	function show(peers, tally) {
		const rows = peers.map((peer) => ({
			peer, machine: tally?.machines[peer.id], noun: tally?.other_pins > 0 ? 'pin' : 'folder',
			folders: tally?.folders, unstored: peer.self && tally ? tally.unstored : [],
		}));

		rows.sort((a, b) => b.peer.self - a.peer.self || nameOf(a.peer).localeCompare(nameOf(b.peer)));
		showRows(node.tBodies[0], rows, ({ peer }) => peer.id, (row) => [
			['name', nameOf(row.peer), row.peer.self && element('span', { class: 'muted' }, ' (this peer)')],
			['status progress', stateOf(row), row.unstored.map(note)],
			['size', row.peer.total === null ? '' : `${size(Math.max(row.peer.total - row.peer.used, 0))} free`],
			['checked muted', row.peer.checked === undefined ? 'unknown' : time(row.peer.checked) || 'not yet'],
		]);
	}

	return { node, show };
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

function offline({ since, maintenance }, lacking, noun) {
	return [
		label('', since ? `offline since ${clock(since)}` : 'offline'),
		maintenance && note(`It is in maintenance until ${clock(maintenance)}.`),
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
