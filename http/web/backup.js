// The page "Backup": the last save to an archive, and the daily archives. It also sets all folders back, and downloads,
// checks and restores lists of pins: those that the peer has made, and files.
import { health, watchHealth } from './health.js';
import { button, closeDialogs, element, filePicker, openDialog, say, showRows, table, time, update } from './page.js';
import { ignore, json, keep } from './peer.js';
import { openRewind } from './rewind.js';
import { hasHistory } from './rewind_times.js';
import { dailyState, lastBackup, lastFailure } from './saves.js';
import { snapshotFolder } from './snapshot_folder.js';
import { snapshotList } from './snapshots.js';
import { count, date, number, shortId, size } from './words.js';

const COLUMNS = ['Time', 'Pins', 'Size', 'Actions'];
const OPEN_MAX = 20; // longer lists of names are opened with a click

function command(name) {
	return element('pre', { class: 'command' }, `echo /mnt/usb/pinfs > ~/pinfs/archive/${name}`);
}

/** The section about archives. Only a shell can name their paths, so it shows the commands. */
function archiveSection(signal) {
	const saves = element('div');
	const disks = element('div');
	let lists = [];

	keep(async () => {
		const reply = await json('GET', 'web/saves', { signal });
		const { daily, attempt, verdict } = reply;

		update(saves, element('p', {}, lastBackup(reply), daily > 0 && ` ${dailyState(reply)}`), lastFailure(reply),
			daily === 0 && element('div', { class: 'empty' }, element('h3', {}, dailyState(reply)),
				element('p', {}, 'Create an empty folder on another disk, and run this once on the machine that serves this page:'), command('daily'),
				element('p', {}, 'pinfs then saves all files and pins there every day, and you can look into those backups here.')));
		if (lists.length !== daily) {
			lists = Array.from({ length: daily }, (_, n) => snapshotList(n, daily > 1 ? `Snapshots on disk ${n + 1}` : 'Snapshots', signal));
			disks.replaceChildren(...lists.map(({ node }) => node));
		}
		for (const list of lists)
			list.refresh(`${attempt} ${verdict}`); // A disk that hangs delays only its own list.
	}, signal, 5000);
	return element('section', {}, element('div', { class: 'bar' }, element('h2', {}, 'Complete backup')), saves, disks,
		element('details', {}, element('summary', {}, 'Save or restore in a terminal'),
			element('p', { class: 'muted' }, 'This saves all pins with their content and earlier versions once:'), command('save'),
			element('p', { class: 'muted' }, 'This adds what the newest snapshot has to the same or a new cluster, and removes nothing. If it leaves something out, the overview says so:'),
			command('restore')));
}

/** With the number of an archive in its address, the page shows a folder of that archive. */
export function show(main, query, signal) {
	let leave;
	let showFolder;

	function change(wanted) {
		if (!wanted.has('n') || !showFolder) {
			if (leave)
				main.focus();
			leave?.abort();
			closeDialogs();
			leave = new AbortController();
			delete main.dataset.place;
			main.replaceChildren();
			showFolder = wanted.has('n') ? snapshotFolder(main, leave.signal) : undefined;
		}
		if (showFolder)
			showFolder(wanted);
		else
			main.append(...[archiveSection, rewindSection, filesSection, pinLists].map((section) => section(leave.signal)));
	}

	signal.addEventListener('abort', () => leave.abort());
	change(query);
	return change;
}

/** The section is for a client that may set folders back, on a machine that has or had some. The peer refuses other clients. */
function rewindSection(signal) {
	const node = element('section', { class: 'edits', hidden: true },
		element('div', { class: 'bar' }, element('h2', {}, 'Go back in time'), button('Set all folders back', '', () => openRewind(), { 'aria-haspopup': 'dialog' })),
		element('p', { class: 'muted' }, 'After a mistake or an attack, all folders can return to an earlier state. That needs no backup, and you see a preview first.'));

	hasHistory(signal).then((isKnown) => watchHealth(() => { node.hidden &&= !isKnown && !health.state?.files; }, signal), ignore);
	return node;
}

function filesSection(signal) {
	const node = element('section', { hidden: true },
		element('div', { class: 'bar' }, element('h2', {}, 'Files'),
			element('a', { class: 'button primary', href: 'web/files/content?path=', download: 'files.tar' }, 'Download all files')),
		element('p', { class: 'muted' }, 'You get one tar file with the present state of all folders, without earlier versions and pins that have no name. For a regular copy, run this on one of the machines, with the slashes:'),
		element('pre', { class: 'command' }, 'rsync -a ~/pinfs/files/ ~/files-backup/'));

	watchHealth(() => { node.hidden &&= !health.state?.files; }, signal);
	return node;
}

