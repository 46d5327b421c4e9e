// The past of files/: the earlier states of a file or folder, and the names that were removed.
import { restoreAll } from './edits.js';
import { FILES_CHANGED } from './listing.js';
import { button, element, openDialog, showRows, table, time, update } from './page.js';
import { contentAddress, download, folderAddress, route, shown, titleOf } from './paths.js';
import { ignore, json, keep } from './peer.js';
import { date, moment, number, size } from './words.js';

const REMOVED_SHOWN = 5; // more with "Show all"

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

	function cells(version) {
		const { present, changed, machine, readable, type } = version;
		const what = `the state of ${moment(changed ?? version.time)}`;

		return [
			['name', changed ? moment(changed) : 'Not stored yet', present ? element('span', { class: 'reason good' }, 'This is the present state.') : keptUntil(version)],
			['by', machine || ''],
			['size', version.size === undefined ? '' : size(version.size)],
			['tools', !present && [lookLink(version, what),
				readable && type !== 'link' && element('a', { class: 'button quiet', ...download(version.path, version), 'aria-label': `Download ${what}` }, 'Download'),
				button('Restore', 'quiet edits', () => restoreAll([version.path], () => box.close()), { 'aria-label': `Restore ${what}` })]],
		];
	}

	async function load() {
		const { versions, more } = await json('GET', route('history', path), { signal: open.signal });

		list.hidden = versions.length === 0;
		showRows(list.tBodies[0], versions, (version) => version.path, cells);
		update(remark, more ? 'Older states are not listed. They are in the mounted folder, below NAME~versions/. ' : '',
			versions.every(({ present }) => present) ? 'No earlier state is kept.'
				: versions[0].type === 'folder' ? 'To get back a single file, look inside an earlier state, and restore the file there.' : '');
	}

	box.classList.add('history');
	box.addEventListener('click', ({ target }) => target.hash && target.hash === location.hash && box.close()); // that state is shown already
	keep(() => load().catch((error) => {
		list.hidden = list.tBodies[0].rows.length === 0;
		update(remark, `The history cannot be read. ${error.message}`);
	}), open.signal, 3000);
}

/** The section with the removed names of files/ that can be brought back. It is hidden while there are none. */
export function removedNames(signal) {
	const list = table('Removed', ['Name', 'Removed', 'Size', 'Actions']);
	const all = button('', 'quiet', () => {
		limit = Infinity;
		return load();
	});
	const node = element('section', { class: 'removed', hidden: true }, element('h2', {}, 'Removed'), list, all);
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
			['tools', element('a', { class: 'button quiet', href: folderAddress(one.path), 'aria-label': `Show the removed ${shown(one.name)}` }, 'Show'),
				button('History', 'quiet', () => openHistory(one.name), { 'aria-label': `History of ${shown(one.name)}` }),
				button('Restore', 'quiet edits', () => restoreAll([one.path]), { 'aria-label': `Restore ${shown(one.name)}` })],
		]);
	}

	addEventListener(FILES_CHANGED, () => load().catch(ignore), { signal });
	keep(load, signal, 3000);
	return node;
}
