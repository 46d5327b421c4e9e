// The dialog "Add a machine": the invitation, and the peers that arrive while it is open.
import { button, copy, element, openDialog, update } from './page.js';
import { json, keep } from './peer.js';
import { nameOf } from './words.js';

/** The button that opens the dialog. */
export function addMachineButton() {
	return button('Add a machine', '', addMachine);
}

async function addMachine() {
	const [{ command, refusal }, before] = await Promise.all([
		json('POST', 'web/invitation').catch((error) => ({ refusal: error.message })), json('GET', 'web/peers')]);

	if (refusal) {
		openDialog('Add a machine', [element('p', {}, 'The invitation cannot be shown.'), element('p', {}, refusal)]);
		return;
	}
	const known = new Set(before.map(({ id }) => id));
	const arrivals = element('div', { role: 'status' });
	const open = new AbortController();

	openDialog('Add a machine', [
		element('p', {}, command.startsWith('./') ? 'Copy or clone pinfs to the other machine, and run this command in its folder:'
			: 'Install pinfs on the other machine, and run this command there:'),
		element('pre', { class: 'command' }, command),
		element('div', { class: 'row' }, button('Copy the command', 'primary', () => copy(command, 'the command'))),
		element('p', { class: 'warning' }, 'Anyone who has this invitation can read and change all files of the cluster. Pass it on as you would a password.'),
		arrivals,
	], () => open.abort());
	keep(async () => {
		const fresh = (await json('GET', 'web/peers', { signal: open.signal })).filter(({ id, up }) => up && !known.has(id));

		update(arrivals, fresh.length === 0 ? element('p', { class: 'state wait' }, 'The new machine will appear here when it has joined.')
			: fresh.map((peer) => element('p', {}, element('strong', { class: 'state good' }, `${nameOf(peer)} has joined the cluster.`))));
	}, open.signal, 1000);
}
