// The past of files/: the earlier states of a file or folder, the files that were deleted in a folder, and the removed names.
import { changeLines, compare } from './differences.js';
import { restoreAll } from './edits.js';
import { FILES_CHANGED } from './listing.js';
import { button, element, openDialog, showRows, table, time, update } from './page.js';
import { contentAddress, download, folderAddress, route, shown, titleOf } from './paths.js';
import { ignore, json, keep, pause } from './peer.js';
import { date, moment, number, size } from './words.js';

const REMOVED_SHOWN = 5; // more with "Show all"
const PATIENCE_MS = 1000; // then the states are shown without the changes that are still being compared

function keptUntil({ kept_until: end }) {
	return end ? element('span', { class: 'reason muted' }, `You can restore it until ${date(end)}.`) : null;
}

/** The link that opens a state of a file, or shows that of a folder in the view. */
function lookLink({ type, path, changed, readable }, what) {
	if (type === 'link' || !readable)
		return null;
	return type === 'folder' ? element('a', { class: 'button quiet', href: folderAddress(path, { time: changed }), 'aria-label': `Look inside ${what}` }, 'Look inside')
		: element('a', { class: 'button quiet', href: contentAddress(path), target: '_blank', rel: 'noopener', 'aria-label': `Open ${what}` }, 'Open');
}

/** Opens a dialog with the states of @path, which may have been removed. */
export function openHistory(path) {
	const list = table('History', ['Stored', 'Machine', 'Size', 'Actions']);
	const remark = element('p', { class: 'muted' });
	const open = new AbortController();
	const box = openDialog(`History of ${titleOf(path)}`, [list, remark], () => open.abort());
	const compared = new Map(); // the changes of the states of a folder, by the CIDs of the two states

	function cells(version) {
		const { present, changed, machine, readable, type, from, changes, isOldest } = version;
		const what = `the state of ${moment(changed ?? version.time)}`;

		return [
			['name', changed ? moment(changed) : 'Not stored yet', from && changeLines(changes),
				isOldest && element('span', { class: 'reason muted' }, 'This is the oldest state that is kept.'),
				present ? element('span', { class: 'reason good' }, 'This is the present state.') : keptUntil(version)],
			['by', machine || ''],
			['size', version.size === undefined ? '' : size(version.size)],
			['tools', !present && [lookLink(version, what),
				readable && type !== 'link' && element('a', { class: 'button quiet', ...download(version.path, version), 'aria-label': `Download ${what}`, title: type === 'folder' && 'Download as a tar file' }, 'Download'),
				!version.unavailable && button('Restore', 'quiet edits', () => restoreAll([version.path], () => box.close()), { 'aria-label': `Restore ${what}` })]],
		];
	}

	/** Gives each state of a folder the path of the state before it as `from`, and the `key` of their comparison. */
	function withPredecessors(versions, more) {
		const isFolder = (version) => version?.type === 'folder' && version.readable;

		return versions.map((version, i) => {
			const before = versions[i + 1];

			return !isFolder(version) ? version
				: { ...version, isOldest: !before && !more, ...isFolder(before) && { from: before.path, key: `${before.cid} ${version.cid}` } };
		});
	}

	async function compareAll(states) {
		for (const { from, path: to, key, cid } of states) {
			if (from && !open.signal.aborted && (!cid || !compared.has(key) || compared.get(key).failure))
				compared.set(key, await compare(from, to, open.signal));
		}
		return true;
	}

	async function load() {
		const { versions, more } = await json('GET', route('history', path), { signal: open.signal });
		const states = withPredecessors(versions, more);
		const comparing = compareAll(states);
		let isDone;

		do {
			isDone = await Promise.race([comparing, pause(PATIENCE_MS, open.signal)]);
			list.hidden = versions.length === 0;
			showRows(list.tBodies[0], states.map((state) => ({ ...state, changes: compared.get(state.key) })), (state) => state.path, cells);
			update(remark, more ? 'Older states are not listed. They are in the mounted folder, below NAME~versions/. ' : '',
				versions.every(({ present }) => present) ? 'No earlier state is kept.'
					: versions[0].type === 'folder' ? 'To get back a single file, look inside an earlier state, and restore the file there.' : '');
		} while (!isDone && !open.signal.aborted);
	}

	box.classList.add('history');
	box.addEventListener('click', ({ target }) => target.hash && target.hash === location.hash && box.close()); // that state is shown already
	keep(() => load().catch((error) => {
		list.hidden = list.tBodies[0].rows.length === 0;
		update(remark, `The history cannot be read. ${error.message}`);
	}), open.signal, 3000);
}

