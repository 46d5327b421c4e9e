// The latest changes of folders and pins: what, when and on which machine, each with "Undo" for as long as it can be undone.
import { checkBackup } from './backup.js';
import { CHANGED, undo } from './changes.js';
import { button, element, showRows, table, time } from './page.js';
import { ignore, json } from './peer.js';
import { openUndoRewind } from './rewind.js';
import { count, listed, moment } from './words.js';

const COLUMNS = ['Time', 'Change', 'Machine', 'Actions'];
const SHOWN = 5; // more with "Show older changes"

export function latestChanges(signal) {
	const list = table('Latest changes', COLUMNS);
	const older = button('Show older changes', 'quiet', () => load(true), { hidden: true });
	const node = element('section', {}, element('h2', {}, 'Latest changes'), list, older);
	let all = []; // the latest first
	let next; // position of older ones
	let loading = Promise.resolve();

	/** @isOlder: adds the next ones at the end; otherwise, all are read again. */
	async function read(isOlder) {
		const answer = await json('GET', `web/changes?${isOlder ? `limit=${4 * SHOWN}&before=${next}` : `limit=${Math.max(SHOWN, all.length)}`}`, { signal }).catch((error) => {
			node.hidden = error.status === 403; // only some users may read the audit
			throw error;
		});

		all = isOlder ? [...all, ...answer.changes] : answer.changes;
		({ next } = answer);
		older.hidden = !next;
		showRows(list.tBodies[0], all, ({ id }) => id, (entry) => cells(entry, answer.peername));
	}

	/** One request runs at a time, so that a slow refresh cannot take the older changes away again. */
	function load(isOlder) {
		loading = loading.catch(ignore).then(() => read(isOlder));
		return loading;
	}

	addEventListener(CHANGED, () => load().catch(ignore), { signal });
	return { node, load: () => load() };
}

/** @self is the name of this machine. */
function cells(entry, self) {
	const { can_undo: canUndo, backup, cid, removed, names } = entry;
	const text = sentence(entry);
	const by = author(entry);
	const label = `Undo: ${text}${by && `, by ${by}`}`;

	return [
		['muted', time(entry.time)],
		['name', canUndo && names.length === 1 && !removed && !entry.folders ? element('a', { href: `#pins?cid=${cid}` }, text) : text],
		['by muted', machineOf(entry, self)],
		['tools edits', canUndo ? button('Undo', 'quiet', () => undo(entry.id, { author: by }), { 'aria-label': label, title: label }) : '',
			backup ? button('Undo …', 'quiet', () => entry.set_back_to ? openUndoRewind(backup) : checkBackup('the state from before this change', { backup })) : ''],
	];
}

/** "Removed a.txt, b.txt and 5 more" */
function sentence({ op, names, folders, added = 0, changed = 0, removed = 0, pinned, unpinned, set_back_to: setBackTo }) {
	const total = added + changed + removed;
	const parts = Object.entries({ added, changed, removed }).filter(([, n]) => n > 0);

	if (op === 'merge' && total === 0)
		return 'Changed many pins';
	if (op === 'cleanup')
		return 'Removed all pins';
	if (op === 'batch')
		return [pinned > 0 && `Added or changed ${count(pinned, 'pin')}`, unpinned > 0 && `Removed ${count(unpinned, 'pin')}`].filter(Boolean).join('. ');
	if (setBackTo)
		return `Set all folders back to ${moment(setBackTo)}`;
	if (op === 'import')
		return `Restored an earlier state: ${parts.map(([what, n]) => `${count(n, 'pin')} ${what}`).join(', ') || 'nothing changed'}`;
	if (folders && Object.keys(folders).length > 0)
		return capitalised(aboutFolders(op, folders));
	const different = [...new Set(names)];
	const kinds = new Intl.ListFormat('en-GB').format(parts.map(([what]) => what));

	return `${op === 'expire' ? 'Expired:' : capitalised(kinds)} ${listed(different, total - names.length + different.length)}`;
}

function capitalised(text) {
	return text[0].toUpperCase() + text.slice(1);
}

/** "deleted trip; changed notes, photos". @folders says which of them existed before and after the change. */
function aboutFolders(op, folders) {
	const named = (test) => Object.keys(folders).filter((name) => test(folders[name])).sort();
	const parts = [
		['deleted', named(({ before, after }) => before && !after)],
		['added', named(({ before, after }) => !before && after)],
		['changed', named(({ before, after }) => before && after)],
	].filter(([, names]) => names.length > 0).map(([verb, names]) => `${verb} ${listed(names)}`);

	return parts.join('; ') || `earlier versions of ${listed(Object.keys(folders))} have ${op === 'expire' ? 'expired' : 'changed'}`;
}

/** Returns the machine on which a change was made; "" for an expiry. */
function machineOf({ op, machine, peer, user }, self) {
	if (op === 'expire')
		return '';
	if (op === 'merge')
		return machine || 'another machine';
	return (peer || self || 'this machine') + (user ? ` (${user})` : '');
}

/** Returns who has made a change, to follow the word "by"; "" for an expiry. */
function author({ op, machine, peer, address, user, program }) {
	const tool = program?.startsWith('Mozilla/') ? 'the web page' : `the program ${program}`;

	if (op === 'expire')
		return '';
	if (op === 'merge')
		return machine || 'another machine';
	if (peer || user)
		return peer || user;
	if (address && !/^(?:127\.|::1)/.test(address))
		return `${tool} at ${address}`;
	return program === 'files' ? 'this machine' : `${tool} on this machine`;
}