/** The lists are folded away, unless a problem has sent the user here for them. */
function pinLists(signal) {
	const backups = table('Saved pin lists', COLUMNS);
	const isRemedy = health.state?.reports.some(({ remedies }) => remedies.some(({ kind }) => kind === 'import'));
	const node = element('details', { class: 'pin-lists', open: Boolean(isRemedy), toggle: () => load().catch(ignore) },
		element('summary', {}, 'Saved pin lists'),
		element('p', { class: 'muted' }, 'These lists say what the cluster stores, but contain no files or other content. pinfs saves one before every large change.'),
		element('div', { class: 'row' }, button('Save the pin list now', '', async () => {
			await json('POST', 'web/backups');
			await load();
			say('The pin list was saved. It is kept until you delete its file.');
		}), element('a', { class: 'button', href: 'web/backup', download: true }, 'Download the pin list'),
		filePicker('Restore the pin list from a file', { accept: '.json,.ndjson,.txt,.csv,.gz,application/json' },
			async ([file]) => checkBackup(file.name, {}, { body: await unpack(file) }))),
		backups);

	async function load() {
		if (!node.open)
			return;
		showRows(backups.tBodies[0], await json('GET', 'web/backups', { signal }), ({ name }) => name, (backup) => [
			['name', date(backup.time), element('span', { class: 'reason muted' }, time(backup.time))],
			['pins', backup.pins === null ? '' : count(backup.pins, 'pin')],
			['size', size(backup.size)],
			['tools', backup.size === 0 ? element('span', { class: 'muted' }, 'There were no pins then, so there is nothing to restore.') : [
				button('Check and restore', 'edits', () => checkBackup(`the pin list of ${date(backup.time)}`, { backup: backup.name })),
				element('a', { class: 'button quiet', href: `web/backup?${new URLSearchParams({ name: backup.name })}`, download: backup.name }, 'Download')]],
		]);
	}

	keep(load, signal, 10000);
	return node;
}

/** The content of a file that gzip has compressed; others stay as they are. */
async function unpack(file) {
	const [first, second] = new Uint8Array(await file.slice(0, 2).arrayBuffer());

	return first === 0x1f && second === 0x8b ? new Response(file.stream().pipeThrough(new DecompressionStream('gzip'))).blob() : file;
}

/** The pins that would be @kind ("added", "changed" or "removed"), of which the peer names the first ones. */
function namesOf(kind, n, pins) {
	return n === 0 ? null : element('details', { open: n <= OPEN_MAX }, element('summary', {}, `${number(n)} ${kind}`),
		element('ul', {}, pins.map(({ cid, name }) => element('li', {}, name || shortId(cid))),
			n > pins.length ? element('li', {}, `and ${number(n - pins.length)} more`) : null));
}

/** Returns what restoring would change. A list without pins is no failure: the page explains it, and this returns null. */
async function check(query, options) {
	try {
		return await json('POST', `web/check?${query}`, options);
	} catch (error) {
		if (error.remedy !== 'choose_pins')
			throw error;
		openDialog('Nothing to restore', [element('p', {}, error.message),
			element('p', {}, 'To remove pins, select them in ', element('a', { href: '#pins' }, 'Pins'), '.')]);
		return null;
	}
}

/** Returns the button that applies the import which @report describes, and then calls @close. */
function restoreButton(text, kind, query, options, report, close) {
	return button(text, kind, async () => {
		const confirmed = new URLSearchParams(query);

		confirmed.set('allow', report.removed + (report.displaced ?? 0));
		confirmed.set('since', report.since); // pins that others have made meanwhile stay
		const done = await json('POST', `web/restore?${confirmed}`, options);

		close();
		say(`Restored: ${number(done.added)} added, ${number(done.changed)} changed, ${number(done.removed)} removed.`,
			...done.backup ? [button('Undo', '', () => checkBackup('the pins from before', { backup: done.backup }))] : []);
	});
}

/** Returns the offer to add only the pins that the cluster lacks, or null if there is none to add. */
async function additionOffer(source, options, close) {
	const query = new URLSearchParams({ ...source, method: 'add' });
	const report = await check(query, options);

	return !report?.added ? null : [
		element('h3', {}, 'Add what is missing'),
		element('p', {}, `The cluster lacks ${count(report.added, 'pin')} of this list. No other pin is changed or removed.`),
		namesOf('added', report.added, report.named.added),
		report.warning ? element('p', { class: 'warning' }, report.warning) : null,
		element('div', { class: 'row' }, restoreButton('Add the missing pins', 'primary', query, options, report, close)),
		element('h3', {}, 'Or go back to this list'),
	];
}

/** Shows what restoring would change, and restores if the user agrees. If that would change or remove pins, the dialog
 * first offers to add only the missing ones. */
export async function checkBackup(name, source, options) {
	const query = new URLSearchParams(source);
	const report = await check(query, options);

	if (!report)
		return;
	const { method, pins, added, changed, removed, named, warning, folders_set_back: setBack } = report;
	const close = () => box.close();
	const offer = added > 0 && changed + removed > 0 ? await additionOffer(source, options, close) : null;
	const same = added + changed + removed === 0;
	const effect = ['add', 'merge'].includes(method) ? `This list has ${count(pins, 'pin')}, and removes none.`
		: `This replaces all pins of the cluster by ${count(pins, 'pin')}.`;
	const box = openDialog(`Restore ${name}?`, [
		...offer ?? [],
		element('p', {}, same ? `This list has the same pins as the cluster now (${count(pins, 'pin')}). Restoring would change nothing.`
			: `${effect} Compared with now:`),
		namesOf('removed', removed, named.removed), namesOf('added', added, named.added), namesOf('changed', changed, named.changed),
		setBack ? element('p', {}, `These folders of files/ go back in time: ${setBack.join(', ')}. What they have now stays as an earlier version.`) : null,
		same ? null : element('p', { class: 'muted' }, 'The present pin list is saved first.'),
		warning ? element('p', { class: 'warning' }, warning) : null,
		same ? null : element('div', { class: 'row' }, restoreButton('Restore', removed > 0 || offer ? 'danger' : 'primary', query, options, report, close)),
	]);
}