/** Opens a dialog with the files and folders that were deleted in the folder @path or below it. */
export function openDeleted(path) {
	const list = table('Deleted files', ['Name', 'Deleted', 'Size', 'Actions']);
	const remark = element('p', { class: 'muted', role: 'status' });
	const all = button('', 'edits', () => restore(deleted), { hidden: true });
	const open = new AbortController();
	const box = openDialog(`Deleted files of ${titleOf(path)}`, [remark, list, element('div', { class: 'row' }, all)], () => open.abort());
	let deleted = [];
	let loads = 0; // answers can overtake each other
	let shownTurn = 0;

	function restore(entries) {
		return restoreAll(entries.map((one) => one.path));
	}

	function cells(one) {
		const name = shown(one.name);

		return [
			['name', name, one.type === 'folder' && '/', keptUntil(one)],
			['time', time(one.removed)],
			['size', one.size === undefined ? '' : size(one.size)],
			['tools', lookLink(one, name), button('Restore', 'quiet edits', () => restore([one]), { 'aria-label': `Restore ${name}` })],
		];
	}

	async function load() {
		const turn = ++loads;
		const answer = await json('GET', route('deleted', path), { signal: open.signal }).catch((error) => ({ deleted: [], error }));
		const { more, error } = answer;

		if (turn < shownTurn)
			return;
		shownTurn = turn;
		deleted = answer.deleted;
		list.hidden = deleted.length === 0;
		all.hidden = deleted.length < 2;
		update(all, `Restore ${more ? 'these' : 'all'} ${number(deleted.length)}`);
		showRows(list.tBodies[0], deleted, (one) => one.path, cells);
		update(remark, error ? `The deleted files cannot be listed. ${error.message}`
			: deleted.length > 0 ? 'These were deleted, renamed or moved away. "Restore" puts them back where they were.' : 'No deleted file was found in the history of this folder.',
		more && ' There may be more: there are too many to list, or a part of the history cannot be read. Look in a subfolder.');
		if (!box.contains(document.activeElement))
			(list.querySelector('tbody button') ?? box.querySelector('button')).focus({ preventScroll: true }); // the restored row had the focus
	}

	box.classList.add('history');
	addEventListener(FILES_CHANGED, load, { signal: open.signal });
	keep(load, open.signal, 3000);
}

/** The section with the removed names of files/ that can be brought back. It is hidden while there are none. */
export function removedNames(signal) {
	const list = table('Deleted', ['Name', 'Time', 'Size', 'Actions']);
	const all = button('', 'quiet', () => {
		limit = Infinity;
		return load();
	});
	const node = element('section', { class: 'removed', hidden: true }, element('h2', {}, 'Deleted'), list, all);
	let limit = REMOVED_SHOWN;

	async function load() {
		const { removed, more } = await json('GET', 'web/files/removed', { signal });

		node.hidden = removed.length === 0;
		all.hidden = removed.length <= limit;
		update(all, `Show ${more ? 'the latest' : 'all'} ${number(removed.length)}`);
		showRows(list.tBodies[0], removed.slice(0, limit), ({ path }) => path, (one) => [
			['name', shown(one.name), keptUntil(one)],
			['time', one.moved ? 'renamed or moved ' : 'deleted ', time(one.removed)],
			['size', one.size === undefined ? '' : size(one.size)],
			['tools', element('a', { class: 'button quiet', href: folderAddress(one.path), 'aria-label': `Show the deleted ${shown(one.name)}` }, 'Show'),
				button('History', 'quiet', () => openHistory(one.name), { 'aria-label': `History of ${shown(one.name)}` }),
				button('Restore', 'quiet edits', () => restoreAll([one.path]), { 'aria-label': `Restore ${shown(one.name)}` })],
		]);
	}

	addEventListener(FILES_CHANGED, () => load().catch(ignore), { signal });
	keep(load, signal, 3000);
	return node;
}
