// Files that two machines have changed at the same time, and the choice between them.
import { bringBack, post, undoButton } from './edits.js';
import { FILES_CHANGED } from './listing.js';
import { button, element, say, showRows, update } from './page.js';
import { contentAddress, folderAddress, parentOf, shown, titleOf } from './paths.js';
import { ignore, json, keep } from './peer.js';
import { count, moment, size } from './words.js';

const EVERY_MS = 3000;

function follow(signal, show) {
	const load = async () => show(await json('GET', 'web/files/conflicts', { signal }));

	addEventListener(FILES_CHANGED, () => load().catch(ignore), { signal });
	keep(load, signal, EVERY_MS);
}

/** @kept: "original" or "copy". */
async function resolve({ copy, original }, kept) {
	const { undo } = await post('resolve', copy.path, { keep: kept });

	say(kept === 'original' ? `Kept ${titleOf(original.path)}, and deleted its conflict copy.`
		: original ? `Kept the conflict copy, which is now ${titleOf(original.path)}.` : 'Kept the conflict copy under its original name.',
	...undo.length > 0 ? [undoButton(() => bringBack(undo))] : []);
}

function side(conflict, which) {
	const entry = conflict[which];

	if (!entry)
		return element('span', { class: 'muted' }, 'The other file has been deleted or renamed.');
	const name = titleOf(entry.path);
	const link = entry.type === 'folder' ? { href: folderAddress(entry.path) } : { href: contentAddress(entry.path), target: '_blank', rel: 'noopener' };
	const facts = [entry.size !== undefined && size(entry.size), `changed ${moment(entry.time)}${entry.machine ? ` by ${entry.machine}` : ''}`];

	return [
		entry.readable ? element('a', link, name) : name,
		element('span', { class: 'reason muted' }, facts.filter(Boolean).join(', ')),
		button('Keep this one', 'edits', () => resolve(conflict, which), { 'aria-label': `Keep this one: ${name}` }),
	];
}

/** The section of the overview. It is hidden while there are no conflicts. */
export function conflictList(signal) {
	const body = element('tbody');
	const rest = element('p', { class: 'muted' }, 'There are more conflicts. They appear when these are resolved.');
	const node = element('section', { class: 'conflicts', hidden: true }, element('h2', {}, 'Conflicts'),
		element('p', {}, 'Two machines have changed these files at the same time, so both results were kept. Open them, and keep one. The other one stays in the history.'),
		element('table', { 'aria-label': 'Conflicts' },
			element('thead', {}, element('tr', {}, ['Folder', 'File', 'Conflict copy'].map((name) => element('th', { scope: 'col' }, name)))), body), rest);

	follow(signal, ({ conflicts, more }) => {
		node.hidden = conflicts.length === 0;
		rest.hidden = !more;
		showRows(body, conflicts, ({ copy }) => copy.path, (conflict) => {
			const folder = parentOf(conflict.copy.path);

			return [['name', element('a', { href: folderAddress(folder) }, shown(folder) || 'Files')], ['side', side(conflict, 'original')], ['side', side(conflict, 'copy')]];
		});
	});
	return node;
}

/** A line for the view "Files" that leads to that section, if there are conflicts in the folder @path or below it. */
export function conflictHint(path, signal) {
	const node = element('div', { role: 'status' });

	follow(signal, ({ conflicts, more }) => {
		const n = conflicts.filter(({ copy }) => !path || copy.path.startsWith(`${path}/`)).length;

		update(node, n > 0 && element('p', { class: 'notice' },
			element('span', {}, `There ${n === 1 ? 'is' : 'are'} ${more ? 'at least ' : ''}${count(n, 'conflict')} here: two machines have changed the same ${n === 1 ? 'file' : 'files'}.`),
			element('a', { href: '#overview' }, 'Show the conflicts')));
	});
	return node;
}
