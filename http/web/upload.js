// Uploads into a folder of files/: the question about existing files, the progress, and the files that have failed.
// Only a file for which the user has chosen "Replace" replaces one. Any other file whose name is taken gets a number.
import { entriesOf, filesChanged } from './listing.js';
import { button, element, openDialog, say, update } from './page.js';
import { escaped, freeName, join, lastName, parentOf, route, shown, titleOf } from './paths.js';
import { forEach, json, request, sendWithProgress } from './peer.js';
import { count, listed, number, size } from './words.js';

const AT_ONCE = 3; // browsers have six connections to the peer
const NAMED_MAX = 100;
const NOT_FOUND = 404;
const CONFLICT = 409;

let queue = Promise.resolve(); // one upload follows the other

function nameList(lines) {
	return element('ul', { class: 'names' }, lines.slice(0, NAMED_MAX).map((line) => element('li', {}, line)),
		lines.length > NAMED_MAX && element('li', {}, `and ${number(lines.length - NAMED_MAX)} more`));
}

/** The types of those paths of @items that exist in @folder. It only looks into folders that exist. */
async function findExisting(folder, items) {
	const children = new Map(); // sets of names, by the path of their folder
	const types = new Map();
	const left = [''];

	for (const item of items) {
		for (let { path } = item; path; path = parentOf(path))
			children.set(parentOf(path), (children.get(parentOf(path)) || new Set()).add(lastName(path)));
	}
	for (const parent of left) {
		for (const { name, type, readable } of await entriesOf(join(folder, parent), [...children.get(parent)])) {
			types.set(join(parent, name), type);
			if (type === 'folder' && readable && children.has(join(parent, name)))
				left.push(join(parent, name));
		}
	}
	return types;
}

/** Returns "keep", "replace" or "skip", or "" if the user closes the dialog. */
function askAboutExisting(folder, existing, hasOthers) {
	const paths = [...new Set(existing.map(({ path }) => path))];
	const isOne = paths.length === 1;

	return new Promise((done) => {
		const choice = (text, kind, answer) => button(text, kind, () => box.close(answer));
		const keep = choice('Keep both', 'primary', 'keep');
		const box = openDialog(isOne ? `${titleOf(paths[0])} exists already` : `${count(paths.length, 'file')} exist already`, [
			element('p', {}, `If you keep both, ${isOne ? 'the' : 'each'} new file in ${titleOf(folder)} gets a number in its name. `,
				'If you replace a file, the history keeps what was stored before.'),
			(!isOne || parentOf(paths[0])) && nameList(paths.map(shown)),
			element('div', { class: 'row' }, keep, choice('Replace', '', 'replace'), hasOthers && choice('Upload only the others', '', 'skip'), choice('Cancel', 'quiet', '')),
		], () => done(box.returnValue));

		keep.focus();
	});
}

/** Uploads pairs of a relative path and a file into @folder. A pair without a file is an empty folder. */
export async function upload(folder, files) {
	const paths = new Set();
	const all = files.map(([typed, file]) => {
		const path = escaped(typed);
		const isRepeated = paths.has(path); // Phones give several photos one name.

		paths.add(path);
		return { path, file, needsNumber: isRepeated };
	});

	if (all.length === 0)
		return;
	const types = await findExisting(folder, all);
	const exists = ({ path, file }) => file && types.has(path) && types.get(path) !== 'folder';
	const others = all.filter((item) => !exists(item) && (item.file || types.get(item.path) !== 'folder'));
	const existing = all.filter(exists);
	const answer = existing.length > 0 ? await askAboutExisting(folder, existing, others.length > 0) : 'skip';
	const decided = (item) => answer === 'replace' && !item.needsNumber ? { ...item, replace: true } : { ...item, needsNumber: true };

	if (answer)
		enqueue(folder, answer === 'skip' ? others : [...existing.map(decided), ...others]);
}

/** Returns a function that gives a path in @folder a number, such that neither that folder nor @items have the result. */
function numbering(folder, items) {
	const taken = new Map(); // promises of sets of names, by the path of their folder

	async function namesIn(parent) {
		const { names = [] } = await json('GET', route('list', join(folder, parent))).catch((error) => {
			if (error.status !== NOT_FOUND)
				throw error;
			return {};
		});
		const prefix = parent && `${parent}/`;

		return new Set([...names, ...items.filter(({ path }) => path.startsWith(prefix)).map(({ path }) => path.slice(prefix.length).split('/')[0])]);
	}

	return async (path) => {
		const parent = parentOf(path);

		if (!taken.has(parent))
			taken.set(parent, namesIn(parent));
		return join(parent, freeName(lastName(path), false, await taken.get(parent)));
	};
}

