// Which machines keep a name directly in files/, and how this machine chooses that for itself.
// pinfs-http(7) describes `keep`, the attribute of an entry that these functions read.
import { post, undoButton } from './edits.js';
import { entriesOf } from './listing.js';
import { ask, button, element, openDialog, say, update } from './page.js';
import { shown } from './paths.js';
import { json } from './peer.js';
import { showSpace } from './problems.js';
import { FREED_MIN, listed, nameOf } from './words.js';

const NO_ROOM = 507;
const PROMISES = {
	yes: (name) => `This machine will always keep ${name}.`,
	no: (name) => `This machine will not keep ${name}.`,
	auto: (name) => `This machine has no choice for ${name} any more.`,
};

/** The machines that are to keep a folder, in words. */
export function holderNames({ here, others }) {
	return [...here ? ['this machine'] : [], ...others.map((peer) => peer.up ? nameOf(peer) : `${nameOf(peer)} (offline)`).sort()];
}

/** Says where @entry is kept. "For now" warns that its number of copies can move it away. */
export function summary({ keep: { here, choice, others }, replication: [min] = [] }) {
	const names = listed(holderNames({ others }));
	const canMove = choice !== 'yes' && min > 0;

	if (!here)
		return names ? `on ${names}` : 'nowhere';
	if (!names)
		return canMove ? 'only here, for now' : 'only here';
	return canMove ? `here for now, and on ${names}` : `here and on ${names}`;
}

/** Whether @entry is left to other machines, and this one has nothing of it to pass on. */
export function isElsewhere({ keep, storing }) {
	return Boolean(keep) && !storing && !keep.here && !keep.waits && keep.others.length > 0;
}

/** Whether the copies of @entry cannot be counted, because all machines that keep it are offline. */
export function isOutOfReach(entry) {
	return isElsewhere(entry) && !entry.keep.others.some(({ up }) => up);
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
			: new Error(`${shown(name)} stays here, because no other machine would keep it. First choose to keep it on another machine, or add one.`);
	});
}

async function choose(keep, choice, remark) {
	await send(keep, choice);
	say([PROMISES[choice](shown(keep.name)), remark].filter(Boolean).join(' '), undoButton(() => send(keep, keep.choice)));
}

function isWorthFreeing({ size = Infinity }) {
	return size >= FREED_MIN;
}

/** Reads the entry again, because another machine may have given the folder up since it was shown. */
async function stopKeeping(shownEntry, choice) {
	const entry = (await entriesOf('', [shownEntry.name])).find(({ keep }) => keep) ?? shownEntry;
	const giveUp = () => choose(entry.keep, choice, shortage(entry) || (isWorthFreeing(entry) && 'When the other machines have it, click their names in its row to free up the space.'));

	if (question(entry))
		ask('Leave only one copy?', question(entry), 'Do not keep it here', giveUp);
	else
		await giveUp();
}

function explanation({ here, choice, waits }) {
	if (here && choice === 'auto')
		return 'This machine keeps it only by default. With a number of copies, it can move to other machines. If you need it offline, always keep it here.';
	if (here)
		return `You have chosen to always keep it here. ${waits ? 'This machine does not have all of it yet.' : 'It needs no network.'}`;
	if (waits && choice === 'no')
		return 'The copy on this machine stays until other machines have confirmed theirs.';
	return 'This machine shows the files, and needs the network to open them.';
}

/** Whether a former copy still takes space, and whether this user can delete it. Without an answer, the dialog offers nothing. */
async function formerCopy(entry) {
	const { name, here, waits } = entry.keep;
	const garbage = here || waits || !isWorthFreeing(entry) ? null : await json('GET', 'web/files/garbage').catch(() => null);
	const exists = Boolean(garbage?.earlier_states.includes(name));

	return { exists, canDelete: exists && garbage.ends_records };
}

async function openHolders(entry) {
	const { keep } = entry;
	const former = await formerCopy(entry);
	const closing = (text, kind, action) => button(text, kind, () => {
		box.close();
		return action();
	});
	const box = openDialog(`Machines that keep ${shown(keep.name)}`, [
		element('ul', { class: 'names' }, holderNames(keep).map((name) => element('li', {}, name))),
		element('p', {}, explanation(keep)),
		former.exists && element('p', {}, 'Its former copy still takes space here.',
			!former.canDelete && ' To free that up, open this page at 127.0.0.1 on the machine itself, as the user who runs pinfs.'),
		element('div', { class: 'row edits' }, former.canDelete && closing('Free up space', '', showSpace),
			keep.choice !== 'yes' && closing('Always keep here', keep.here ? 'primary' : '', () => choose(keep, 'yes')),
			keep.choice !== 'auto' && closing('Forget the choice of this machine', '',
				() => keep.here && !keep.by_default ? stopKeeping(entry, 'auto') : choose(keep, 'auto')))]);
}

/** The item of a row's menu that chooses whether this machine keeps @entry. */
export function keepAction(entry) {
	return entry.keep.here ? { text: 'Do not keep on this machine', run: () => stopKeeping(entry, 'no') }
		: { text: 'Keep on this machine', run: () => choose(entry.keep, 'yes') };
}

/** Returns the `node` that names the holders of an entry, and `show`, which takes that entry. The node stays, and keeps the focus. */
export function holdersButton() {
	let entry;
	const node = button('', 'link', () => openHolders(entry), { 'aria-haspopup': 'dialog', hidden: true });

	function show(fresh) {
		entry = fresh;
		node.hidden = !entry.keep; // A new name has no holders until it is stored.
		if (entry.keep)
			update(node, summary(entry));
	}

	return { node, show };
}
