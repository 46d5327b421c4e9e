// Changes in files/: new folders, renaming, deleting and restoring. All but the first can be undone.
import { batches, entriesOf, filesChanged, storingFailure } from './listing.js';
import { act, ask, button, element, fail, openDialog, say } from './page.js';
import { escaped, join, lastName, parentOf, route, shown, titleOf, versionOf } from './paths.js';
import { json } from './peer.js';
import { count, listed, number } from './words.js';

const NAME_BYTES_MAX = 255;
const REPORT_MS = 3000;
const RESTORED_AT_ONCE = 100; // The peer syncs each name, so more would delay the report of progress on a slow disk.
const UNASKED_MAX = 100; // names that are deleted without a question

/** Sends a change, and lets the views show it. */
export async function post(name, path, more, names) {
	try {
		return await json('POST', route(name, path, more), { body: names && JSON.stringify(names) });
	} finally {
		filesChanged();
	}
}

/** The button for a message that takes a change back by calling @action. */
export function undoButton(action) {
	return button('Undo', '', async () => {
		await action();
		say('The change was undone.');
	});
}

/**
 * Calls @action for one of the @steps after the other. If that takes long, a message shows the progress. @itemsOf returns how
 * many items a step changes.
 */
export async function inTurn(steps, action, itemsOf = () => 1) {
	const total = steps.reduce((sum, step) => sum + itemsOf(step), 0);
	let reported = Date.now();
	let done = 0;

	for (const step of steps) {
		if (Date.now() - reported > REPORT_MS) {
			reported = Date.now();
			say(`${number(done)} of ${count(total, 'item')} are done. Keep this page open.`);
		}
		await action(step);
		done += itemsOf(step);
	}
}

/** Undoes a change for which the peer has named these paths in earlier versions. Paths in one folder share their requests. */
export function bringBack(paths) {
	const requests = [];

	for (const path of paths) {
		const last = requests.at(-1);

		if (last?.folder === parentOf(path) && last.names.length < RESTORED_AT_ONCE)
			last.names.push(lastName(path));
		else
			requests.push({ folder: parentOf(path), names: [lastName(path)] });
	}
	return inTurn(requests, ({ folder, names }) => post('restore/names', folder, {}, names), ({ names }) => names.length);
}

/**
 * Calls @change for each of the @items, and says the text @success, or how many items were changed before a failure. @undo gets the
 * results of @change, and returns the function that takes them back, if there is one. @participle: such as "restored".
 */
export async function changeEach(items, { change, undo, participle, success }) {
	const results = [];
	const buttons = () => [undo(results)].filter(Boolean).map(undoButton);

	try {
		await inTurn(items, async (item) => results.push(await change(item)));
	} catch (error) {
		if (results.length === 0)
			throw error;
		fail(new Error(`Only ${number(results.length)} of ${count(items.length, 'item')} were ${participle}. ${error.message}`), null, ...buttons());
		return;
	}
	say(success, ...buttons());
}

/** "a.txt, b.txt, c.txt and 5 more" for names or paths. */
export function described(paths) {
	return listed(paths.map(titleOf));
}

/* ---- names ---- */

function checkName(text) {
	if (text.includes('/'))
		throw new Error('A name cannot contain a slash.');
	if (text === '.' || text === '..')
		throw new Error(`"${text}" cannot be a name. Choose another one.`);
	if (new TextEncoder().encode(text).length > NAME_BYTES_MAX)
		throw new Error(`This name is too long. A name can have at most ${NAME_BYTES_MAX} bytes.`);
}

