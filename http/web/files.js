// The view "Files": one folder of files/ at a time. What it shows is in the address: the path, the order, the filter, the search,
// the open picture, and the time of an earlier state.
import { receiveDrops } from './drops.js';
import { entryRow } from './entry.js';
import { searchResults } from './find.js';
import { watchHealth } from './health.js';
import { removedNames } from './history.js';
import { entriesOf, FILES_CHANGED, followFolder, storingFailure } from './listing.js';
import { selection } from './marked.js';
import { closeDialogs, element, fail, isReadOnly, update } from './page.js';
import { contentAddress, download, folderAddress, join, lastName, parentOf, titleOf, versionOf } from './paths.js';
import { ignore, keep } from './peer.js';
import { openPreview } from './pictures.js';
import { emptyState, folderHead } from './place.js';
import { hasHistory } from './rewind_times.js';
import { windowOfRows } from './rows.js';
import { upload } from './upload.js';

const REMEMBER_MS = 200; // browsers limit how often the history may be changed
const sortable = ['name', 'size', 'time'];

export function show(main, query, signal) {
	let folder; // the shown one
	let leave;

	function open(parameters) {
		const view = Object.fromEntries(parameters);
		const path = join(...(view.path ?? '').split('/'));

		if (folder?.path === path && folder.time === view.time) {
			folder.open(view);
			return;
		}
		leave?.abort();
		leave = new AbortController();
		closeDialogs();
		main.dataset.place = path && titleOf(path);
		folder = showFolder(main, path, view, folder?.path, leave.signal);
	}

	signal.addEventListener('abort', () => leave.abort());
	open(query);
	return open;
}

/** @from: the path of the folder that was shown before, if any. */
function showFolder(main, path, firstView, from, signal) {
	const version = versionOf(path);
	/** What the other modules of this view know about the folder. */
	const place = {
		path,
		view: firstView, // the parameters of the address
		listing: followFolder(path, signal, refresh),
		names: [], // those that match the filter, in the shown order
		selected: new Set(),
		top: null, // the attributes of the name directly in files/ that contains the folder
		hadFolders: undefined, // whether an empty files/ is known to have had names; undefined until the peer has said that
		addressOf: (other) => folderAddress(other, { sort: place.view.sort, time: versionOf(other) && place.view.time }),
		pictureAddress: (picture) => folderAddress(path, { ...place.view, path, picture }),
		select: (...what) => marked.select(...what),
		search: searchBelow,
		isWritable: () => place.listing.folder?.type === 'folder' && place.listing.folder.writable,
		isUnstored: (names) => (path ? [place.top] : names.map(place.listing.entry)).some(storingFailure),
		reveal: (name) => { revealed = name; }, // gives the focus to this name as soon as it is listed
	};
	const field = element('input', { type: 'search', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', enterkeyhint: 'search',
		placeholder: 'Search by name', input: () => go({ filter: field.value, search: '' }) });
	const head = folderHead(place, field, signal);
	const results = searchResults(place, field, signal);
	const marked = selection(place, signal, refresh);
	const heads = Object.entries({ name: 'Name', size: 'Size', ...!path && { holders: 'Kept' }, time: 'Changed' }).map(([key, text]) =>
		element('th', { scope: 'col', class: key }, sortable.includes(key) ? element('button', { type: 'button', click: () => sort(key) }, text) : text));
	const body = element('tbody');
	const partial = element('p', { class: 'warning', hidden: true }, 'Some names of this folder are missing. The overview says what brings them back.');
	const list = element('table', { class: `files${path ? '' : ' top'}${version ? ' earlier' : ''}`, 'aria-label': titleOf(path) },
		element('thead', {}, element('tr', {}, element('td', { class: 'check' }, element('label', {}, marked.all)), heads,
			element('th', { scope: 'col', class: 'more' }, element('span', { class: 'unseen' }, 'Actions')))), body);
	const empty = element('div', { class: 'empty' });
	const rows = windowOfRows(body, signal, (name) => entryRow(place, name), place.listing.want);
	let scrollPosition = history.state?.scroll ?? 0; // until the rows are there
	let revealed = from && parentOf(from) === path ? lastName(from) : null;
	let preview;
	let searched = ''; // the text whose results are shown in place of the rows
	let isHistoryAsked = false;

	function order() {
		const wanted = place.view.sort || 'name';

		return place.listing.isLarge && wanted !== '-name' ? 'name' : wanted;
	}

	function sort(key) {
		const [first, second] = key === 'name' ? [key, `-${key}`] : [`-${key}`, key];

		go({ sort: order() === first ? second : first });
	}

	function learnHistory() {
		const { folder, items } = place.listing;

		if (items.size > 0) {
			place.hadFolders = true;
		} else if (folder && !isHistoryAsked) {
			isHistoryAsked = true;
			Promise.resolve(folder.rewindable && hasHistory(signal)).catch(ignore).then((isKnown) => {
				place.hadFolders ||= Boolean(isKnown);
				if (!signal.aborted)
					refresh();
			});
		}
	}

	function refresh() {
		const { listing } = place;
		const isFile = listing.folder && listing.folder.type !== 'folder';

		if (!path)
			learnHistory();
		place.names = searched ? [] : listing.arranged(order(), place.view.filter ?? '');
		list.hidden = place.names.length === 0;
		empty.hidden = !list.hidden || Boolean(searched);
		partial.hidden = !listing.folder?.partial;
		list.classList.toggle('fixed', version ? isReadOnly() : !place.isWritable());
		for (const node of heads) {
			node.ariaSort = { [node.className]: 'ascending', [`-${node.className}`]: 'descending' }[order()] || null;
			node.querySelector('button')?.toggleAttribute('disabled', listing.isLarge && node.className !== 'name');
		}
		head.refresh();
		marked.refresh();
		update(empty, !empty.hidden && (isFile ? fileState(path, listing.folder) : emptyState(place)));
		rows.show(place.names);
		preview?.show(place.view.picture);
		if (listing.folder && scrollPosition !== null) {
			scrollTo(0, scrollPosition);
			scrollPosition = null;
			rows.draw();
		}
		if (revealed && listing.items.has(revealed) && !document.querySelector('dialog[open]')) {
			rows.focusOn(revealed);
			revealed = null;
		}
	}

	/** Searches the subfolders too. The same text is searched again, since a search can have stopped early. */
	function searchBelow() {
		if (!field.value.trim())
			return;
		searched = '';
		go({ search: field.value, filter: '' });
	}

	/** Shows what the address says. @isFromList: the entry before it in the browser's history is this folder. */
	function open(view, isFromList = true) {
		place.view = view;
		if (field.value !== (view.search || view.filter || ''))
			field.value = view.search || view.filter || '';
		if (view.picture && !preview) {
			preview = openPreview(place, (picture) => go({ picture }), () => {
				if (signal.aborted || !place.view.picture)
					return; // the address has changed
				revealed = place.view.picture;
				if (isFromList)
					history.back();
				else
					go({ picture: '' });
			});
		} else if (!view.picture && preview) {
			preview.box.close();
			preview = null;
		}
		if (searched !== (view.search ?? '')) {
			searched = view.search ?? '';
			results.search(searched);
		}
		refresh();
	}

	function go(changes) {
		const view = { ...place.view, ...changes, path };

		history.replaceState(history.state, '', folderAddress(path, view));
		open(view);
	}

	main.replaceChildren(...head.nodes, partial, list, results.node, empty, path ? '' : removedNames(signal));
	if (from !== undefined)
		head.heading.focus({ preventScroll: true });
	if (path && !version)
		followTop(place, signal, head.refresh);
	rememberScrolling(signal, () => scrollPosition === null);
	takeDrops(place, main, signal);
	open(firstView, false);
	if (!path)
		watchHealth(() => list.hidden && refresh(), signal); // Problems explain an empty files/.
	return { path, time: firstView.time, open };
}

