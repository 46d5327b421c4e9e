// The view "Space": what fills the disk of this machine, and the buttons that free it. space.c makes the replies.
import { askToFree } from './free.js';
import { button, element, showRows, table, update } from './page.js';
import { escaped, folderAddress, shown } from './paths.js';
import { ignore, json, keep } from './peer.js';
import { askToCollect } from './problems.js';
import { needsCount, spaceCounter, waitsForClick } from './space_count.js';
import { clock, count, FREED_MIN, number, shortId, size } from './words.js';

const POLL_MS = 1000;
const ROWS_SHOWN = 20; // "Show all" adds the others.
const COLUMNS = ['Name', 'Space that it uses alone', 'Actions'];
const STAGES = {
	storing: () => 'The latest changes are stored first.',
	reading: ({ done, total }) => `Step 1 of 2: ${number(done)} of ${number(total)} pins and versions are read.`,
	measuring: ({ done, total }) => `Step 2 of 2: ${number(done)} of ${number(total)} blocks are measured.`,
};

export function show(main, query, signal) {
	const counter = spaceCounter(signal, refresh);
	const toggle = button('', '', () => counter.running ? counter.stop() : counter.start(), { hidden: true });
	const status = element('p', { role: 'status' }, 'Loading …');
	const progress = element('progress', { 'aria-label': 'Progress of the count' });
	const visited = element('span', { class: 'muted' });
	const counting = element('div', { class: 'row counting', hidden: true }, progress, visited);
	const failure = element('div', { role: 'status' });
	const disk = element('div');
	const collect = element('section', { class: 'edits', hidden: true }, element('h2', {}, 'The rest'),
		element('p', { class: 'muted' }, 'This machine can delete all content without a pin. That includes its former copies of folders, and of their purged versions.'),
		button('Delete unused content …', '', () => askToCollect(counter.start)));
	const all = button('', 'quiet', () => {
		limit = Infinity;
		refresh();
		list.tBodies[0].rows[ROWS_SHOWN].querySelector('a, button')?.focus();
	});
	const list = table('Largest folders and pins', COLUMNS);
	const ownerOnly = element('p', { class: 'muted edits' },
		'To free earlier versions, open this page at 127.0.0.1 on the machine itself, as the user who runs pinfs.');
	const largest = element('section', { hidden: true }, element('h2', {}, 'Largest folders and pins'), ownerOnly, list, all);
	let limit = ROWS_SHOWN;
	let hasFormerCopies = false;
	let askedFor; // the time of the count for which that was asked

	async function askForFormerCopies({ time_ms: counted }) {
		if (askedFor === counted)
			return;
		askedFor = counted;
		const garbage = await json('GET', 'web/files/garbage', { signal }).catch(ignore);

		hasFormerCopies = !garbage || garbage.last_states.length + garbage.earlier_states.length > 0;
		if (!signal.aborted)
			refresh();
	}

	function refresh() {
		const { space, running, error } = counter;
		const focus = document.activeElement;

		update(failure, error && element('p', { class: 'warning' }, error));
		update(status, space && statusText(space, running));
		if (!space)
			return;
		toggle.hidden = !space.can_count;
		update(toggle, running ? 'Stop counting' : countLabel(space));
		counting.hidden = !running && !space.counting;
		showProgress(progress, visited, space.counting);
		update(disk, diskPicture(space));
		collect.hidden = collectable(space, hasFormerCopies) < FREED_MIN;
		largest.hidden = !space.count;
		ownerOnly.hidden = space.can_free || !space.count?.rows.some(isWorthFreeing);
		if (space.count) {
			askForFormerCopies(space.count);
			showRows(list.tBodies[0], rowsOf(space, limit), ({ kind, name, cid }) => `${kind} ${cid ?? name}`, (row) => cells(row, counter));
			all.hidden = space.count.rows.length <= limit;
			update(all, `Show ${space.count.others.rows > 0 ? 'the largest' : 'all'} ${number(space.count.rows.length)}`);
		}
		if (!focus.isConnected || (collect.hidden && collect.contains(focus)))
			main.focus({ preventScroll: true }); // What had the focus was freed.
	}

	main.append(element('div', { class: 'bar' }, element('h2', {}, 'Space on this machine'), toggle), status, counting, failure, disk, largest, collect);
	keep(counter.load, signal, POLL_MS);
}

function countLabel(space) {
	return space.count ? 'Count again' : 'Count now';
}

function statusText(space, isRunning) {
	const known = space.count ? `The space was counted at ${clock(space.count.time_ms)}.` : 'The space has not been counted yet.';

	if (isRunning || space.counting)
		return space.count ? `Counting again … The figures below are from ${clock(space.count.time_ms)}.` : 'Counting …';
	return [known, space.count?.is_outdated && ' Files or pins have changed since then.',
		needsCount(space) && space.can_count && waitsForClick(space) && ` A count of ${count(space.pins, 'pin')} can take minutes.`,
		needsCount(space) && !space.can_count && !space.error && ' You have no right to start a count.'];
}

function showProgress(progress, words, counting) {
	if (counting?.total > 0)
		Object.assign(progress, { max: counting.total, value: counting.done });
	else
		progress.removeAttribute('value');
	update(words, STAGES[counting?.stage]?.(counting));
}

