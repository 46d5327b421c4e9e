// The dialog that pins what people bring: CIDs, links, lists, files and folders.
import { change, CHANGED } from './changes.js';
import { copiesField, expiryField, readOptions } from './options.js';
import { act, button, element, fail, filePicker, openDialog, say, update } from './page.js';
import { forEach, json, sendWithProgress } from './peer.js';
import { count, listed, number, size } from './words.js';

const NOTES_MAX = 3;
const TABLE = 'cid,name\n';
let takeFiles; // of the open dialog

export function openAdd() {
	let chosen = [];
	const text = element('textarea', { name: 'text', rows: 4, spellcheck: 'false', placeholder: 'One CID, link or path per line; or paste a list or table' });
	const take = (more) => choose(more.map((file) => [file.webkitRelativePath || file.name, file]));
	const list = element('p', { role: 'status' });
	const add = element('button', { class: 'primary' }, 'Add');
	const form = element('form', {
		class: 'fields',
		submit: (event) => {
			event.preventDefault();
			act(add, submit);
		},
	}, element('label', { class: 'wide' }, 'CIDs and links', text),
	element('div', { class: 'drop wide' }, element('span', {}, 'Drop files and folders here, or'),
		filePicker('Choose files', { multiple: true }, take), filePicker('Choose a folder', { webkitdirectory: true }, take), list),
	element('label', { class: 'wide' }, 'Name', element('input', { name: 'name', autocomplete: 'off', placeholder: 'file name, or none' })),
	copiesField('as configured'), expiryField('never'), add);
	const box = openDialog('Add', form, () => { takeFiles = null; });

	function choose(more) {
		chosen = [...chosen, ...more];
		update(list, chosen.length === 0 ? '' : [`${count(chosen.length, 'file')}, ${size(chosen.reduce((sum, [, file]) => sum + file.size, 0))} `,
			button('Remove', 'quiet', () => { chosen = []; choose([]); })]);
	}

	async function submit() {
		const options = readOptions(form);
		const name = form.elements.name.value;
		const query = {
			...name && { name }, ...options.expire_at && { 'expire-at': options.expire_at },
			...options.replication_factor_min && { 'replication-min': options.replication_factor_min, 'replication-max': options.replication_factor_max },
		};

		if (text.value.trim())
			await addText(text, query);
		box.close();
		upload(chosen, query);
	}

	takeFiles = choose; // pairs of a path and a file
	text.focus();
}

/**
 * The parts of a path behind a CID or a name, such as ["ipfs", CID, "a.txt"], in any of its forms: a plain path, ipfs://,
 * or the address of a gateway. Only addresses are encoded. Null for everything else, also for a CID alone.
 */
