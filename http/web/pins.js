// The list of pins. What it shows is in the address: search, status, order, number of rows, earlier versions, and the open pin.
import { openAdd } from './add.js';
import { CHANGED } from './changes.js';
import { details } from './details.js';
import { button, contentLink, element, icon, identifier, showRows, state, time, update } from './page.js';
import { addFaults, address, forEach, ignore, json, keep } from './peer.js';
import { actions, retryAllFailed } from './selection.js';
import { copies, count, number, size } from './words.js';

const PAGE = 100; // rows; twice as many with each "Show more"
const filters = { '': 'All', error: 'Failed', 'queued,pinning': 'Waiting', pinned: 'Pinned', too_few: 'Too few copies' };
const columns = { name: 'Name', cid: 'CID', status: 'Status', copies: 'Copies', size: 'Size', expires: 'Expires', time: 'Changed' };
const sortable = ['name', 'status', 'time'];

export function show(main, query, signal) {
	const search = element('input', { type: 'search', autocomplete: 'off', spellcheck: 'false', placeholder: 'Name, CID or link',
		input: () => go({ search: search.value, limit: '' }, true) });
	const choice = element('fieldset', { class: 'choice', change: (event) => go({ status: event.target.value, limit: '' }) },
		element('legend', { class: 'unseen' }, 'Status'),
		Object.entries(filters).map(([value, text]) => element('label', {},
			element('input', { type: 'radio', name: 'status', value }), element('span', {}, text))));
	const found = element('p', { class: 'muted', role: 'status' });
	const heads = Object.entries(columns).map(([key, text]) => element('th', { scope: 'col', class: key },
		sortable.includes(key) ? element('button', { type: 'button', click: () => sort(key) }, text) : text));
	const all = element('input', { type: 'checkbox', 'aria-label': 'Select all shown pins', change: () => set(pins, all.checked) });
	const body = element('tbody', { click: select });
	const more = button('Show more', '', async () => go({ limit: 2 * (view.limit || PAGE) }, true), { hidden: true });
	const retryAll = button('Retry all failed pins', 'edits', retryAllFailed, { hidden: true });
	const versions = button('', 'link', () => go({ versions: view.versions ? '' : 'show' }), { hidden: true });
	const selected = new Map(); // of pins by their CID
	const bar = actions(selected, showSelected, () => matching(), () => view.search || view.status);
	const sizes = new Map(); // texts by CID
	let view = {};
	let shown = false;
	let pins = [];
	let matches = 0;
	let loading;
	let dialog;
	let clicked; // CID of the last row whose checkbox was

	/** Shows what the address says. */
	function open(parameters) {
		const wanted = Object.fromEntries(parameters);
		const differs = (key) => (wanted[key] || '') !== (view[key] || '');
		const isNew = ['search', 'status', 'sort', 'limit', 'versions'].some(differs);
		const cameFromList = shown && !view.cid;

		if (['search', 'status', 'versions'].some(differs))
			selected.clear(); // nothing is changed that is not shown
		view = wanted;
		shown = true;
		if (search.value !== (view.search || ''))
			search.value = view.search || '';
		(choice.querySelector(`[value="${CSS.escape(view.status || '')}"]`) || choice.querySelector('input')).checked = true;
		for (const head of heads) {
			head.ariaSort = { [`${head.className}`]: 'ascending', [`-${head.className}`]: 'descending' }[view.sort || '-time'] || null;
		}
		dialog?.close();
		dialog = view.cid && details(view.cid, signal, () => {
			if (signal.aborted || view.cid !== wanted.cid)
				return; // another page or pin is opened, or none
			dialog = null;
			if (cameFromList)
				history.back();
			else
				go({ cid: '' }, true);
		});
		if (isNew || pins.length === 0)
			load(true).catch(ignore);
	}

	function go(changes, replace) {
		const parameters = new URLSearchParams(Object.entries({ ...view, ...changes }).filter(([, value]) => value !== ''));
		const address = `#pins${parameters.size ? `?${parameters}` : ''}`;

		if (!replace) {
			location.hash = address;
			return;
		}
		history.replaceState(null, '', address);
		open(parameters);
	}

	function sort(key) {
		const present = view.sort || '-time';
		const first = key === 'time' ? '-time' : key;

		go({ sort: present === first ? (first === key ? `-${key}` : key) : first }, true);
	}

	function parametersOf({ search: text = '', status = '', sort: order = '', limit = PAGE, versions: withVersions }) {
		return new URLSearchParams(Object.entries({ search: text, status, sort: order, limit, versions: withVersions ? '' : 'hide' })
			.filter(([, value]) => value !== ''));
	}

	/**
	 * @fresh: what is shown has changed; a running request is not needed any more. Returns whether other peers have yet
	 * to report the status of their pins.
	 */
	async function load(fresh) {
		if (!fresh && loading)
			return false;
		loading?.abort();
		const mine = loading = new AbortController();

		signal.addEventListener('abort', () => mine.abort(), { once: true });
		if (fresh)
			body.closest('table').ariaBusy = 'true';
		try {
			const answer = await json('GET', `web/pins?${parametersOf(view)}`, { signal: mine.signal });

			await addFaults(answer.pins, mine.signal);
			const place = new Map(pins.map(({ cid }, i) => [cid, i]));

			({ pins } = answer);
			if (!fresh && selected.size > 0) // what is about to be selected must not move
				pins.sort((a, b) => (place.get(a.cid) ?? pins.length) - (place.get(b.cid) ?? pins.length));
			({ matches } = answer);
			showPins(answer);
			return !answer.known;
		} finally {
			if (loading === mine) {
				loading = null;
				body.closest('table').ariaBusy = null;
			}
		}
	}

	function showPins({ of, hidden }) {
		showList();
		update(found, of !== undefined && (view.search || view.status) ? `${number(matches)} of ${count(of, 'pin')}` : count(matches, 'pin'));
		update(versions, view.versions ? 'Hide earlier versions' : `Show ${count(hidden ?? 0, 'earlier version')}`);
		versions.hidden = !view.versions && !hidden;
		more.hidden = pins.length >= matches;
		retryAll.hidden = view.status !== 'error' || matches + (hidden ?? 0) === 0;
		loadSizes();
	}

	function cells(pin) {
		const name = pin.name || 'No name';

		return [
			['check', element('input', { type: 'checkbox', 'aria-label': `Select ${pin.name || pin.cid}` })],
			['name', element('a', { href: pin.href, class: pin.name ? '' : 'muted' }, name),
				pin.replaced ? element('span', { class: 'reason muted' }, 'earlier version, replaced ', time(pin.replaced)) : null],
			['cid', identifier(pin.cid, 'CID'), contentLink(pin.cid, pin.name, icon('open'), { class: 'open', 'aria-label': `Open the content of ${name}`, title: 'Open' })],
			['status', state(pin, true)],
			['copies', copies(pin)],
			['size', pin.size || ''],
			['expires', time(pin.expire_at)],
			['time', time(pin.time)],
		];
	}

	/** Asks for the sizes of the shown pins, a few at once. */
	async function loadSizes() {
		const missing = pins.filter((pin) => !sizes.has(pin.cid) && ['pinned', 'sharded'].includes(pin.status));

		for (const pin of missing)
			sizes.set(pin.cid, '');
		await forEach(missing, async ({ cid }) => {
			const answer = await fetch(address(`web/content/${cid}/info`), { signal });

			if (answer.ok) {
				sizes.set(cid, size((await answer.json()).size));
				showList();
			}
		}).catch(ignore);
	}

	function showList() {
		showRows(body, pins.map((pin) => ({ ...pin, size: sizes.get(pin.cid), href: `#pins?${new URLSearchParams({ ...view, cid: pin.cid })}` })),
			(pin) => pin.cid, cells);
		showSelected();
	}

	/* ---- selection ---- */

	/** With Shift: all rows from the last one that was clicked. */
	function select({ target, shiftKey }) {
		if (target.type !== 'checkbox')
			return;
		const at = pins.findIndex(({ cid }) => cid === target.closest('tr').dataset.key);
		const from = shiftKey ? pins.findIndex(({ cid }) => cid === clicked) : -1;

		clicked = pins[at].cid;
		set(from < 0 ? [pins[at]] : pins.slice(Math.min(at, from), Math.max(at, from) + 1), target.checked);
	}

	function set(some, wanted) {
		for (const pin of some) {
			if (wanted)
				selected.set(pin.cid, pin);
			else
				selected.delete(pin.cid);
		}
		showSelected();
	}

	function showSelected() {
		for (const row of body.rows)
			row.querySelector('input').checked = selected.has(row.dataset.key);
		all.checked = pins.length > 0 && pins.every(({ cid }) => selected.has(cid));
		all.indeterminate = !all.checked && selected.size > 0;
		bar.show(matches);
	}

	/** All pins that match now, also those that are not shown; of very many, the first ones. */
	async function matching() {
		const { cids } = await json('GET', `web/pins?${parametersOf({ ...view, limit: '' })}&cids=true`);

		const known = new Map(pins.map((pin) => [pin.cid, pin]));

		return cids.map((cid) => known.get(cid) || { cid });
	}

	main.append(
		element('div', { class: 'bar' }, element('h2', {}, 'Pins'),
			button('Add', 'primary edits', () => openAdd())),
		element('form', { role: 'search', submit: (event) => event.preventDefault() },
			element('label', { class: 'wide' }, element('span', { class: 'unseen' }, 'Search for a name, CID or link'), search), choice),
		element('div', { class: 'row' }, found, versions, retryAll),
		element('table', { class: 'pins', 'aria-label': 'Pins' },
			element('thead', {}, element('tr', {}, element('td', { class: 'check' }, all), heads)), body),
		more);
	document.getElementById('foot').prepend(bar.node);
	signal.addEventListener('abort', () => bar.node.remove());
	addEventListener(CHANGED, () => load(true).catch(ignore), { signal });
	open(query);
	keep(load, signal);
	return open;
}
