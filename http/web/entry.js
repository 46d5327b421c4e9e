// One file or folder in the view "Files": its row, and what can be done with it.
import { errorText } from './advice.js';
import { holdersButton, isElsewhere, isOutOfReach, keepAction } from './choices.js';
import { openCopies } from './copies.js';
import { removeAll, rename, restoreAll } from './edits.js';
import { openHistory } from './history.js';
import { openMenu } from './menu.js';
import { button, element, icon, isReadOnly, time, update } from './page.js';
import { contentAddress, download, isPicture, join, shown, versionOf } from './paths.js';
import { thumbnail } from './pictures.js';
import { canShare, SHARE, shareFile } from './share.js';
import { transfer } from './transfer.js';
import { copies, size } from './words.js';

const STORING = { failed: ['bad', 'not stored'], open: ['wait', 'being written'], copying: ['wait', 'being copied'], pending: ['wait', 'being stored'] };
const UNFULFILLED = { yes: ['wait', 'being fetched'], no: ['wait', 'handing over'] };
const CONFLICT_COPY = /\.conflict-.+-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ/s;

/** The colour and the words for an entry that lacks content. An incomplete one may only be waiting for an upload. */
function lackOf(entry) {
	const { missing, unavailable, incomplete, type } = entry;

	if (missing)
		return ['bad', 'missing'];
	if (incomplete)
		return ['wait', type === 'folder' ? 'lacks files' : 'incomplete'];
	if (isOutOfReach(entry) || (unavailable && isElsewhere(entry)))
		return ['', 'kept elsewhere'];
	return unavailable ? ['wait', 'not here yet'] : undefined;
}

/** What is unfinished or wrong with a name directly in files/, or null if it is stored, and lacks no copy. */
export function trouble(entry) {
	const { unstored, storing, keep, copies: [present, wanted] = [], too_few: isTooFew } = entry;
	const [kind, text] = STORING[storing] ?? lackOf(entry) ?? (keep?.waits && UNFULFILLED[keep.choice] || []);

	if (text)
		return element('span', { class: `state ${kind}`, title: unstored && errorText(unstored) }, text);
	const online = keep ? keep.here + keep.others.filter(({ up }) => up).length : 0; // A machine that is offline is named as such.

	if (wanted > 0 && (isTooFew || present < Math.min(online, wanted)))
		return element('span', { class: `state ${isTooFew ? 'bad' : 'wait'}` }, `${copies(entry)} ${wanted === 1 ? 'copy' : 'copies'}`);
	return null;
}

function noteOf(name, entry, isTop) {
	const { type, target, readable } = entry;

	if (type === 'link')
		return `link to ${shown(target ?? '')}`;
	if (lackOf(entry))
		return isTop ? '' : lackOf(entry)[1];
	if (!readable)
		return 'no permission';
	return CONFLICT_COPY.test(name) ? 'conflict copy' : '';
}

/** The attributes of the link on a name. Until its type is known, the view finds out what it is. */
function linkOf(place, name, entry) {
	const path = join(place.path, name);

	if (!entry || entry.unavailable || (entry.type === 'folder' && entry.readable))
		return { href: place.addressOf(path) };
	if (entry.type === 'link' || !entry.readable)
		return {};
	return isPicture(name) ? { href: place.pictureAddress(name) } : { href: contentAddress(path), target: '_blank' };
}

function actionsOf(place, name, entry) {
	const path = join(place.path, name);
	const isEarlier = Boolean(versionOf(path));
	const canRead = entry.readable && entry.type !== 'link';
	const canChange = place.isWritable();

	return [
		canRead && { text: entry.type === 'folder' ? 'Download as a tar file' : 'Download', link: download(path, entry) },
		canShare(entry) && { text: SHARE, run: () => shareFile(path) },
		{ text: 'History', run: () => openHistory(versionOf(path)?.present ?? path) },
		isEarlier && !isReadOnly() && { text: 'Restore', run: () => restoreAll([path]) },
		canChange && { text: 'Rename', run: () => rename(path, entry, place.reveal) },
		canChange && { text: 'Move to …', run: () => transfer('Move', place, [name]) },
		entry.readable && !isReadOnly() && { text: 'Copy to …', run: () => transfer('Copy', place, [name]) },
		entry.keep && !isReadOnly() && keepAction(entry),
		canChange && !place.path && entry.name && { text: 'Number of copies', run: () => openCopies(entry) },
		canChange && { text: 'Delete', kind: 'bad', run: () => removeAll(place.path, [name], place.isUnstored([name])) },
	].filter(Boolean);
}

/** The row of a name, for rows.js. @place: the shown folder, as files.js describes it. */
export function entryRow(place, name) {
	const path = join(place.path, name);
	const isTop = place.path === '';
	const text = shown(name);
	const check = element('input', { type: 'checkbox', 'aria-label': `Select ${text}`, click: (event) => place.select(name, check.checked, event.shiftKey) });
	const picture = element('span', { class: 'thumb' });
	const link = element('a', { title: text, rel: 'noopener', draggable: 'false' }, text);
	const note = element('span', { class: 'note' });
	const more = button(icon('more'), 'quiet', () => openMenu(more, text, actionsOf(place, name, place.listing.entry(name) || {})),
		{ 'aria-label': `Actions for ${text}`, 'aria-haspopup': 'menu', title: 'Actions' });
	const cells = Object.fromEntries(['size', ...isTop ? ['holders'] : [], 'time'].map((key) => [key, element('td', { class: key })]));
	const node = element('tr', { 'data-name': name }, element('td', { class: 'check' }, element('label', {}, check)),
		element('th', { class: 'name', scope: 'row' }, picture, link, note), Object.values(cells), element('td', { class: 'more' }, more));
	const holders = isTop && holdersButton();
	const status = element('span');
	let drawn; // the attributes, as JSON

	cells.holders?.append(holders.node, status);

	/** The link and the buttons are never replaced, so that they keep the focus. */
	function refresh() {
		const entry = place.listing.entry(name);
		const { href, target = '' } = linkOf(place, name, entry);

		check.checked = place.selected.has(name);
		if (!href)
			link.removeAttribute('href');
		else if (href !== link.getAttribute('href'))
			link.href = href;
		link.target = target;
		if (!entry || drawn === JSON.stringify(entry))
			return;
		drawn = JSON.stringify(entry);
		update(picture, thumbnail(path, entry));
		update(note, noteOf(name, entry, isTop));
		update(cells.size, entry.size === undefined || entry.unavailable ? '' : size(entry.size));
		update(cells.time, time(entry.changed ?? entry.time), entry.machine && element('span', { class: 'muted' }, ` by ${entry.machine}`));
		if (isTop) {
			holders.show(entry);
			update(status, trouble(entry));
		}
	}

	return { node, refresh, focus: (options) => (link.href ? link : more).focus(options) };
}