/**
 * Sends @item, and returns the path that it has got. The peer refuses a name that another client has taken meanwhile, even
 * during the transfer. The file is then sent again with the next number.
 */
async function sendBeside(folder, item, numbered, signal, progress) {
	for (let path = item.file && item.needsNumber ? await numbered(item.path) : item.path; ; path = await numbered(item.path)) {
		signal.throwIfAborted();
		try {
			await send(folder, { ...item, path }, signal, progress);
			return path;
		} catch (error) {
			if (error.status !== CONFLICT || item.replace || !item.file)
				throw error;
			const [obstacle] = await entriesOf(join(folder, parentOf(path)), [lastName(path)]).catch(() => []);

			if (!obstacle || (obstacle.type === 'folder' && path === item.path))
				throw error;
		}
	}
}

function send(folder, { path, file, replace }, signal, progress) {
	if (!file)
		return request('POST', route('folder', join(folder, path)), { signal });
	return sendWithProgress('PUT', route('content', join(folder, path), { time: Math.max(file.lastModified, 0), ...replace && { replace } }), file, signal, progress);
}

/** Shows the progress at the bottom of the page, with a button that cancels. It continues in other folders and views. */
function enqueue(folder, items) {
	const total = items.reduce((sum, { file }) => sum + (file?.size ?? 0), 0);
	const names = listed([...new Set(items.map(({ path }) => shown(path.split('/')[0])))]);
	const cancel = new AbortController();
	const figures = element('span', { class: 'reason muted' }, 'This waits for another upload.');
	const bar = element('progress', { 'aria-label': 'Progress', max: total + items.length, value: 0 });
	const node = element('p', { class: 'upload' }, element('span', {}, element('span', { class: 'what' }, `Uploading ${names}`), figures), bar,
		button('Cancel', 'quiet', () => {
			cancel.abort();
			node.remove();
		}, { 'aria-label': 'Cancel the upload' }));
	const numbered = numbering(folder, items);
	const failures = [];
	const newNames = [];
	let bytes = 0;
	let finished = 0;

	function advance(more) {
		bytes += more;
		bar.value = bytes + finished;
		update(figures, `${items.length > 1 ? `${number(finished)} of ${count(items.length, 'file')}, ` : ''}${size(bytes)} of ${size(total)}`);
	}

	async function sendOne(item) {
		let sent = 0;

		if (cancel.signal.aborted)
			return;
		try {
			const path = await sendBeside(folder, item, numbered, cancel.signal, (loaded) => {
				advance(loaded - sent);
				sent = loaded;
			});

			if (path !== item.path)
				newNames.push(shown(lastName(path)));
			finished++;
		} catch (error) {
			if (!cancel.signal.aborted)
				failures.push({ item, reason: error.message });
		}
		advance((item.file?.size ?? 0) - sent);
		filesChanged();
	}

	if (items.length === 0) {
		say('There is nothing to upload, because these folders exist already.');
		return;
	}
	say('');
	document.getElementById('uploads').append(node);
	queue = queue.then(async () => {
		advance(0);
		await forEach(items, sendOne, AT_ONCE);
		node.remove();
		filesChanged();
		if (failures.length > 0)
			showFailures(folder, failures, items.length);
		if (cancel.signal.aborted)
			say(`The upload was cancelled. ${finished === 0 ? 'No file was complete.' : `${number(finished)} of ${count(items.length, 'file')} had arrived.`}`);
		else if (failures.length === 0)
			say(`Uploaded ${names} to ${titleOf(folder)}.${newNames.length === 0 ? ''
				: ` The new ${newNames.length > 1 ? 'names are' : 'name is'} ${listed(newNames.sort())}.`}`);
	});
}

/** The list stays until the user closes it. */
function showFailures(folder, failures, total) {
	const node = element('div', { class: 'failures', role: 'alert' },
		element('strong', {}, total === 1 ? 'The file was not uploaded.'
			: `${number(failures.length)} of ${count(total, 'file')} ${failures.length === 1 ? 'was' : 'were'} not uploaded.`),
		nameList(failures.map(({ item, reason }) => `${shown(item.path)}: ${reason}`)),
		element('div', { class: 'row' }, button('Try again', '', () => {
			node.remove();
			enqueue(folder, failures.map(({ item }) => item));
		}), button('Dismiss', 'quiet', () => node.remove())));

	document.getElementById('uploads').append(node);
}
