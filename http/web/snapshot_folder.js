// A folder in a daily archive: as one snapshot has it, or every state of its entries in all snapshots together.
// The address has the whole place: { n, snapshot, path, text }.
import { button, element, icon, showRows, table, update } from './page.js';
import { join, lastName, shown } from './paths.js';
import { json } from './peer.js';
import { archiveRoute, emptyBox, failureBox, loadSnapshots, snapshotAddress } from './snapshots.js';
import { count, date, number, size } from './words.js';

const TYPING_MS = 300;
const TOPS = new Map([['files', 'Saved files'], ['by-cid', 'Pins without a name']]);
const FLAWS = {
	incomplete: 'This snapshot is incomplete: some content could not be saved. Look for that in an older or newer one.',
	damaged: 'This snapshot is damaged. Try an older or newer one.',
};

function placeOf(query) {
	const value = (name) => query.get(name) ?? '';

	return { n: value('n') || '0', snapshot: value('snapshot'), path: value('path') || 'files', text: value('text') };
}

function titleOf(path) {
	return TOPS.get(path) ?? shown(lastName(path));
}

/** The snapshot has no folder at this path. */
function isAbsent({ status }) {
	return status === 404 || status === 409;
}

async function listPage({ n, path, text }, snapshot, after, signal) {
	const page = await json('GET', archiveRoute(n, join(snapshot.name, path), { list: true, text, after }), { signal });

	return { ...page, entries: page.entries.map((entry) => ({ ...entry, snapshot })) };
}

/** Tells apart the states of an entry. A folder has only one, because it is opened in all snapshots. */
function stateOf({ name, type, size: bytes, time }) {
	return JSON.stringify(type === 'folder' ? [name] : [name, type, bytes, time]);
}

function cellsOf(place, { name, type, size: bytes, time, missing, snapshot }) {
	const path = join(place.path, name);
	const text = shown(name);
	const href = archiveRoute(place.n, join(snapshot.name, path));
	const link = type === 'folder' ? { href: snapshotAddress({ ...place, path, text: '' }) } : { href, target: '_blank', rel: 'noopener' };
	const label = `Download ${text}${place.snapshot ? '' : ` of ${snapshot.title}`}`;

	return [
		['name', element('span', { class: 'thumb' }, icon(type)), missing ? [text, ' ', element('span', { class: 'note' }, 'missing')] : element('a', link, text)],
		['size', bytes === undefined ? '' : size(bytes)],
		['time changed', type === 'folder' ? '' : date(time)],
		...place.snapshot ? [] : [['time last', element('a', { href: snapshotAddress({ ...place, snapshot: snapshot.name }) }, snapshot.title)]],
		['tools', type === 'file' && !missing && element('a', { class: 'button quiet', href, download: text, 'aria-label': label }, 'Download')],
	];
}

/** Shows the entries of @place in @node, until @signal ends. @summary gets their number, or the progress. */
async function showEntries(node, summary, place, snapshots, signal) {
	const list = table('Entries', ['Name', 'Size', 'Changed', ...place.snapshot ? [] : ['Last saved'], 'Actions']);
	const below = element('div');
	const chosen = snapshots.find(({ name }) => name === place.snapshot);
	const nothing = (title) => emptyBox(title, place.snapshot && element('a', { href: snapshotAddress({ ...place, snapshot: '' }) }, 'Look in all snapshots'));
	const noMatch = () => nothing(place.text ? `No name in this folder contains "${place.text}". Open a subfolder to search there.` : 'This folder is empty.');
	const warning = (text) => element('p', { class: 'warning' }, text);
	const entries = new Map(); // by their states

	function add(fresh) {
		for (const entry of fresh.filter((one) => !entries.has(stateOf(one))))
			entries.set(stateOf(entry), entry);
		const all = [...entries.values()];

		showRows(list.tBodies[0], place.snapshot ? all : all.sort((a, b) => a.name.localeCompare(b.name)), stateOf, (entry) => cellsOf(place, entry));
		list.hidden = all.length === 0;
	}

	async function showOne(snapshot, after) {
		const { entries: fresh, next, remaining, partial } = await listPage(place, snapshot, after, signal);
		const first = entries.size;

		add(fresh);
		update(summary, `${remaining > 0 ? `${number(entries.size)} of ` : ''}${count(entries.size + remaining, 'item')}`);
		below.replaceChildren(element('div', {}, entries.size === 0 && noMatch(), partial && warning('This folder is damaged in the backup, so some names are missing.'),
			next && button('Show more', 'quiet', () => showOne(snapshot, next))));
		if (after)
			list.tBodies[0].rows[first]?.querySelector('a')?.focus();
	}

	/** The newest snapshot comes first, so each state is shown with the last one that has it. */
	async function showAll() {
		let [found, damaged, isCut] = [0, 0, false];

		for (const [i, snapshot] of snapshots.entries()) {
			update(summary, `Reading snapshot ${number(i + 1)} of ${number(snapshots.length)} …`);
			try {
				const page = await listPage(place, snapshot, '', signal);

				add(page.entries);
				found++;
				damaged += page.partial;
				isCut ||= page.remaining > 0;
			} catch (error) {
				if (error.status !== 500 && !isAbsent(error))
					throw error;
				damaged += error.status === 500;
			}
		}
		add([]);
		update(summary, `${count(entries.size, 'item')} in ${count(snapshots.length, 'snapshot')}`);
		update(below, entries.size === 0 && (found > 0 ? noMatch() : nothing('No snapshot has this folder.')),
			damaged > 0 && warning(`${count(damaged, 'snapshot')} could not be read completely, so names may be missing.`),
			isCut && element('p', { class: 'notice' }, 'This folder is too large to show all its names. Type a part of the name, or choose one snapshot.'));
	}

	list.classList.add('archived');
	node.replaceChildren(list, below);
	update(summary, '');
	try {
		await (place.snapshot ? showOne(chosen ?? { name: place.snapshot }, '') : showAll());
	} catch (error) {
		signal.throwIfAborted();
		add([]);
		update(summary, '');
		update(below, isAbsent(error) ? nothing(chosen ? 'This snapshot does not have this folder.' : 'This snapshot is not kept any more.') : failureBox(error));
	}
}

