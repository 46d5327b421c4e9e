// The problems in the overview, each with its remedies. The kind of a remedy alone chooses its link or button, and its
// effect decides whether the page asks first. types/problem_text.h describes the values.
import { capitalized, errorText, simplified } from './advice.js';
import { post, restoreEach, undoButton } from './edits.js';
import { batches, filesChanged } from './listing.js';
import { ask, button, element, openDialog, say, sayLasting } from './page.js';
import { escaped, route, shown } from './paths.js';
import { ignore, json, request } from './peer.js';
import { count, listed, moment, number, size } from './words.js';

const SEVERITIES = ['alarm', 'error', 'warning', 'notice'];
const NAMED_MAX = 100;

const LINKS = {
	show_failed_pins: ['Show the failed pins', '#pins?status=error'],
	show_peers: ['Show the machines', '#machines'],
	import: ['Show the saved pin lists', '#backup'],
};

/** For each kind of remedy, the name of its button, and what it does for a problem. @losses finds out what would go. */
const ACTIONS = {
	rewind: { name: 'Bring them back', run: ({ facts }) => restoreVanished(facts) },
	restore_removed: { name: 'Bring them back', run: ({ facts }) => restoreRemoved(facts.time) },
	dismiss: { name: 'Dismiss', run: ({ kind }) => send('POST', `health/dismiss/${kind}`, 'The report has ended on this machine. Nothing was deleted.') },
	repin: { name: 'Replace lost copies', run: () => send('POST', 'peers/repin', 'The other machines make the missing copies.') },
	allow_removals: { name: 'Allow the removal', run: ({ facts }) => send('POST', `state/allow/${facts.allowance}`, 'The removal is allowed. Repeat it now.') },
	remove_peer: { name: 'Remove that machine', run: ({ facts }) => send('DELETE', `peers/${facts.peer.id}`, 'The machine was removed.') },
	keep: { name: 'Keep it on this machine', run: ({ facts }) => send('POST', route('choice', escaped(facts.name), { choice: 'yes' }), 'This machine will keep it.') },
	show_space: { name: 'Free up space', run: showSpace },
	collect: { name: 'Delete unused content', losses: garbage, run: () => reportFreed(collect) },
};

async function send(method, path, done) {
	await request(method, path);
	say(done);
}

export function showSpace() {
	location.hash = '#space';
}

/** Runs @action, which ends with a garbage collection, and shows the words that it returns. */
export async function reportFreed(action) {
	sayLasting('Freeing the space. On a large disk, this can take hours. It continues if you close this dialog.');
	sayLasting(await action() || 'No space was freed.');
}

/** Returns words about what a collection has deleted, or "". Its reply has no sizes, and the status 200 also after a failure. */
async function collect() {
	const [result] = Object.values((await json('POST', 'ipfs/gc?local=true')).peer_map);
	const keys = result.keys ?? [];
	const failed = [result, ...keys].find(({ error }) => error);

	if (failed)
		throw new Error(errorText(failed.error));
	if (keys.length === 0)
		return '';
	const freed = (await json('GET', 'web/space').catch(ignore))?.freed_bytes;

	return `Deleted ${count(keys.length, 'unused block')}.${freed > 0 ? ` That has freed ${size(freed)}.` : ''}`;
}

function nameList(names) {
	return element('ul', {}, names.slice(0, NAMED_MAX).map((name) => element('li', {}, shown(name))),
		names.length > NAMED_MAX && element('li', {}, `and ${number(names.length - NAMED_MAX)} more`));
}

/** Returns the latest names that were removed at @since or later, and whether there may be more of them. */
async function removedSince(since) {
	const { removed, more } = await json('GET', 'web/files/removed');
	const recent = removed.filter((one) => new Date(one.removed) >= new Date(since));

	return { wanted: recent.filter((one) => !one.moved), more: more && recent.length === removed.length };
}

/** Shows what would come back, since later removals can have been intended. The peer lists many names in parts. */
async function restoreRemoved(since) {
	const { wanted, more } = await removedSince(since);

	if (wanted.length === 0) {
		say('Nothing is left to bring back.');
		return;
	}
	const box = openDialog('Bring them back?', [
		element('p', {}, `These come back on all machines${more ? ', and further ones follow in the next step' : ''}. To choose single ones, see "Deleted" in "Files".`),
		nameList(wanted.map(({ name }) => name)),
		element('div', { class: 'row' }, button(`Restore ${count(wanted.length, 'item')}`, 'primary', async () => {
			await restoreEach(wanted.map(({ path }) => path));
			box.close();
			if (more)
				await restoreRemoved(since);
		}))]);
}

