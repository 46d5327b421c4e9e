// The dialogs that set all folders back to a time, and undo that.
import { changeLines, compare } from './differences.js';
import { post, undoButton } from './edits.js';
import { batches, filesChanged } from './listing.js';
import { button, element, openDialog, say, update } from './page.js';
import { escaped, pathAt, shown } from './paths.js';
import { json, pause } from './peer.js';
import { changeList } from './rewind_times.js';
import { count, listed, moment, number, shortId } from './words.js';

const TYPING_MS = 250;
const PATIENCE_MS = 1000; // then the preview is shown without the changes that are still being compared
const NAMED_MAX = 100;
const VERBS = { added: 'Brings back', changed: 'Sets back', removed: 'Deletes' };

function section(title, text, names, detail = () => null) {
	return names.length > 0 && element('section', {}, element('h3', {}, `${title} (${number(names.length)})`), element('p', { class: 'muted' }, text),
		element('ul', {}, names.slice(0, NAMED_MAX).map((name) => element('li', {}, shown(name), detail(name))),
			names.length > NAMED_MAX && element('li', {}, `and ${number(names.length - NAMED_MAX)} more`)));
}

function namesWith(effect, { folders }) {
	return Object.keys(folders).filter((name) => folders[name] === effect).sort();
}

/** The number of removals that the user confirms by accepting the preview of this dry run. */
function removalsOf({ removed, displaced = 0 }) {
	return removed + displaced;
}

/** The names of the items of a dry run that are not folders. */
function itemNames(items) {
	return items.map(({ name, cid }) => name || shortId(cid));
}

function expiryWarning({ folders_expired: expired }) {
	return expired && element('p', { class: 'warning' }, `The content of ${listed(expired.map(escaped).map(shown))} may be gone, because that version is no longer kept.`);
}

/** @origin says where the items come from that are removed, and have no history. */
function removalWarning({ removed, named }, origin) {
	return removed > 0 && element('p', { class: 'warning' },
		`This also removes ${count(removed, 'item')} ${origin}: ${listed(itemNames(named.removed), removed)}. The history does not keep such items.`);
}

/** @report: the reply of the dry run. @details: for some folders that go back, an element with their changes. */
function effects(report, details) {
	const { displaced = 0, folders_set_back: named = [] } = report;

	return [
		section('Newer than that time', 'These names did not exist at that time. A renamed folder gets its former name. The others move to the list "Deleted", from which you can restore them.',
			namesWith('removed', report)),
		section('Going back', 'What these folders have now stays in their history.', namesWith('set_back', report), (name) => details.get(name)),
		section('Coming back', 'These existed at that time, and were deleted or renamed later.', namesWith('restored', report)),
		displaced > named.length && element('p', {}, `Up to ${count(displaced - named.length, 'further folder')} may be newer than that time, and would move to the list "Deleted".`),
		removalWarning(report, 'that took the name of one of these folders'),
		expiryWarning(report),
	];
}

/** Previews the undoing of a rewind, and does it if the user agrees. The @backup has all pins, so the preview names the others too. */
export async function openUndoRewind(backup) {
	const report = await json('POST', `web/check?${new URLSearchParams({ backup })}`);
	const { added, changed, removed, named, since, folders_set_back: folders = [] } = report;
	const differing = itemNames([...named.added, ...named.changed]);
	const others = [...new Set(differing)].filter((name) => !folders.includes(name));
	const box = openDialog('Restore the folders from before?', added + changed + removed === 0
		? element('p', {}, 'Nothing would change: the folders are as they were before they were set back.') : [
			element('p', {}, 'All machines will show the folders as they were before they were set back. All other changes since then are undone too.'),
			section('Folders that change', 'What these folders have now stays in their history.', folders.map(escaped).sort()),
			section('Also restored', 'These were changed or removed since then.', others.map(escaped).sort()),
			added + changed > differing.length && element('p', {}, 'There are too many changes to name them all.'),
			removalWarning(report, 'added outside "Files" since then'),
			expiryWarning(report),
			element('div', { class: 'row' }, button('Restore', removed > 0 ? 'danger' : 'primary', restore))]);

	async function restore() {
		await json('POST', `web/restore?${new URLSearchParams({ backup, since, allow: removalsOf(report) })}`).finally(filesChanged);
		box.close();
		say('The folders are again as they were before they were set back.');
	}

	box.classList.add('rewind');
}

