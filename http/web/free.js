// The question before the earlier versions of a folder are deleted to free their space.
import { openDeleted, openHistory } from './history.js';
import { entriesOf } from './listing.js';
import { ask, button, element } from './page.js';
import { folderAddress, shown } from './paths.js';
import { ignore, json } from './peer.js';
import { reportFreed } from './problems.js';
import { count, date, size } from './words.js';

const NOT_FOUND = 404;

function versionsText(name, { versions, oldest_ms: oldest, newest_ms: newest }) {
	const times = [...new Set([date(oldest), date(newest)])].filter(Boolean);

	return `This deletes ${versions > 0 ? count(versions, 'earlier version') : 'the earlier versions'} of ${shown(name)} for good`
		+ (times.length > 0 ? `, from ${times.join(' to ')}.` : '.');
}

/** Returns the link to the deleted files of @name, or null if it has no such list. A removed name has lost all of its last state. */
async function deletedFiles(name, isRemoved) {
	if (isRemoved) {
		const last = (await json('GET', 'web/files/removed')).removed.find((one) => one.name === name);

		return last ? element('a', { href: folderAddress(last.path) }, 'Deleted files') : null;
	}
	const [entry] = await entriesOf('', [name]);

	return entry?.type === 'folder' ? button('Deleted files', 'link', () => openDeleted(name), { 'aria-haspopup': 'dialog' }) : null;
}

async function consequences(name, { is_removed: isRemoved, other_holders: holders }) {
	return [
		isRemoved ? element('p', { class: 'warning named' }, `${shown(name)} itself was deleted or renamed. You can then no longer bring back any of its files from this machine.`)
			: element('p', {}, 'You can then no longer bring back its deleted files, or earlier states of its files. Its present files stay.'),
		element('p', {}, 'The versions leave the history on all machines.', holders.length > 0
			&& ` But these machines keep the copies that they have of them, until those expire or you free them there too: ${holders.join(', ')}.`),
		element('div', { class: 'row' }, await deletedFiles(name, isRemoved).catch(ignore),
			button('History', 'link', () => openHistory(name), { 'aria-haspopup': 'dialog' })),
	];
}

/** Returns words about the freed space, or "". */
async function free(address) {
	const { freed_bytes: freed } = await json('POST', address);

	return freed > 0 ? `Freed ${size(freed)} on this machine.` : '';
}

/** Asks whether to free the earlier versions of the folder @name. @counted is the count that lists it. @ended is called after an attempt. */
export async function askToFree(name, counted, ended) {
	const { earlier } = counted.rows.find((row) => row.kind === 'folder' && row.name === name);
	const address = `web/free?${new URLSearchParams({ name })}`;
	const facts = await json('GET', address).catch((error) => {
		if (error.status !== NOT_FOUND)
			throw error;
		ended();
		throw new Error(`No earlier version of ${shown(name)} is left to free. The count was out of date.`);
	});

	ask(`Free ${size(earlier)} of ${shown(name)}?`, versionsText(name, facts), `Delete and free ${size(earlier)}`,
		() => reportFreed(() => free(address)).finally(ended), [
			...await consequences(name, facts),
			counted.is_outdated && element('p', { class: 'muted' }, 'Files or pins have changed since the count, so the amount can differ.')]);
}
