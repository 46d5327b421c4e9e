// The names that a search has found in a folder and in all folders below it.
import { button, element, showRows, table, update } from './page.js';
import { contentAddress, folderAddress, join, lastName, parentOf, route, shown, versionOf } from './paths.js';
import { json } from './peer.js';
import { count, number, size } from './words.js';

function summary({ found, searched, skipped, stopped }, text) {
	const result = found.length > 0 ? `Found ${count(found.length, 'item')} in this folder and its subfolders.`
		: `No name${stopped ? ' so far' : ''} in this folder or its subfolders contains "${text}".`;
	const limits = {
		results: 'The search stopped early, because there are more. Type more of the name.',
		time: `The search stopped early, after ${number(searched)} names, because it took too long. Search in a subfolder.`,
	};

	return [result, limits[stopped], skipped > 0 && `${count(skipped, 'item')} could not be searched, for lack of permission or of content.`]
		.filter(Boolean).join(' ');
}

/**
 * The results for the folder @place (see files.js), until @signal ends. Returns their `node`, and `search`, which begins a
 * search for a text, or hides the results if that is empty. @field: where the text was typed.
 */
export function searchResults(place, field, signal) {
	const stop = button('Stop', '', () => {
		running.abort();
		finish('The search was stopped.');
	}, { hidden: true });
	const status = element('p', { class: 'muted', role: 'status' });
	const list = table('Found', ['Name', 'Folder', 'Size']);
	const node = element('div', { class: 'found', hidden: true }, element('div', { class: 'row' }, status, stop), list);
	let running;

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
		const own = running = new AbortController();

		node.hidden = !text;
		if (!text)
			return;
		stop.hidden = false;
		list.hidden = true;
		update(status, 'Searching …');
		try {
			const result = await json('GET', route('search', place.path, { text }), { signal: own.signal });

			list.hidden = result.found.length === 0;
			showRows(list.tBodies[0], result.found.sort((a, b) => a.name < b.name ? -1 : 1), ({ name }) => name, cells);
			finish(summary(result, text));
		} catch (error) {
			if (!own.signal.aborted)
				finish(`The search has failed. ${error.message}`);
		}
	}

	signal.addEventListener('abort', () => running?.abort());
	return { node, search };
}