/** The controls that choose another snapshot, and keep the folder and the filter. They stay, and so keep the focus. */
function snapshotChooser(go) {
	const select = element('select', { change: () => go(select.value) });
	const step = (text, by) => button(text, '', () => {
		const option = select.options[select.selectedIndex + by];

		if (option?.value)
			go(option.value);
	});
	const [older, newer] = [step('Older', 1), step('Newer', -1)];

	function show(snapshots, name) {
		const isGone = name && !snapshots.some((one) => one.name === name);

		update(select, element('option', { value: '' }, 'All snapshots'),
			snapshots.map((one) => element('option', { value: one.name }, one.title, one.flaw && ` (${one.flaw})`)),
			isGone && element('option', { value: name }, shown(name)));
		select.value = name;
		older.hidden = newer.hidden = !name;
		older.ariaDisabled = select.selectedIndex === select.length - 1;
		newer.ariaDisabled = select.selectedIndex <= 1;
	}

	return { show, node: element('div', { class: 'row chooser' }, element('label', {}, element('span', { class: 'unseen' }, 'Snapshot'), select), older, newer) };
}

/** Fills @main, and returns the function that shows the place of a query. */
export function snapshotFolder(main, signal) {
	const heading = element('h2', { tabindex: -1 });
	const above = element('ol');
	const chooser = snapshotChooser((snapshot) => { location.hash = snapshotAddress({ ...place, snapshot, text: field.value }); });
	const field = element('input', { type: 'search', placeholder: 'Filter by name', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', input: () => {
		clearTimeout(typing);
		typing = setTimeout(filter, TYPING_MS);
	} });
	const summary = element('p', { class: 'muted', role: 'status' });
	const others = element('div', { class: 'row tools' });
	const notice = element('p', { class: 'notice' });
	const content = element('div');
	const here = element('li', { 'aria-current': 'location' }, heading);
	let place, typing, loading;
	let known = {}; // the `snapshots` of the archive `n`

	function filter() {
		const address = snapshotAddress({ ...place, text: field.value });

		history.replaceState(null, '', address);
		show(new URLSearchParams(address.split('?')[1]));
	}

	function showHead(snapshots) {
		const { path, snapshot } = place;
		const flaw = snapshots.find(({ name }) => name === snapshot)?.flaw;
		const otherTop = TOPS.has(path) && [...TOPS.keys()].find((top) => top !== path);

		chooser.show(snapshots, snapshot);
		update(others, otherTop && element('a', { class: 'button quiet', href: snapshotAddress({ ...place, path: otherTop, text: '' }) }, titleOf(otherTop)));
		update(notice, snapshot ? FLAWS[flaw] : '');
		notice.hidden = !flaw;
	}

	async function load(own) {
		try {
			if (known.n !== place.n)
				known = { n: place.n, snapshots: await loadSnapshots(place.n, own) };
			showHead(known.snapshots);
			await showEntries(content, summary, place, known.snapshots, own);
		} catch (error) {
			if (!own.aborted)
				content.replaceChildren(failureBox(error));
		}
	}

	function show(query) {
		const before = place;

		place = placeOf(query);
		clearTimeout(typing);
		loading?.abort();
		loading = new AbortController();
		const folders = [...place.path.matchAll(/\//g)].map(({ index }) => place.path.slice(0, index));

		above.replaceChildren(...[['Backup', '#backup'], ...folders.map((path) => [titleOf(path), snapshotAddress({ ...place, path, text: '' })])]
			.map(([text, href]) => element('li', {}, element('a', { href }, text))), here);
		update(heading, main.dataset.place = titleOf(place.path));
		field.value = place.text;
		if (before?.path !== place.path)
			heading.focus();
		showHead(known.n === place.n ? known.snapshots : []);
		if (!before)
			content.replaceChildren(element('div', { class: 'empty' }, 'Loading …'));
		load(loading.signal);
	}

	signal.addEventListener('abort', () => {
		clearTimeout(typing);
		loading?.abort();
	});
	main.append(element('div', { class: 'bar' }, element('nav', { class: 'crumbs', 'aria-label': 'Folders' }, above), chooser.node), notice,
		element('div', { class: 'bar below' }, element('form', { role: 'search', class: 'filter', submit: (event) => {
			event.preventDefault();
			filter();
		} }, element('label', {}, element('span', { class: 'unseen' }, 'Filter by name'), field), summary), others), content);
	return show;
}