/** Shows what would come back, and under which names. The peer then brings back the last state of each in one step. */
async function restoreVanished({ version, deleted, deleted_names: deletedNames }) {
	const path = `web/files/vanished?${new URLSearchParams({ time: version })}`;
	const { folders } = await json('GET', path);
	const box = openDialog('Bring them back?', [
		element('p', {}, 'These come back on all machines, each in the last state that this machine has kept. No other folder changes.'),
		nameList(folders.map(({ name, was }) => name === was ? name : `${name} (the name ${was} is in use again)`).sort()),
		deleted > 0 && element('p', {}, `What had been deleted before stays deleted: ${listed(deletedNames, deleted)}.`),
		element('p', { class: 'muted' }, 'If their files were overwritten before they vanished, use "Set all folders back" in "Backup" instead.'),
		element('div', { class: 'row' }, button(`Restore ${count(folders.length, 'item')}`, 'primary', restore))].filter(Boolean));

	async function restore() {
		const names = (await json('POST', path).finally(filesChanged)).folders.map(({ name }) => name);

		box.close();
		say(`Brought back ${listed(names.map(shown))}.`, undoButton(async () => {
			for (const some of batches(names))
				await post('remove', '', {}, some);
		}));
	}
}

/** Names the folders of which a collection deletes the copy that this machine has kept. */
async function garbage() {
	const { last_states: last, earlier_states: earlier } = await json('GET', 'web/files/garbage');

	return [
		last.length > 0 && element('div', { class: 'warning' }, `${count(last.length, 'deleted folder')} can then no longer be brought back from this machine:`,
			nameList(last)),
		earlier.length > 0 && element('p', {}, `This machine loses its former copies or purged versions of ${listed(earlier.map(shown))}.`),
		last.length + earlier.length === 0 && element('p', {}, 'No folder in "Files" loses anything.'),
	];
}

/** Asks before an action that destroys or publishes something. @harm completes "This ...". */
async function askFirst({ name, losses, run }, harm, problem) {
	ask(`${name}?`, sentence(['This ', ...harm]), name, () => run(problem), await losses?.());
}

/** Asks whether the Kubo of this peer shall collect its garbage. @ended is called after an attempt. */
export function askToCollect(ended) {
	const action = { ...ACTIONS.collect, run: () => ACTIONS.collect.run().finally(ended) };

	return askFirst(action, ['deletes from this machine all that it no longer keeps: folders that it has given up, deleted files, purged versions, '
		+ 'and any other IPFS content without a pin. That content is then lost for good, unless another machine still has it']);
}

function nodeOf(part, index) {
	if (typeof part === 'string')
		return index === 0 ? capitalized(part) : part;
	if ('number' in part)
		return number(part.number);
	if ('time' in part)
		return moment(part.time);
	if ('code' in part)
		return element('code', {}, part.code);
	return 'error' in part ? simplified(part.error) : part.text;
}

/** Removes from a string of @parts the backticks around its neighbours that are code already. A shell would run them. */
function withoutQuotes(part, index, parts) {
	if (typeof part !== 'string')
		return part;
	const rest = parts[index - 1]?.code ? part.replace(/^`/, '') : part;

	return parts[index + 1]?.code ? rest.replace(/`$/, '') : rest;
}

/** Turns what the peer's own words have in backticks into code. Names and paths are no strings, so they stay. */
function withCode(parts) {
	return parts.map(withoutQuotes)
		.flatMap((part) => typeof part === 'string' ? part.split(/`([^`]+)`/).map((text, i) => i % 2 ? { code: text } : text) : part).filter(Boolean);
}

/** A command at the end gets no full stop, which could be copied with it. */
function sentence(parts) {
	const nodes = withCode(parts).map(nodeOf);
	const last = nodes.at(-1);
	const whole = element('span', {}, nodes, typeof last === 'string' && !last.endsWith('.') && '.');

	whole.normalize(); // Screen readers pause between text nodes.
	return whole;
}

function wordsOf({ kind, text, harm }) {
	return text.length > 0 && element('div', { class: 'remedy' }, sentence(text),
		harm && !ACTIONS[kind] && [' ', element('strong', {}, sentence(['This ', ...harm]))]);
}

function controlOf({ kind, effect, harm }, problem) {
	const action = ACTIONS[kind];

	if (LINKS[kind])
		return element('a', { href: LINKS[kind][1] }, LINKS[kind][0]);
	if (!action)
		return null;
	if (effect !== 'safe')
		return button(`${action.name} …`, 'edits', () => askFirst(action, harm, problem));
	return button(action.name, kind === 'dismiss' ? 'edits' : 'primary edits', () => action.run(problem));
}

/** What helps comes before "Dismiss", and what does harm comes last. */
function rank({ kind, effect }) {
	return effect === 'safe' ? Number(kind === 'dismiss') : 2;
}

function itemOf(problem) {
	const { kind, text, facts, remedies } = problem;
	const controls = [...remedies].sort((a, b) => rank(a) - rank(b)).map((remedy) => controlOf(remedy, problem)).filter(Boolean);
	const needsShell = remedies.some((remedy) => withCode(remedy.text).some((part) => part.code));

	// The facts are in an attribute, so that update() replaces buttons whose facts have changed.
	return element('li', { 'data-kind': kind, 'data-facts': JSON.stringify(facts) }, sentence(text), remedies.map(wordsOf),
		needsShell && element('div', { class: 'remedy muted' }, 'Commands are for a terminal on the machine that serves this page, in its mounted folder.'),
		controls.length > 0 && element('div', { class: 'row' }, controls));
}

/** The list of @problems, the most severe ones first. */
export function problemList(problems) {
	return element('ul', {}, [...problems].sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity)).map(itemOf));
}
