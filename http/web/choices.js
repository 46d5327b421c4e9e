// Which machines keep a name directly in files/, and the switch with which this machine chooses that for itself.
// docs/http.md describes `keep`, the attribute of an entry that these functions read.
import { post, undoButton } from './edits.js';
import { entriesOf } from './listing.js';
import { ask, button, element, openDialog, say, update } from './page.js';
import { shown } from './paths.js';
import { askToCollect } from './problems.js';
import { listed, nameOf } from './words.js';

const NO_ROOM = 507;
const PROMISES = {
	yes: (name) => `This machine will keep ${name}.`,
	no: (name) => `This machine will not keep ${name}.`,
	auto: (name) => `This machine has no choice for ${name} any more.`,
};

/** The machines that are to keep a folder, in words. */
export function holderNames({ here, others }) {
	return [...here ? ['this machine'] : [], ...others.map((peer) => peer.up ? nameOf(peer) : `${nameOf(peer)} (offline)`).sort()];
}

/** The words beside the switch. They begin with this machine, because the switch is about no other one. */
export function summary({ here, others }) {
	if (others.length === 0)
		return here ? 'only here' : 'nowhere';
	return `${here ? 'here and' : 'not here;'} on ${listed(holderNames({ others }))}`;
}

/** Says what holds up the handover of @entry if too few machines want it for its number of copies. Otherwise "". */
export function shortage({ keep: { others, spare }, replication: [min] }) {
	return others.length + spare < min ? `It is set to ${min} copies, so it stays here until you lower that number or add a machine.` : '';
}

/** The question before this machine gives up the folder @entry, or "" unless exactly one machine would then keep it. */
export function question({ keep: { name, others, spare }, replication: [min] }) {
	const remaining = Math.max(others.length, Math.min(min, others.length + spare)); // spare machines restore the minimum
	const [last = 'one other machine'] = holderNames({ others });

	return remaining === 1 ? `Only ${last} would keep ${shown(name)}. If its disk fails, you need a backup to get the files back.` : '';
}

/** The peer's own words for a folder that nobody would keep are for a shell. */
async function send({ name, others, spare }, choice) {
	await post('choice', name, { choice }).catch((error) => {
		throw error.status !== NO_ROOM || choice === 'yes' || others.length + spare > 0 ? error
			: new Error(`${shown(name)} stays here, because no other machine would keep it. First switch it on at another machine, or add one.`);
	});
}

async function choose(keep, choice, remark) {
	await send(keep, choice);
	say([PROMISES[choice](shown(keep.name)), remark].filter(Boolean).join(' '), undoButton(() => send(keep, keep.choice)));
}

/** Reads the entry again, because another machine may have given the folder up since it was shown. */
async function switchOff(shownEntry, choice) {
	const entry = (await entriesOf('', [shownEntry.name])).find(({ keep }) => keep) ?? shownEntry;
	const giveUp = () => choose(entry.keep, choice, shortage(entry) || 'To free up its space after the handover, select the machines beside the switch.');

	if (question(entry))
		ask('Leave only one copy?', question(entry), 'Do not keep it here', giveUp);
	else
		await giveUp();
}

function explanation({ here, choice, waits }) {
	if (here)
		return waits ? 'This machine does not have all of it yet.' : 'With a complete copy, this machine needs no network for these files.';
	if (waits && choice === 'no')
		return 'The copy on this machine stays until other machines have confirmed theirs.';
	return 'This machine shows the files, and fetches what you open. To get the space of a former copy back, free it up in a browser on this machine.';
}

function openHolders(entry) {
	const { keep } = entry;
	const box = openDialog(`Machines that keep ${shown(keep.name)}`, [
		element('ul', { class: 'names' }, holderNames(keep).map((name) => element('li', {}, name))),
		element('p', {}, explanation(keep)),
		element('div', { class: 'row edits' }, !keep.here && !keep.waits && button('Free up space …', '', askToCollect),
			keep.choice !== 'auto' && button('Forget the choice of this machine', '', async () => {
				box.close();
				await (keep.here && !keep.by_default ? switchOff(entry, 'auto') : choose(keep, 'auto'));
			}))]);
}

/** Returns the function that shows the switch and the holders of an entry in @cell. The buttons stay, so that they keep the focus. */
export function holderControls(cell, name) {
	let entry;
	const toggle = button('', 'switch edits', () => entry.keep.here ? switchOff(entry, 'no') : choose(entry.keep, 'yes'),
		{ role: 'switch', 'aria-label': `Keep ${shown(name)} on this machine`, title: 'Keep on this machine', hidden: true });
	const holders = button('', 'link', () => openHolders(entry), { 'aria-haspopup': 'dialog', hidden: true });

	cell.append(toggle, holders);
	return (fresh) => {
		entry = fresh;
		toggle.hidden = holders.hidden = !entry.keep; // A new name has no holders until it is stored.
		if (!entry.keep)
			return;
		toggle.setAttribute('aria-checked', entry.keep.here);
		update(holders, summary(entry.keep));
	};
}
