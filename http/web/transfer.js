// Moving and copying: the choice of a folder, and of what happens to names that are taken there. Nothing is ever replaced.
import { changeEach, described, inTurn, newFolder, post } from './edits.js';
import { batches, entriesOf, NAMES_MAX } from './listing.js';
import { button, element, fail, icon, openDialog, update } from './page.js';
import { freeName, join, route, shown, titleOf, versionOf } from './paths.js';
import { json } from './peer.js';
import { count, number } from './words.js';

/** `undo` gets both folders, and the pairs of old and new names that are done. */
const kinds = {
	Move: {
		route: 'rename', past: 'Moved',
		undo: (from, to, pairs) => inTurn(pairs, ([name, fresh]) => post('rename', join(to, fresh), { to: join(from, name) })),
	},
	Copy: {
		route: 'copy', past: 'Copied',
		undo: (from, to, pairs) => inTurn(batches(pairs.map(([, fresh]) => fresh)), (names) => post('remove', to, {}, names),
			(names) => names.length),
	},
};

/** Moves or copies @names from the folder @place to the folder @to, and then calls @done. */
async function send(verb, place, names, to, done) {
	const { route: action, past, undo } = kinds[verb];
	const from = place.path;
	const there = new Set((await json('GET', route('list', to))).names);
	const clashes = names.filter((name) => there.has(name));

	async function run(chosen) {
		const taken = new Set([...there, ...names]);
		const pairs = chosen.map((name) => [name, there.has(name) ? freeName(name, place.listing.entry(name)?.type === 'folder', taken) : name]);
		const renamed = pairs.filter(([name, fresh]) => name !== fresh).map(([, fresh]) => fresh);

		await changeEach(pairs, {
			change: (pair) => post(action, join(from, pair[0]), { to: join(to, pair[1]) }).then(() => pair),
			undo: (finished) => () => undo(from, to, finished),
			participle: past.toLowerCase(),
			success: `${past} ${described(chosen)} to ${titleOf(to)}.${renamed.length === 0 ? ''
				: ` The new ${renamed.length > 1 ? 'names are' : 'name is'} ${described(renamed)}.`}`,
		});
		done();
	}

	if (clashes.length === 0 || from === to) {
		await run(names);
		return;
	}
	const answer = (text, kind, chosen) => button(text, kind, async () => {
		await run(chosen);
		box.close();
	});
	const keep = answer('Keep both', 'primary', names);
	const box = openDialog(`${count(clashes.length, 'name')} ${clashes.length > 1 ? 'are' : 'is'} taken`, [
		element('p', {}, `${titleOf(to)} has ${described(clashes)} already. Nothing is replaced: if you keep both, the new one gets a number in its name.`),
		element('div', { class: 'row' }, keep,
			clashes.length < names.length && answer(`${verb} only the others`, '', names.filter((name) => !there.has(name))))]);

	keep.focus();
}

function moveFocus(event, items) {
	const at = items.indexOf(document.activeElement);
	const to = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: items.length - 1 }[event.key];

	if (!items[to])
		return;
	event.preventDefault();
	items[to].focus();
}

/** Asks where @names of the folder @place (see files.js) are to go. @verb: "Move" or "Copy". @done: called after that is done. */
export function transfer(verb, place, names, done = () => {}) {
	const chosen = new Set(names.map((name) => join(place.path, name)));
	const way = element('ol');
	const filter = element('input', { type: 'search', placeholder: 'Filter by name', 'aria-label': 'Filter by name', input: () => open(shownPath).catch(fail) });
	const list = element('div', { class: 'folders', role: 'group', 'aria-label': 'Subfolders', keydown: (event) => moveFocus(event, [...list.children]) });
	const remark = element('p', { class: 'muted', role: 'status' });
	const create = button('New folder', '', () => newFolder(shownPath, (name) => enter(join(shownPath, name)).catch(fail)), { hidden: true });
	const submit = button('', 'primary', () => send(verb, place, names, shownPath, () => {
		box.close();
		done();
	}), { hidden: true });
	let loading = new AbortController();
	let shownPath;

	filter.hidden = true;
	const box = openDialog(`${verb} ${names.length > 1 ? count(names.length, 'item') : shown(names[0])} to …`, [
		element('nav', { class: 'crumbs', 'aria-label': 'Chosen folder' }, way), filter, list, remark, element('div', { class: 'row' }, submit, create)],
	() => loading.abort());

	async function open(path) {
		loading.abort();
		loading = new AbortController();
		const { signal } = loading;
		const { names: all = [], writable } = await json('GET', route('list', path), { signal });
		const text = path === shownPath ? filter.value.toLowerCase() : '';
		const matching = all.filter((name) => shown(name).toLowerCase().includes(text) && !chosen.has(join(path, name)));
		const folders = (await entriesOf(path, matching.slice(0, NAMES_MAX), signal)).filter(({ type, readable }) => type === 'folder' && readable)
			.map(({ name }) => name).sort(new Intl.Collator(undefined, { numeric: true }).compare);
		const above = path ? ['', ...[...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))] : [];
		const isHome = verb === 'Move' && path === place.path;

		if (path !== shownPath)
			filter.value = '';
		shownPath = path;
		filter.hidden = all.length <= NAMES_MAX && !text;
		way.replaceChildren(...above.map((one) => element('li', {}, button(titleOf(one), 'link', () => enter(one)))),
			element('li', { 'aria-current': 'location' }, titleOf(path)));
		list.replaceChildren(...folders.map((name) => button([icon('folder'), element('span', {}, shown(name))], 'quiet', () => enter(join(path, name)))));
		create.hidden = !writable;
		submit.hidden = !writable || isHome;
		update(submit, `${verb} to ${titleOf(path)}`);
		update(remark, isHome && 'This is the present folder. Choose another one. ', !writable && 'You cannot add files to this folder. Choose another one. ',
			matching.length > NAMES_MAX && `Only the folders among the first ${number(NAMES_MAX)} names are listed. Use the filter to find others.`);
	}

	async function enter(path) {
		await open(path);
		(list.firstChild ?? (submit.hidden ? way.querySelector('li:nth-last-child(2) button') : submit))?.focus();
	}

	box.classList.add('transfer');
	enter(versionOf(place.path) ? '' : place.path).catch(fail);
}
