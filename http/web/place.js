// What the view "Files" shows above the rows of a folder: the way to it, its buttons, and its state.
import { summary } from './choices.js';
import { conflictHint } from './conflicts.js';
import { openCopies } from './copies.js';
import { newFolder, restoreAll } from './edits.js';
import { trouble } from './entry.js';
import { health } from './health.js';
import { openDeleted, openHistory } from './history.js';
import { NAMES_MAX, storingFailure } from './listing.js';
import { button, element, filePicker, update } from './page.js';
import { download, folderAddress, shown, titleOf, versionOf } from './paths.js';
import { canShare, followSharing, SHARE, SHARE_HINT, shareFile } from './share.js';
import { upload } from './upload.js';
import { count, moment, number } from './words.js';

const FAILURES_MAX = 3;
const REMOVALS = ['folders_vanished', 'names_removed']; // These kinds of problems explain an empty files/.

function breadcrumbs({ path, addressOf }, heading) {
	const root = versionOf(path)?.root ?? '';
	const above = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index)).filter((one) => one.length >= root.length);

	return element('nav', { class: 'crumbs', 'aria-label': 'Folders' }, element('ol', {},
		(path ? ['', ...above] : []).map((one) => element('li', {}, element('a', { href: addressOf(one) }, titleOf(one)))),
		element('li', { 'aria-current': 'location' }, heading)));
}

/** @time: when the shown state was stored, if the address says so. */
function earlierNotice(path, time) {
	const { present, replaced } = versionOf(path);
	const when = moment(time) ? ` as it was on ${moment(time)}` : moment(replaced) && ` as it was before ${moment(replaced)}`;

	return element('div', { class: 'notice' },
		element('span', {}, element('strong', {}, 'This is an earlier state. '), `You see ${titleOf(path)}${when}.`),
		element('a', { href: folderAddress(present) }, 'Show the present state'),
		button('', 'primary edits', () => restoreAll([path], () => { location.hash = folderAddress(present); })));
}

function editButtons({ path, reveal }) {
	const chosen = (files) => upload(path, files.map((file) => [file.webkitRelativePath || file.name, file]));
	const files = filePicker('Upload files', { multiple: true }, chosen);

	files.classList.add('primary');
	return element('div', { class: 'row', hidden: true }, files, filePicker('Upload a folder', { webkitdirectory: true }, chosen),
		button('New folder', '', () => newFolder(path, reveal)));
}

/** The `node` with the buttons for the whole folder. `refresh` shows those that work now. */
function folderTools(place, signal) {
	const { path, listing } = place;
	const version = versionOf(path);
	const tool = (text, title, action) => button(text, 'quiet', action, { title });
	const share = tool(SHARE, SHARE_HINT, () => shareFile(path));

	function refresh() {
		share.hidden = !canShare(listing.folder);
	}

	followSharing(signal, refresh);
	return { refresh, node: element('div', { class: 'row tools' }, share, path && [
		tool('History', 'Show the earlier states of this folder, and what has changed', () => openHistory(version?.present ?? path)),
		!version && tool('Deleted files', 'Show what was deleted in this folder and below it', () => openDeleted(path)),
		!path.includes('/') && button('Number of copies', 'quiet edits', () => openCopies(listing.folder), { title: 'Choose how many machines keep this folder' }),
		element('a', { class: 'button quiet', ...download(path, { type: 'folder' }) }, 'Download as a tar file')]) };
}

/**
 * The head of the folder @place (see files.js): its `nodes`, its `heading`, and `refresh`, which shows what is known now.
 * @field: where the user types a search.
 */