function pathOf(line) {
	const [, scheme, rest] = /^(?:(\w+):\/\/)?\/?([^?#\s"{}]+)\S*$/.exec(line.trim()) || [];
	const [host, ...parts] = rest?.split('/') || [];
	const [, root, kind] = (/^https?$/.test(scheme) && /^([^.]+)\.(ip[fn]s)\./.exec(host)) || [];
	const path = (root ? [kind, root, ...parts] : /^ip[fn]s$/.test(scheme) ? [scheme, host, ...parts]
		: scheme ? parts : /^ip[fn]s$/.test(host) ? [host, ...parts] : /^\w{46,}$/.test(host) ? ['ipfs', host, ...parts] : []).filter(Boolean);

	// In a row of a table, a comma follows the CID.
	return path.length > (path[0] === 'ipns' ? 1 : 2) && /^[\w.-]+$/.test(path[1]) ? path.map((part) => scheme ? decoded(part) : part) : null;
}

/** A part of an address; one that is not encoded stays as it is. */
function decoded(part) {
	try {
		return decodeURIComponent(part);
	} catch {
		return part;
	}
}

/** The name of the content that a link has: ?filename=, or the end of its path. */
function nameIn(line) {
	const [, name] = /^\s*\S+[?&]filename=([^&#\s]+)\S*\s*$/.exec(line) || [];

	return name ? decoded(name.replaceAll('+', ' ')) : pathOf(line)?.slice(2).at(-1);
}

/** The peer reads the text as a whole. Paths are resolved by Kubo, which can take long. */
async function addText(field, query) {
	const lines = field.value.split('\n');
	const rest = lines.filter((line) => !pathOf(line)).map((line) => {
		const name = !query.name && nameIn(line);
		const [entry] = name ? entries(line) : [];

		return entry ? JSON.stringify({ cid: entry[0], name }) : line;
	}).join('\n');

	if (rest.trim()) {
		await change(rest, { ...query, add: true }).catch((error) => {
			const found = entries(rest);

			throw found.length === 0 || field.value.startsWith(TABLE) ? error : Object.assign(error, { retry: {
				text: `Use just the ${count(found.length, 'CID')} and names in this text`,
				run: (again) => {
					field.value = TABLE + found.map(([cid, name]) => `${cid},"${name.replaceAll('"', '""')}"\n`).join('');
					return again();
				},
			} });
		});
	}
	work(lines.filter(pathOf), (line) => line, async (line, signal) => {
		const name = nameIn(line);
		const options = new URLSearchParams({ ...name && { name }, ...query, add: true });

		return (await json('POST', `pins/${pathOf(line).map(encodeURIComponent).join('/')}?${options}`, { signal })).warning;
	});
}

/** The CIDs in any text, each with the first other words of its line as its name. */
function entries(text) {
	const cid = /\b(?:Qm[1-9A-HJ-NP-Za-km-z]{44}|b[a-z2-7]{40,}|z[1-9A-HJ-NP-Za-km-z]{40,}|k[0-9a-z]{40,}|f[0-9a-f]{60,})\b/g;

	return text.split('\n').flatMap((line) => {
		const cids = line.match(cid) || [];
		const [name] = line.split(/[;,\t]/).flatMap((part) => part.match(cid) && /[:/]/.test(part) ? [] : part.replace(cid, '')
			.replace(/^[\s"'•*-]+|[\s"']+$/g, '')).filter((part) => /\p{L}/u.test(part));

		return cids.map((one) => [one, (cids.length === 1 && name) || '']);
	});
}

/* ---- files ---- */

/** Adds each file or folder as one pin. */
function upload(files, query) {
	const total = files.reduce((sum, [, file]) => sum + file.size, 0);

	return work([...Map.groupBy(files, ([path]) => path.split('/')[0])], ([name]) => name, async ([name, parts], signal, bar) => {
		let sent = 0;

		bar.max = total || 1;
		bar.value ||= 0;
		return send(parts, { name, ...query }, signal, (bytes) => {
			bar.value += bytes - sent;
			sent = bytes;
		});
	});
}

/**
 * Calls @add for each item, and shows the progress at the bottom of the page, with a button that cancels. @add returns what
 * the peer says about a pin that existed before, if anything.
 */
async function work(items, nameOf, add) {
	const bar = element('progress', { 'aria-label': 'Progress' });
	const running = new AbortController();
	const node = element('p', { class: 'upload' }, element('span', {}, `Adding ${listed(items.map(nameOf))}`), bar,
		button('Cancel', 'quiet', () => running.abort()));
	const left = new Set(items);
	const notes = [];

	if (items.length === 0)
		return;
	document.getElementById('uploads').append(node);
	try {
		await forEach(items, async (item) => {
			running.signal.throwIfAborted();
			const note = await add(item, running.signal, bar);

			if (note)
				notes.push(`${nameOf(item)}: ${note}.`);
			left.delete(item);
			dispatchEvent(new Event(CHANGED));
		});
		say([`Added ${listed(items.map(nameOf))}.`, ...notes.slice(0, NOTES_MAX)].join(' '));
	} catch (error) {
		const rest = [...left];
		const added = items.length - rest.length;
		const why = running.signal.aborted ? 'Cancelled.' : `${listed([nameOf(rest[0])])}: ${error.message}`;

		running.abort();
		fail(Object.assign(new Error(`${why} ${number(added)} of ${number(items.length)} added.`), {
			retry: { text: added > 0 ? `Add the other ${number(rest.length)}` : 'Try again', run: () => work(rest, nameOf, add) },
		}));
	} finally {
		node.remove();
	}
}

/** Returns the warning of the peer, if there is one. */
async function send(parts, query, signal, progress) {
	const form = new FormData();
	const path = `add?${new URLSearchParams({ 'cid-version': 1, 'stream-channels': false, ...query })}`;

	for (const [name, file] of parts)
		form.append('file', file, encodeURIComponent(name)); // the peer decodes it
	return JSON.parse(await sendWithProgress('POST', path, form, signal, progress)).at(-1)?.warning;
}

/** Offers to pin what was dropped. @dropped: a promise of the files, as drops.js describes it. */
export async function addDropped(dropped) {
	if (!takeFiles)
		openAdd();
	const take = takeFiles;

	take((await dropped).filter(([, file]) => file));
}
