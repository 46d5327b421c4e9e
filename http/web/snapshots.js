// The snapshots of the daily archives. The peer tells no paths, so an archive has only its number, @n.
import { button, element, showRows, table, time, update } from './page.js';
import { shown, timeOfName } from './paths.js';
import { json } from './peer.js';
import { count, date, moment } from './words.js';

const SHOWN = 7; // more with "Show all"
const NAMED_BY_TIME = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ(?:\.incomplete)?$/i;

/** The address of a file or folder of an archive at the peer. Paths are escaped as in paths.js. */
export function archiveRoute(n, path, more = {}) {
	return `web/archive?${new URLSearchParams({ n, path, ...more })}`;
}

/** The address of a folder on this page. Without a snapshot, it shows the folder of all snapshots together. */
export function snapshotAddress({ n, snapshot, path = 'files', text }) {
	const query = new URLSearchParams(Object.entries({ n: String(n), snapshot, path, text }).filter(([, value]) => value));

	return `#backup?${String(query).replaceAll('%2F', '/')}`;
}

function snapshotOf({ name, time: dumped, missing }) {
	const isRenamed = !NAMED_BY_TIME.test(name);

	return { name, isRenamed, at: isRenamed ? dumped : timeOfName(name), flaw: missing ? 'damaged' : /\.incomplete$/i.test(name) ? 'incomplete' : '' };
}

/** Returns the snapshots, the newest first. Each has its `name`, the time `at`, a `title` that no other has, and perhaps a `flaw`. */
export async function loadSnapshots(n, signal) {
	const all = [];

	for (let after = ''; after !== null;) {
		const { entries, next } = await json('GET', archiveRoute(n, '', { after }), { signal });

		all.push(...entries.map(snapshotOf));
		after = next;
	}
	all.sort((a, b) => (Date.parse(b.at) || 0) - (Date.parse(a.at) || 0));
	return all.map((one, i) => {
		const when = [all[i - 1], all[i + 1]].some((other) => other && date(other.at) === date(one.at)) ? moment(one.at) : date(one.at);

		return { ...one, title: one.isRenamed ? [when, shown(one.name)].filter(Boolean).join(' – ') : when };
	});
}

/** What stands in the place of a list. */
export function emptyBox(title, ...content) {
	return element('div', { class: 'empty' }, element('h3', {}, title), content.map((line) => line && element('p', {}, line)));
}

/** The same for a request that has failed. */
export function failureBox({ status, message }) {
	const titles = { 403: 'You may not look into the backups.', 503: 'The backup is not available.', 504: 'The disk does not answer.' };

	return emptyBox(titles[status] ?? 'The backup cannot be read.', message);
}

/**
 * The list of the snapshots in one archive, with this @title. Its `refresh` reads the disk only after a failure, or if @saved
 * has changed, so that an open page lets the disk sleep.
 */
export function snapshotList(n, title, signal) {
	const list = table(title, ['Time', 'Age', 'State']);
	const instead = element('div', { role: 'status' });
	const browse = element('a', { class: 'button primary', href: snapshotAddress({ n }), hidden: true }, 'Browse all snapshots');
	const more = button('', 'quiet', () => {
		limit = Infinity;
		draw();
		list.tBodies[0].rows[SHOWN].querySelector('a').focus();
	}, { hidden: true });
	let all = [];
	let limit = SHOWN;
	let known; // the value of @saved for which @all was read
	let isLoading = false;

	function draw() {
		list.hidden = browse.hidden = all.length === 0;
		more.hidden = all.length <= limit;
		update(more, `Show all ${count(all.length, 'snapshot')}`);
		showRows(list.tBodies[0], all.slice(0, limit), ({ name }) => name, ({ name, title: text, at, flaw }) => [
			['name', element('a', { href: snapshotAddress({ n, snapshot: name }) }, text)],
			['time muted', time(at)],
			['status', element('span', { class: `state ${{ damaged: 'bad', incomplete: 'wait' }[flaw] ?? 'good'}` }, flaw || 'complete')]]);
	}

	async function refresh(saved) {
		if (isLoading || saved === known)
			return;
		isLoading = true;
		try {
			all = await loadSnapshots(n, signal);
			known = all.length > 0 ? saved : undefined;
			update(instead, all.length === 0 && emptyBox('There is no snapshot yet.', 'It appears here when the first backup has ended.'));
		} catch (error) {
			all = [];
			known = undefined;
			update(instead, failureBox(error));
		}
		isLoading = false;
		draw();
	}

	return { refresh, node: element('div', { class: 'snapshots' }, element('div', { class: 'bar' }, element('h3', {}, title), browse), list, instead, more) };
}