/** For an address that names a file, such as that of a removed one. */
function fileState(path, entry) {
	return [element('h3', {}, `${titleOf(path)} is a ${entry.type}.`), entry.type === 'file' && entry.readable && element('div', { class: 'row' },
		element('a', { class: 'button', href: contentAddress(path), target: '_blank', rel: 'noopener' }, 'Open'),
		element('a', { class: 'button', ...download(path, entry) }, 'Download'))];
}

/** Copies and unstored changes are known only for the names directly in files/. */
function followTop(place, signal, changed) {
	async function load() {
		[place.top] = await entriesOf('', [place.path.split('/')[0]], signal);
		changed();
	}

	addEventListener(FILES_CHANGED, () => load().catch(ignore), { signal });
	keep(load, signal);
}

/** The browser cannot restore the position after Back or a reload, because the rows come later. */
function rememberScrolling(signal, isShown) {
	let timer;

	function remember() {
		clearTimeout(timer);
		if (isShown() && !signal.aborted)
			history.replaceState({ scroll: scrollY }, '');
	}

	addEventListener('scroll', () => {
		clearTimeout(timer);
		timer = setTimeout(remember, REMEMBER_MS);
	}, { signal, passive: true });
	addEventListener('click', ({ target }) => target.closest('a') && remember(), { signal });
}

/** A drop goes into the folder whose row is below the pointer, and otherwise into the shown one. */
function takeDrops(place, main, signal) {
	const hint = element('p', { class: 'drop-hint', hidden: true });
	let outlined;

	function destination(node) {
		const row = node.closest?.('.files tbody tr');
		const entry = row && place.listing.entry(row.dataset.name);

		return entry?.type === 'folder' ? { node: row, path: join(place.path, entry.name), writable: entry.writable }
			: { node: main.querySelector('.files:not([hidden]), .empty:not([hidden])'), path: place.path, writable: place.isWritable() };
	}

	function refusal(path) {
		return versionOf(path) ? 'An earlier state cannot be changed.' : `You cannot add files to ${titleOf(path)}.`;
	}

	receiveDrops({
		over(below) {
			const { node, path, writable } = below ? destination(below) : {};

			outlined?.classList.remove('target');
			outlined = writable ? node : null;
			outlined?.classList.add('target');
			hint.hidden = !below;
			if (below)
				update(hint, writable ? `Drop to upload to ${titleOf(path)}.` : refusal(path));
		},
		drop(below, files) {
			const { path, writable } = destination(below);

			files.then((all) => {
				if (!writable)
					throw new Error(refusal(path));
				return upload(path, all);
			}).catch(fail);
		},
	}, signal);
	main.append(hint);
}