function check(time, signal) {
	return json('POST', `web/files/rewind/check?${new URLSearchParams({ time })}`, { signal });
}

/** @words name the @time for people. */
async function rewind(time, words, report) {
	const { backup } = await json('POST', `web/files/rewind?${new URLSearchParams({ time, allow: removalsOf(report) })}`).finally(filesChanged);

	// The peer makes no backup if folders have only come back.
	say(`Set all folders back to ${words}.`, backup ? button('Undo', '', () => openUndoRewind(backup))
		: undoButton(async () => {
			for (const names of batches(namesWith('restored', report)))
				await post('remove', '', {}, names);
		}));
}

/** Opens the dialog, which shows either the list of changes or the preview of a time. */
export function openRewind() {
	const open = new AbortController();
	let previewing = new AbortController();
	// A typed second includes the changes within it, because the history shows whole seconds.
	const field = element('input', { type: 'datetime-local', step: 1, max: '9999-12-31T00:00',
		input: () => choose(field.value && new Date(new Date(field.value).getTime() + 999).toISOString()) });
	let chosenButton = field; // It gets the focus when the list returns.
	const changes = changeList((time, words) => {
		chosenButton = document.activeElement;
		choose(time, words);
		back.focus();
	}, open.signal);
	const back = button('Back to the list of changes', 'quiet', () => {
		field.value = '';
		choose('');
		chosenButton.focus();
	}, { hidden: true });
	const result = element('div', { 'aria-live': 'polite' });
	const box = openDialog('Set all folders back', [
		element('p', {}, 'All machines will show the folders as they were before the change that you choose, or at the time that you type. You see a preview first, and you can undo it. ',
			'If a machine is damaging your files, switch it off first.'),
		element('form', { class: 'fields', submit: (event) => event.preventDefault() }, element('label', {}, 'Time', field), back),
		changes, result], () => {
		open.abort();
		previewing.abort();
	});

	async function confirm(time, words, report) {
		try {
			await rewind(time, words, report);
		} catch (error) {
			// The mass-removal limit refuses more removals than the user has seen.
			if (error.status !== 403 || removalsOf(await check(time)) <= removalsOf(report))
				throw error;
			choose(time, words);
			throw new Error('Nothing was set back, because more folders have changed meanwhile. Check the new preview, and confirm it.');
		}
		box.close();
	}

	async function preview(time, words, signal) {
		await pause(TYPING_MS, signal);
		const report = await check(time, signal);
		const details = new Map(namesWith('set_back', report).slice(0, NAMED_MAX).map((name) => [name, element('div', {}, changeLines())]));

		async function compareAll() {
			for (const [name, node] of details) {
				const files = await compare(name, pathAt(time, name), signal);

				update(node, !files.isFile && changeLines(files, VERBS));
			}
		}

		await Promise.race([compareAll(), pause(PATIENCE_MS, signal)]);
		signal.throwIfAborted();
		if (Object.keys(report.folders).length === 0) {
			result.replaceChildren(element('p', {}, 'Nothing would change: all folders are as they were at that time, as far as this machine knows.'));
			return;
		}
		result.replaceChildren(...effects(report, details).filter(Boolean),
			element('div', { class: 'row' }, button(`Set back to ${words}`, 'danger', () => confirm(time, words, report))));
	}

	/** Previews @time, or shows the list if that is empty. */
	function choose(time, words = moment(time)) {
		previewing.abort();
		previewing = new AbortController();
		const { signal } = previewing;

		changes.hidden = Boolean(time);
		back.hidden = !time;
		result.replaceChildren(time && element('p', { class: 'muted' }, 'Finding out what would change …'));
		if (time)
			preview(time, words, signal).catch((error) => signal.aborted || result.replaceChildren(element('p', { class: 'warning' }, error.message)));
	}

	box.classList.add('rewind');
}
