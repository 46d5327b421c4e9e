// What has changed between two states of a folder.
import { element } from './page.js';
import { route, shown } from './paths.js';
import { json } from './peer.js';
import { listed, number } from './words.js';

const IN_LINE_MAX = 3; // more names are opened with a click

/** Compares the folder @path with its state @from. If that fails, the result has the text `failure`, and `isFile` if one is no folder. */
export function compare(from, path, signal) {
	return json('GET', route('changes', path, { from }), { signal }).catch((error) => ({ failure: error.message, isFile: error.status === 409 }));
}

function line(verb, { count, paths }, isComplete) {
	const names = paths.map(shown);

	if (count <= IN_LINE_MAX)
		return count > 0 && element('p', {}, element('b', {}, verb), ` ${listed(names)}`);
	return element('details', {},
		element('summary', {}, element('b', {}, `${verb} ${isComplete ? '' : 'at least '}${number(count)}:`), ` ${listed(names, count)}`),
		element('ul', {}, names.map((name) => element('li', {}, name)), count > names.length && element('li', {}, `and ${number(count - names.length)} more`)));
}

/** Shows a result of compare(), or that there is none yet. @verbs: the words for `added`, `changed` and `removed`. */
export function changeLines(changes, verbs = { added: 'Added', changed: 'Changed', removed: 'Deleted' }) {
	const remark = (text) => element('p', { class: 'muted' }, text);
	const lines = changes && !changes.failure ? Object.entries(verbs).map(([kind, verb]) => line(verb, changes[kind], !changes.more)).filter(Boolean) : [];

	if (!changes)
		lines.push(remark('Comparing …'));
	else if (changes.failure)
		lines.push(remark(`The changes cannot be listed. ${changes.failure}`));
	else if (changes.more)
		lines.push(remark('There may be more changes: there are too many to compare, or a part cannot be read.'));
	else if (lines.length === 0)
		lines.push(remark('The files are the same.'));
	return element('div', { class: 'differences' }, lines);
}
