// The names in one folder of files/ and their attributes, as they change. Of a large folder, only the attributes of the
// rows in view are fetched.
import { errorText } from './advice.js';
import { route, shown } from './paths.js';
import { ignore, json, keep, pause } from './peer.js';

/** Sent to the window after this page has changed something in files/. */
export const FILES_CHANGED = 'files-changed';
/** The peer takes this many names in one request. A folder with more is large. */
export const NAMES_MAX = 1000;

const PATIENCE_MS = 1000; // then names are shown without their attributes
const ANNOUNCE_MS = 500;
const PLAIN_LETTERS = { ø: 'o', đ: 'd', ħ: 'h', ł: 'l', ς: 'σ' };

const values = {
	size: (entry) => entry?.size ?? -1,
	time: (entry) => Date.parse(entry?.changed ?? entry?.time) || 0,
};

let announced = -Infinity; // when FILES_CHANGED was sent last
let isPending = false;

/** Lets the views show a change. Of many changes in a row, they hear only every half second. */
export function filesChanged() {
	if (isPending)
		return;
	isPending = true;
	setTimeout(() => {
		isPending = false;
		announced = performance.now();
		dispatchEvent(new Event(FILES_CHANGED));
	}, Math.max(announced + ANNOUNCE_MS - performance.now(), 0));
}

/** @names in parts that the peer takes at once. */
export function batches(names) {
	return Array.from({ length: Math.ceil(names.length / NAMES_MAX) }, (_, i) => names.slice(i * NAMES_MAX, (i + 1) * NAMES_MAX));
}

/** The attributes of those @names that exist in the folder @path. */
export async function entriesOf(path, names, signal) {
	const entries = [];

	for (const some of batches(names))
		entries.push(...(await json('POST', route('entries', path), { body: JSON.stringify(some), signal })).entries);
	return entries;
}

/** Why the changes of a name directly in files/ cannot be stored; "" if nothing has failed. */
export function storingFailure(entry) {
	return entry?.failure ? errorText(entry.failure) : '';
}

/** Without case and accents, for sorting. */
function folded(text) {
	return text.normalize('NFD').replace(/[\u0300-\u036f]/g, '').toLowerCase();
}

/** Also equates ligatures and letters such as "ß" and "ø" with their plain forms, as the peer's search does. */
function searchable(text) {
	return folded(folded(text.normalize('NFKD')).toUpperCase()).replace(/[øđħłς]/g, (letter) => PLAIN_LETTERS[letter]);
}

/** The key sorts "2" before "10". Intl.Collator would take seconds for a large folder. */
function itemOf(name) {
	const text = folded(shown(name));

	return { name, key: `${text.replace(/\d+/g, (digits) => digits.padStart(20, '0'))}\0${name}` };
}

/**
 * Follows the folder @path until @signal ends, and calls @changed whenever more is known. The result has `folder`, the
 * attributes of the folder itself; `error`, if it could not be read; and `items`, a map with its names as keys.
 */
export function followFolder(path, signal, changed) {
	const listing = { folder: null, error: null, items: new Map(), isLarge: false, entry: (name) => entries.get(name), arranged, want };
	let entries = new Map(); // by name
	let sorted = []; // the items by their keys
	let asked = new Set(); // names whose attributes were requested since the last listing
	let inView = [];
	let isFetching = false;
	let loading;
	let isStale = false;

	function setNames(names) {
		const old = listing.items;

		if (names.length === old.size && names.every((name) => old.has(name)))
			return;
		listing.items = new Map(names.map((name) => [name, old.get(name) || itemOf(name)]));
		listing.isLarge = names.length > NAMES_MAX;
		sorted = [...sorted.filter(({ name }) => listing.items.has(name)), ...[...listing.items.values()].filter(({ name }) => !old.has(name))]
			.sort((a, b) => a.key < b.key ? -1 : 1);
	}

	async function read() {
		const { names = [], ...folder } = await json('GET', route('list', path), { signal });
		const attributes = names.length <= NAMES_MAX && entriesOf(path, names, signal).then((found) => {
			entries = new Map(found.map((entry) => [entry.name, entry]));
		});

		await Promise.race([attributes, pause(PATIENCE_MS, signal)]).catch(ignore); // folders come first, so rows would move
		signal.throwIfAborted();
		setNames(names);
		Object.assign(listing, { folder, error: null });
		asked = new Set();
		changed();
		await attributes;
	}

	/** A change during a request leads to one more request. */
	async function readAll() {
		do {
			isStale = false;
			await read().catch((error) => {
				listing.error = error;
				if (error.status === 403 || error.status === 404) {
					listing.folder = null;
					setNames([]);
				}
			});
			if (!signal.aborted)
				changed();
		} while (isStale && !signal.aborted);
		loading = null;
	}

	function load() {
		return loading ||= readAll();
	}

	/** Fetches the attributes of these names. Of the calls during a request, only the last one counts. */
	async function want(names) {
		const missing = names.filter((name) => !asked.has(name));

		inView = names;
		if (!listing.isLarge || isFetching || missing.length === 0 || signal.aborted)
			return;
		isFetching = true;
		missing.forEach((name) => asked.add(name));
		try {
			for (const entry of await entriesOf(path, missing, signal))
				entries.set(entry.name, entry);
		} catch (error) {
			listing.error = error;
		}
		isFetching = false;
		if (!signal.aborted)
			changed();
		want(inView);
	}

	/**
	 * The names that contain each word of @filter, in the @order "name", "size" or "time", which a "-" reverses. A large folder
	 * has only the first.
	 */
	function arranged(order, filter) {
		const words = searchable(filter).match(/\S+/g);
		const matches = (item) => words.every((word) => (item.text ??= searchable(shown(item.name))).includes(word));
		const names = (words ? sorted.filter(matches) : sorted).map(({ name }) => name);
		const value = values[order.replace('-', '')];
		const isFolder = (name) => entries.get(name)?.type === 'folder';

		if (order === '-name')
			names.reverse();
		if (listing.isLarge)
			return names;
		return names.sort((a, b) => isFolder(b) - isFolder(a)
			|| (value ? (order[0] === '-' ? -1 : 1) * (value(entries.get(a)) - value(entries.get(b))) : 0));
	}

	addEventListener(FILES_CHANGED, () => {
		isStale = true;
		load();
	}, { signal });
	addEventListener('focus', load, { signal }); // the user may have changed something in another window
	keep(load, signal);
	return listing;
}