/** A bar whose full length stands for @whole bytes. Its @parts have a kind and bytes, which the text beside it repeats. */
function gauge(parts, whole, attributes) {
	return element('div', { class: 'gauge', ...attributes }, parts.filter(({ bytes }) => bytes > 0).map(({ kind, bytes }) => {
		const part = element('span', { class: `fill-${kind}` });

		part.style.width = `${(100 * bytes / whole).toFixed(2)}%`; // The security policy of the page forbids the attribute.
		return part;
	}));
}

/** Returns the parts of the disk whose sizes are known. */
function diskParts({ used, free, count: counted }) {
	const added = counted?.is_outdated ? used - counted.present - counted.earlier - counted.rest : 0;
	const taken = !counted ? [['used', 'Used', used]] : [
		['present', 'Files', counted.present, 'what folders and pins contain now'],
		['earlier', 'Earlier versions', counted.earlier, 'deleted and overwritten files that you can bring back'],
		['rest', 'The rest', counted.rest, 'unused content, Kubo\'s database, and pins of other programs'],
		['used', 'Not counted yet', added > used / 100 ? added : null],
	];

	return [...taken, ['free', 'Free', free, 'what files and pins may still use']]
		.map(([kind, name, bytes, remark]) => ({ kind, name, bytes, remark })).filter(({ bytes }) => bytes !== null);
}

function diskPicture(space) {
	const parts = diskParts(space);

	if (parts.length === 0)
		return element('p', {}, 'The used and the free space are unknown, because Kubo has not reported them.');
	return [
		gauge(parts, parts.reduce((sum, { bytes }) => sum + bytes, 0),
			{ class: 'gauge disk', role: 'img', 'aria-label': `The disk. ${parts.map(({ name, bytes }) => `${name}: ${size(bytes)}`).join('. ')}` }),
		element('dl', { class: 'figures' }, parts.map(({ kind, name, bytes, remark }) => element('div', {},
			element('dt', {}, element('span', { class: `swatch fill-${kind}` }), name), element('dd', {}, size(bytes)), remark && element('dd', {}, remark)))),
	];
}

/** Returns how many bytes a garbage collection can free at most. A count includes former copies in the earlier versions. */
function collectable({ used, count: counted }, hasFormerCopies) {
	if (!counted)
		return used ?? Infinity;
	const uncounted = counted.is_outdated ? Math.max(used - counted.present - counted.earlier - counted.rest, 0) : 0;

	return counted.rest + uncounted + (hasFormerCopies ? counted.earlier : 0);
}

function isWorthFreeing({ kind, earlier }) {
	return kind === 'folder' && earlier >= FREED_MIN;
}

/** Returns the first @limit rows of the count, and two sums. Each has the bytes of the longest bar, and whether it gets a button. */
function rowsOf({ count: { rows, shared, others }, can_free: canFree }, limit) {
	const unlisted = rows.slice(limit).reduce((sum, { present, earlier }) =>
		({ rows: sum.rows + 1, present: sum.present + present, earlier: sum.earlier + earlier }), others);
	const sums = [{ ...unlisted, kind: 'others' }, { ...shared, kind: 'shared' }].filter(({ present, earlier }) => present + earlier > 0);
	const all = [...rows.slice(0, limit), ...sums];
	const longest = Math.max(...all.map(({ present, earlier }) => present + earlier));

	return all.map((row) => ({ ...row, longest, canFree: canFree && isWorthFreeing(row) }));
}

function note(text) {
	return element('span', { class: 'reason muted' }, text);
}

function nameCell({ kind, name, cid, rows, earlier, is_removed: isRemoved }) {
	if (kind === 'others')
		return `${number(rows)} more`;
	if (kind === 'shared')
		return ['Shared content', note('Several folders or pins use it. It takes space until none of them does.'),
			earlier >= FREED_MIN && note('To free its earlier versions before they expire, write the name of each of those folders to ~/pinfs/ipfs/free.')];
	if (kind === 'pin')
		return [element('a', { href: `#pins?${new URLSearchParams({ cid })}` }, shown(escaped(name)) || shortId(cid)), note('pin')];
	return isRemoved ? [shown(name), note('deleted or renamed')] : element('a', { href: folderAddress(name) }, shown(name));
}

function amounts({ present, earlier, size: whole = 0 }) {
	const words = [present > 0 && `${size(present)} of files`, earlier > 0 && `${size(earlier)} of earlier versions`].filter(Boolean).join(' + ');

	return [element('span', { class: 'reason' }, words || size(0)),
		whole > 2 * present && note(`Its files have ${size(whole)}, but most of that is shared, repeated, or not on this machine.`)];
}

function cells(row, counter) {
	const label = `Free ${size(row.earlier)}`;

	return [
		['name', nameCell(row)],
		['progress', gauge([{ kind: 'present', bytes: row.present }, { kind: 'earlier', bytes: row.earlier }], row.longest), amounts(row)],
		['tools edits', row.canFree && button(label, '', () => askToFree(row.name, counter.space.count, counter.start),
			{ 'aria-label': `${label}: earlier versions of ${shown(row.name)}`, 'aria-haspopup': 'dialog' })],
	];
}
