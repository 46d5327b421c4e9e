// The dialog that sets all folders back to a time.
import { checkBackup } from './backup.js';
import { changeLines, compare } from './differences.js';
import { post, undoButton } from './edits.js';
import { batches, filesChanged } from './listing.js';
import { button, element, openDialog, say, update } from './page.js';
import { route, shown, timeOfName } from './paths.js';
import { ignore, json, pause } from './peer.js';
import { count, listed, moment, number } from './words.js';

const PAST = '~versions';
const TYPING_MS = 250;
const PATIENCE_MS = 1000; // then the preview is shown without the changes that are still being compared
const NAMED_MAX = 100;
const VERBS = { added: 'Brings back', changed: 'Sets back', removed: 'Removes' };

/** The times at which a folder has changed, the latest first. */
export async function timesOfChanges(signal) {
	const { names = [] } = await json('GET', route('list', PAST), { signal });

	return names.filter((name) => name.endsWith('Z')).map(timeOfName).filter(moment).sort((a, b) => new Date(b) - new Date(a));
}

/** Times within one second get their milliseconds, which tell them apart. */
function labelOf(time, ...neighbours) {
	const sharesSecond = neighbours.some((other) => other && moment(other) === moment(time));

	return moment(time) + (sharesSecond ? ` + ${new Date(time).getMilliseconds()} ms` : '');
}

/** The value of a field of the type datetime-local. */
function localTime(time) {
	const at = new Date(time);

	return new Date(at - at.getTimezoneOffset() * 60000).toISOString().slice(0, 19);
}

function section(title, text, names, detail = () => null) {
	return names.length > 0 && element('section', {}, element('h3', {}, `${title} (${number(names.length)})`), element('p', { class: 'muted' }, text),
		element('ul', {}, names.slice(0, NAMED_MAX).map((name) => element('li', {}, shown(name), detail(name))),
			names.length > NAMED_MAX && element('li', {}, `and ${number(names.length - NAMED_MAX)} more`)));
}

function namesWith(effect, { folders }) {
	return Object.keys(folders).filter((name) => folders[name] === effect).sort();
}

/** @report: the reply of the dry run. @details: for some folders that go back, an element with their changes. */
function effects(report, details) {
	const { removed, displaced = 0, folders_set_back: named = [], folders_expired: expired } = report;

	return [
		section('Newer than that time', 'These did not exist at that time. They move to the list "Removed", from which you can restore them.', namesWith('removed', report)),
		section('Going back', 'What these have now stays in their history.', namesWith('set_back', report), (name) => details.get(name)),
		section('Coming back', 'These existed at that time, and were removed or renamed later.', namesWith('restored', report)),
		displaced > named.length && element('p', {}, `Further folders may be newer than that time: ${count(displaced, 'present version')} will move to the history.`),
		removed > 0 && element('p', {}, `This also removes ${count(removed, 'pin')} that took the name of one of these folders.`),
		expired && element('p', { class: 'warning' }, `The content of ${listed(expired.map(shown))} may be gone, because that version is no longer kept.`),
	];
}

async function rewind(time, report) {
	const query = new URLSearchParams({ time, allow: report.removed + (report.displaced ?? 0) });
	const { backup } = await json('POST', `web/files/rewind?${query}`).finally(filesChanged);

	// The peer makes no backup if folders have only come back.
	say(`Set all folders back to ${moment(time)}.`, backup ? button('Undo', '', () => checkBackup('the folders from before', { backup }))
		: undoButton(async () => {
			for (const names of batches(namesWith('restored', report)))
				await post('remove', '', {}, names);
		}));
}

/** Opens the dialog, which previews each chosen time. It begins with the time @proposed, if there is one. */
export function openRewind(proposed) {
	// A typed second includes the changes within it, because the history shows whole seconds.
	const field = element('input', { type: 'datetime-local', step: 1, max: '9999-12-31T00:00', input: () => {
		times.value = '';
		choose(field.value && new Date(new Date(field.value).getTime() + 999).toISOString());
	} });
	const times = element('select', { change: () => {
		field.value = times.value && localTime(times.value);
		choose(times.value);
	} }, element('option', { value: '' }, 'Choose …'));
	const result = element('div', { 'aria-live': 'polite' });
	let present = new AbortController();
	const box = openDialog('Set all folders back', [
		element('p', {}, 'All machines will show the folders as they were at the time that you choose. You see a preview first, and you can undo it. ',
			'If a machine is damaging your files, switch it off first.'),
		element('form', { class: 'fields', submit: (event) => event.preventDefault() },
			element('label', {}, 'Time', field), element('label', {}, 'Or a recorded state', times)),
		element('p', { class: 'muted' }, 'A state includes the changes made at its time, so choose one from before the damage.'),
		result], () => present.abort());

	async function preview(time, signal) {
		await pause(TYPING_MS, signal);
		const report = await json('POST', `web/files/rewind/check?${new URLSearchParams({ time })}`, { signal });
		const details = new Map(namesWith('set_back', report).slice(0, NAMED_MAX).map((name) => [name, element('div', {}, changeLines())]));

		async function compareAll() {
			for (const [name, node] of details) {
				const changes = await compare(name, `${PAST}/${time}/${name}`, signal);

				update(node, !changes.failure && changeLines(changes, VERBS)); // a single file has no such list
			}
		}

		await Promise.race([compareAll(), pause(PATIENCE_MS, signal)]);
		signal.throwIfAborted();
		if (Object.keys(report.folders).length === 0) {
			result.replaceChildren(element('p', {}, 'Nothing would change: all folders are as they were at that time, as far as this machine knows.'));
			return;
		}
		result.replaceChildren(...effects(report, details).filter(Boolean), element('div', { class: 'row' },
			button(`Set back to ${moment(time)}`, 'danger', async () => {
				await rewind(time, report);
				box.close();
			})));
	}

	function choose(time) {
		present.abort();
		present = new AbortController();
		const { signal } = present;

		result.replaceChildren(time && element('p', { class: 'muted' }, 'Finding out what would change …'));
		if (time)
			preview(time, signal).catch((error) => signal.aborted || result.replaceChildren(element('p', { class: 'warning' }, error.message)));
	}

	box.classList.add('rewind');
	if (proposed) {
		field.value = localTime(proposed);
		choose(proposed);
	}
	timesOfChanges().then((all) => times.append(...all.map((time, i) => element('option', { value: time }, labelOf(time, all[i - 1], all[i + 1])))), ignore);
}
