// The selected rows of the view "Files", and the bar with what can be done with them.
import { removeAll, restoreAll } from './edits.js';
import { button, element, update } from './page.js';
import { download, join, versionOf } from './paths.js';
import { transfer } from './transfer.js';
import { number } from './words.js';

const DOWNLOADS_MAX = 10; // browsers drop further ones that start at the same time

/**
 * Manages `selected` of the folder @place (see files.js) until @signal ends. Returns `all`, the checkbox for all rows; `select`,
 * for the checkbox of one row; and `refresh`, which forgets names that are not listed any more. @changed: called after a change.
 */
export function selection(place, signal, changed) {
	const { path, selected } = place;
	const all = element('input', { type: 'checkbox', 'aria-label': 'Select all', change: () => set(place.names, all.checked) });
	const chosen = element('strong', { role: 'status' });
	const save = button('Download', '', () => {
		for (const name of selected)
			element('a', download(join(path, name), place.listing.entry(name))).click();
	});
	const change = versionOf(path) ? button('Restore', 'primary', () => finish((names) => restoreAll(names.map((name) => join(path, name)))))
		: button('Delete', 'danger', () => finish((names) => removeAll(path, names, place.isUnstored(names))));
	const [move, copy] = ['Move', 'Copy'].map((verb) => button(`${verb} to …`, '', () => transfer(verb, place, chosenNames(), () => {
		set([...selected], false);
		all.focus({ preventScroll: true });
	})));
	const bar = element('div', { class: 'actions', role: 'region', 'aria-label': 'Selected files', hidden: true }, chosen,
		element('span', { class: 'row' }, save, move, copy, change, button('Unselect', 'quiet', () => finish(() => {}))));
	let last; // the name whose checkbox was clicked last

	function chosenNames() {
		return place.names.filter((name) => selected.has(name));
	}

	async function finish(action) {
		const names = chosenNames();
		const hadFocus = bar.contains(document.activeElement);

		await action(names);
		set(names, false);
		if (hadFocus && !document.querySelector('dialog[open]'))
			all.focus({ preventScroll: true }); // the bar is gone
	}

	function set(names, wanted) {
		for (const name of names) {
			if (wanted)
				selected.add(name);
			else
				selected.delete(name);
		}
		changed();
	}

	/** @isRange: also all rows from the one that was clicked before. */
	function select(name, wanted, isRange) {
		const at = place.names.indexOf(name);
		const from = isRange ? place.names.indexOf(last) : -1;

		last = name;
		set(from < 0 ? [name] : place.names.slice(Math.min(at, from), Math.max(at, from) + 1), wanted);
	}

	function refresh() {
		const listed = new Set(selected.size > 0 ? place.names : []);
		const canRead = (entry) => entry?.readable && entry.type !== 'link';

		for (const name of selected) {
			if (!listed.has(name))
				selected.delete(name); // nothing is changed that is not shown
		}
		all.checked = selected.size > 0 && selected.size === place.names.length;
		all.indeterminate = selected.size > 0 && !all.checked;
		bar.hidden = selected.size === 0;
		save.hidden = selected.size > DOWNLOADS_MAX || ![...selected].map(place.listing.entry).every(canRead);
		move.hidden = !place.isWritable();
		copy.hidden = [...selected].some((name) => place.listing.entry(name)?.readable === false);
		update(chosen, selected.size > 0 ? `${number(selected.size)} selected` : '');
	}

	document.getElementById('foot').prepend(bar);
	signal.addEventListener('abort', () => bar.remove());
	return { all, select, refresh };
}
