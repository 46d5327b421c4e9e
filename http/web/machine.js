// The dialog of one machine: its details, its maintenance, and taking it out of service.
import { errorText } from './advice.js';
import { connectionsOf } from './connections.js';
import { ask, button, element, identifier, openDialog, say } from './page.js';
import { json, request } from './peer.js';
import { showSpace } from './problems.js';
import { clock, nameOf as name, size } from './words.js';

/** Reads the machine again, because its row can be some seconds old. */
export async function openMachine(shownPeer) {
	const peers = await json('GET', 'web/peers');
	const peer = peers.find(({ id }) => id === shownPeer.id) ?? shownPeer;
	const tool = (text, action) => button(text, '', () => {
		box.close();
		action(peer);
	});
	const facts = Object.entries({
		State: stateOf(peer),
		'Free space': peer.free === null ? 'unknown' : size(peer.free),
		'Connected to': peer.up && connectionsOf(peer, peers),
		Version: peer.version,
		ID: identifier(peer.id, 'the ID'),
	}).filter(([, value]) => value);
	const box = openDialog(name(peer), [
		element('dl', { class: 'facts' }, facts.flatMap(([title, value]) => [element('dt', {}, title), element('dd', {}, value)])),
		element('div', { class: 'row edits' }, tool('Maintenance', maintain),
			peer.self ? tool('Free up space', showSpace) : tool('Take out of service', takeOut))]);
}

function takeOut(peer) {
	ask(`Take ${name(peer)} out of service?`, peer.up
		? 'Its content moves to the other machines. Leave it on until its own page shows no copies that it keeps for others.'
		: 'It is offline. The other machines make new copies of its content.',
	'Take out of service', async () => {
		await request('POST', `peers/remove/${peer.id}`);
		say(`The content of ${name(peer)} moves to other machines.`);
	});
}

/** Before a machine is stopped for a while. */
function maintain(peer) {
	const { id, self, maintenance, other_program: isOther } = peer;
	const choose = (text, minutes, kind) => button(text, kind, async () => {
		await request('POST', `peers/maintenance/${self ? minutes : encodeURIComponent(`${id} ${minutes}`)}`);
		box.close();
		say(minutes > 0 ? `${name(peer)} can be stopped now.` : 'The maintenance has ended.');
	});
	const box = openDialog(`Maintenance of ${name(peer)}`, isOther
		? element('p', {}, 'This machine runs ipfs-cluster-service, which has no maintenance. If you stop it, the other machines soon copy its pins.')
		: [element('p', {}, `If you stop ${name(peer)} for a while, the other machines will not move its pins. For how long?`),
			element('div', { class: 'row' }, choose('1 hour', 60), choose('4 hours', 240), choose('1 day', 1440),
				maintenance ? choose('End it', 0, 'primary') : null)]);
}

function stateOf({ up, since, error, maintenance }) {
	const kind = !up ? '' : error ? 'bad' : 'good';

	return element('span', { class: `state ${kind}` }, up ? 'online' : 'offline', up || !since ? '' : ` since ${clock(since)}`,
		maintenance ? element('span', { class: 'reason muted' }, `in maintenance until ${clock(maintenance)}`) : null,
		error ? element('span', { class: 'reason' }, errorText(error)) : null);
}