export function folderHead(place, field, signal) {
	const { path } = place;
	const version = versionOf(path);
	const heading = element('h2', { tabindex: -1 }, titleOf(path));
	const edits = editButtons(place);
	const earlier = version && earlierNotice(path, place.view.time);
	const failures = element('div', { role: 'status' });
	const found = element('span', { role: 'status' });
	const state = element('span', { class: 'facts-line' });
	const tools = folderTools(place, signal);
	const below = element('button', { class: 'link', hidden: true }, 'Search the subfolders too');
	const form = element('form', { role: 'search', class: 'filter', submit: (event) => {
		event.preventDefault();
		field.focus(); // The button disappears.
		place.search();
	} },
		element('label', {}, element('span', { class: 'unseen' }, 'Search by name'), field), element('p', { class: 'muted' }, found, below, state));
	const line = element('div', { class: 'bar below' }, form, tools.node);

	function refresh() {
		const { listing: { folder, items, isLarge, entry, error }, names, top } = place;
		const failing = (path ? [top] : isLarge ? [] : [...items.keys()].map(entry)).filter(storingFailure).slice(0, FAILURES_MAX);

		edits.hidden = !place.isWritable();
		line.hidden = folder?.type !== 'folder';
		form.hidden = !path && items.size === 0;
		tools.refresh();
		if (earlier) {
			earlier.hidden = !folder;
			update(earlier.querySelector('button'), `Restore this ${folder?.type}`);
		}
		below.hidden = !place.view.filter?.trim() || Boolean(place.view.search);
		update(found, !place.view.search && `${place.view.filter ? `${number(names.length)} of ` : ''}${count(items.size, 'item')}`);
		update(state, top && [top.keep && !field.value && element('span', {}, `kept ${summary(top)}`), trouble(top)],
			isLarge && element('span', {}, `A folder with over ${number(NAMES_MAX)} items is sorted by name.`));
		update(failures, folder && error?.status && element('p', { class: 'warning' }, `This list may be incomplete or out of date. ${error.message}`),
			failing.map((one) => element('p', { class: 'warning' }, `The last changes of ${shown(one.name)} are only on this machine. ${storingFailure(one)}`)));
	}

	return {
		heading, refresh,
		nodes: [element('div', { class: 'bar' }, breadcrumbs(place, heading), edits), earlier || conflictHint(path, signal), failures, line],
	};
}

/** What stands in the place of the rows if there are none. */
export function emptyState({ path, listing: { folder, error, items }, view, hadFolders }) {
	const line = (...content) => element('p', {}, ...content);
	const title = (text) => element('h3', {}, text);

	if (!folder && !error)
		return line('Loading …');
	if (!folder && error.status === 404) {
		return [title('This folder does not exist.'), line(versionOf(path) ? 'This earlier state is not kept any more.' : 'It may have been renamed or deleted.'),
			element('div', { class: 'row' }, path && button('Show its history', '', () => openHistory(versionOf(path)?.present ?? path)),
				element('a', { class: 'button', href: folderAddress('') }, 'Show all files'))];
	}
	if (!folder)
		return [title('This folder cannot be shown.'), line(error.message)];
	if (items.size > 0)
		return line(`No name in this folder contains "${view.filter}".`);
	if (path)
		return [title('This folder is empty.'), folder.writable && line('Drop files and folders here, or choose "Upload files".')];
	if (health.state?.reports.some(({ kind }) => REMOVALS.includes(kind))) {
		return [title('All folders have been removed.'), line('If you did not intend that, act soon: they are kept only for a limited time.'),
			element('div', { class: 'row' }, element('a', { class: 'button primary', href: '#overview' }, 'Show how to bring them back'))];
	}
	if (hadFolders === undefined || !(health.state || health.failures.state))
		return line('Loading …');
	if (!health.state)
		return [title('No files are listed.'), line('pinfs does not say whether some were removed.')];
	return [title(hadFolders ? 'There are no files now.' : 'There are no files yet.'), folder.writable && [
		hadFolders && folder.rewindable && line('To bring back earlier folders, use "Set all folders back" in ', element('a', { href: '#backup' }, 'Backup'), '.'),
		line('Drop files and folders here, or choose "Upload files". The cluster stores them, and every machine shows them.'),
		line('You can also copy them into the mounted folder: ', element('code', {}, 'cp -r ~/photos ~/pinfs/files/'))]];
}