/** Asks for a name, and calls @action with it, unless it is still @old. The dialog stays open if that fails. Returns its field. */
function askName(title, old, answer, action) {
	const field = element('input', { value: old, required: true, autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' });
	const submit = element('button', { class: 'primary' }, answer);
	const box = openDialog(title, element('form', {
		class: 'fields',
		submit: (event) => {
			event.preventDefault();
			act(submit, async () => {
				if (field.value !== old) {
					checkName(field.value);
					await action(escaped(field.value)).catch((error) => {
						throw error.status === 409 ? new Error(`The name ${field.value} exists already. Choose another one.`) : error;
					});
				}
				box.close();
			});
		},
	}, element('label', { class: 'wide' }, 'Name', field), submit));

	return field;
}

/** Asks for the name of a new folder in @path. @done: called with that name. */
export function newFolder(path, done) {
	askName('New folder', '', 'Create', async (name) => {
		await post('folder', join(path, name));
		say(`Created the folder ${shown(name)}.`);
		done(name);
	});
}

/** Asks for the new name of @path. @done: called with that name. */
export function rename(path, { type }, done) {
	const old = titleOf(path);
	const field = askName(`Rename ${old}`, old, 'Rename', async (name) => {
		const to = join(parentOf(path), name);

		await post('rename', path, { to });
		say(`Renamed ${old} to ${shown(name)}.`, undoButton(() => post('rename', to, { to: path })));
		done(name);
	});

	field.setSelectionRange(0, type === 'file' && old.lastIndexOf('.') > 0 ? old.lastIndexOf('.') : old.length);
}

/* ---- deleting and restoring ---- */

async function remove(path, names) {
	const undo = [];
	const buttons = () => undo.length > 0 ? [undoButton(() => bringBack(undo))] : [];
	let removed = 0;

	for (const some of batches(names)) {
		try {
			undo.push(...(await post('remove', path, {}, some)).undo);
		} catch (error) {
			if (removed === 0)
				throw error;
			fail(new Error(`Only ${number(removed)} of ${count(names.length, 'item')} were deleted. ${error.message}`), null, ...buttons());
			return;
		}
		removed += some.length;
	}
	const lost = names.length - undo.length;

	say(`Deleted ${described(names)}.${lost <= 0 ? ''
		: ` This cannot be undone${undo.length > 0 ? ` for ${number(lost)} of them` : ''}, because the last changes were not stored.`}`, ...buttons());
}

/** Deletes @names in the folder @path. It asks first if they are many, or if @isUnstored: their changes cannot be stored now. */
export async function removeAll(path, names, isUnstored) {
	if (!isUnstored && names.length <= UNASKED_MAX) {
		await remove(path, names);
		return;
	}
	ask(`Delete ${names.length > 1 ? count(names.length, 'item') : titleOf(names[0])}?`, isUnstored
		? 'The last changes could not be stored in the cluster. If you delete them now, they cannot be brought back.'
		: `This deletes ${described(names)} on all machines. You can restore them from the history.`, 'Delete', () => remove(path, names));
}

/** Restores one path, and returns the function that undoes this; null if the replaced state was not stored. */
async function restore(version) {
	const { present } = versionOf(version);
	const [folder, names] = [parentOf(present), [lastName(present)]];
	const existing = await entriesOf(folder, names).catch((error) => error.status === 404 ? [] : [error]);
	const { undo } = await post('restore', version);

	if (undo.length > 0)
		return () => bringBack(undo);
	return existing.length === 0 ? () => post('remove', folder, {}, names) : null;
}

/** Puts files and folders from earlier versions of one name in the place of the present ones, and then calls @done. */
export async function restoreAll(versions, done = () => {}) {
	const [top] = await entriesOf('', [versionOf(versions[0]).present.split('/')[0]]);
	const run = () => restoreEach(versions).then(done);

	if (storingFailure(top)) {
		ask(`Restore ${described(versions)}?`,
			'The last changes could not be stored in the cluster. If this replaces them, they cannot be brought back.', 'Restore', run);
	} else {
		await run();
	}
}

/** Restores these paths of earlier versions without a question, and offers to undo that. */
export function restoreEach(versions) {
	return changeEach(versions, {
		change: restore,
		undo: (steps) => steps.every(Boolean) && (() => inTurn([...steps].reverse(), (step) => step())),
		participle: 'restored',
		success: `Restored ${described(versions)}.`,
	});
}
