// The dialog that searches the names in a folder and in all folders below it.
import { button, element, openDialog, showRows, table, update } from './page.js';
import { contentAddress, folderAddress, join, lastName, parentOf, route, shown, titleOf, versionOf } from './paths.js';
import { json } from './peer.js';
import { count, number, size } from './words.js';

function summary({ found, searched, skipped, stopped }, text) {
	const result = found.length > 0 ? `Found ${count(found.length, 'item')}.` : `No name${stopped ? ' so far' : ''} contains "${text}".`;
	const limits = {
		results: 'The search stopped early, because there are more. Type more of the name.',
		time: `The search stopped early, after ${number(searched)} names, because it took too long. Search in a subfolder.`,
	};

	return [result, limits[stopped], skipped > 0 && `${count(skipped, 'item')} could not be searched, for lack of permission or of content.`]
		.filter(Boolean).join(' ');
}

/** Opens the dialog for the folder @place (see files.js), and searches for @first unless it is empty. @began: called with each text. */
export function openSearch(place, first, began, closed) {
	const field = element('input', { value: first, enterkeyhint: 'search', required: true, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' });
	const stop = button('Stop', '', () => {
		running.abort();
		finish('The search was stopped.');
	}, { hidden: true });
	const status = element('p', { class: 'muted', role: 'status' });
	const list = table('Found', ['Name', 'Folder', 'Size']);
	let running;
	const box = openDialog(`Search in ${titleOf(place.path)}`, [
		element('form', { class: 'fields', role: 'search', submit: (event) => {
			event.preventDefault();
			began(field.value);
			search(field.value);
		} }, element('label', {}, 'Part of a name', field), element('button', { class: 'primary' }, 'Search'), stop),
		status, list], () => {
		running?.abort();
		closed();
	});

	function cells({ name, type, readable, size: bytes }) {
		const path = join(place.path, name);
		const text = shown(lastName(name));
		const link = type === 'folder' ? { href: place.addressOf(path) } : { href: contentAddress(path), target: '_blank', rel: 'noopener' };
		const folder = shown(parentOf(versionOf(path)?.present ?? path)) || 'Files';

		return [
			['name', readable && type !== 'link' ? element('a', link, text, type === 'folder' && '/') : text],
			['folder', element('a', { href: folderAddress(parentOf(path), { filter: text.split(/[↵\ufffd]/)[0], time: place.view.time }), 'aria-label': `Show ${text} in ${folder}` }, folder)],
			['size', bytes === undefined ? '' : size(bytes)],
		];
	}

	function finish(text) {
		if (document.activeElement === stop)
			field.focus();
		stop.hidden = true;
		update(status, text);
	}

	async function search(text) {
		running?.abort();
		running = new AbortController();
		const { signal } = running;

		stop.hidden = false;
		list.hidden = true;
		update(status, 'Searching …');
		try {
			const result = await json('GET', route('search', place.path, { text }), { signal });

			list.hidden = result.found.length === 0;
			showRows(list.tBodies[0], result.found.sort((a, b) => a.name < b.name ? -1 : 1), ({ name }) => name, cells);
			finish(summary(result, text));
		} catch (error) {
			if (!signal.aborted)
				finish(`The search has failed. ${error.message}`);
		}
	}

	box.classList.add('search');
	list.hidden = true;
	field.select();
	if (first)
		search(first);
	return box;
}
