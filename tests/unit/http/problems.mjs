// Renders every kind of problem for the shell, for scripts and for the web page: node problems.mjs PROJECT ALL_PROBLEMS
import assert from 'node:assert';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { load } from './modules.mjs';

const SAMPLE = 'Scans 20240101 <b> {end} write to ipfs/gc'; // the value of each fact
const SAYS_HARM = /\b(?:delete|discard|remov|give up|gives up|lets anyone)/;
const HARMFUL_COMMAND = /ipfs\/(?:gc|release)|rm -r|rm pins|rm peers|pinfs-kubo public|state\/allow/;

/** As much of an element as the list of problems and its dialogs use. */
class Element {
	constructor(name) {
		Object.assign(this, { name, children: [], dataset: {}, listeners: {}, isConnected: true, classList: { add() {}, remove() {} } });
	}

	append(...children) { this.children.push(...children); }
	addEventListener(name, listener) { this.listeners[name] = listener; }
	click() { return this.listeners.click({ currentTarget: this }); }
	all(name) { return this.children.flatMap((child) => child.name === name ? child : child.all?.(name) ?? []); }
	toString() { return this.children.join(''); }
	setAttribute() {}
	normalize() {}
	showModal() {}
	close() {}
	querySelector() {}
}

const main = new Element('main');
let changes = []; // the requests that the page has sent, except those that only read
let collection = { result: {}, freed: 0 }; // what ipfs/gc replies, and how many bytes it frees

Object.assign(globalThis, {
	document: { createElement: (name) => new Element(name), getElementById: () => main, querySelectorAll: () => [] },
	location: { origin: 'http://peer', pathname: '/' },
	setInterval() {},
	setTimeout() {},
	fetch(address, { method }) {
		if (method !== 'GET')
			changes.push(address.pathname);
		return { ok: true, text: () => JSON.stringify({ last_states: ['photos'], earlier_states: [], peer_map: { self: collection.result }, freed_bytes: collection.freed }) };
	},
});

const { askToCollect, problemList } = await load('problems.js');
const manual = readFileSync(join(process.argv[2], 'docs/problems.md'), 'utf8');
const documented = new Set(manual.split('\n### ').slice(1).flatMap((section) =>
	[...section.matchAll(/^#### `(\w+)`$/gm)].map(([, kind]) => `${section.split('\n')[0]} ${kind}`)));
const rendered = new Set();
const lines = execFileSync(process.argv[3], { encoding: 'utf8', maxBuffer: 1 << 26 }).trimEnd().split('\n');
let questions = 0;

/** Returns the words of pinfs in @text, and checks that they are complete, and that each name is as it was. */
function ownWords(text) {
	const words = text.replaceAll(SAMPLE, '');

	assert(text.length > 0);
	assert.doesNotMatch(words, /[{}]|\(unknown\)|undefined|null|Scans|\[object/);
	return words;
}

function checkShell(line, { remedies }) {
	const firstHarmful = remedies.findIndex(({ effect }) => effect !== 'safe');

	ownWords(line);
	remedies.forEach(({ kind, effect, text, command = '', harm }, i) => {
		assert(!command || !line.includes(`${command}.`), 'A full stop follows a command.');
		if (effect === 'safe') {
			assert(firstHarmful < 0 || i < firstHarmful, 'A safe remedy follows a harmful one.');
			assert.doesNotMatch(ownWords(text + command), HARMFUL_COMMAND);
			return;
		}
		assert.match(ownWords(harm), SAYS_HARM);
		assert(line.includes(text));
		// This remedy says "to allow it" about a removal.
		assert.match(ownWords(kind === 'allow_removals' ? line : text), SAYS_HARM);
	});
}

async function checkPage(problem) {
	const list = problemList([problem]);
	const withControl = problem.remedies.filter(({ kind }) => kind !== 'manual');
	const harmful = withControl.filter(({ effect }) => effect !== 'safe');
	const buttons = list.all('button');

	ownWords(String(list));
	assert.equal(buttons.length + list.all('a').length, withControl.length);
	if (problem.remedies.some(({ kind, effect }) => kind === 'manual' && effect !== 'safe'))
		assert.match(ownWords(String(list)), SAYS_HARM);
	for (const [i, { kind }] of harmful.entries()) {
		main.children = [];
		changes = [];
		await buttons.at(i - harmful.length).click();
		const [question] = main.all('dialog');

		assert.deepEqual(changes, [], 'The page has not asked first.');
		assert.match(ownWords(String(question)), SAYS_HARM);
		assert.equal(String(question).includes('photos'), kind === 'collect');
		await question.all('button').at(-1).click();
		assert.equal(changes.length, 1);
		questions++;
	}
}

for (let i = 0; i < lines.length; i += 3) {
	const [problem] = JSON.parse(lines[i + 1]);

	rendered.add(`${problem.severity} ${problem.kind}`);
	try {
		checkShell(lines[i], problem);
		await checkPage(JSON.parse(lines[i + 2])[0]);
	} catch (error) {
		throw new Error(`${problem.kind}: ${lines[i]}`, { cause: error });
	}
}
assert.deepEqual([...rendered].sort(), [...documented].sort());
assert(questions > 0);

/** Returns what the page says after a collection with this @result, which has @freed so many bytes. */
async function wordsAfterCollection(result, freed) {
	collection = { result, freed };
	main.children = [];
	await askToCollect();
	const [question] = main.all('dialog');

	main.children = [];
	await question.all('button').at(-1).click();
	return main.children.at(-1);
}

assert.equal(await wordsAfterCollection({ keys: [{}, {}] }, 31e9), 'Deleted 2 unused blocks. That has freed 31 GB.');
assert.equal(await wordsAfterCollection({ keys: [{}] }, null), 'Deleted 1 unused block.');
assert.equal(await wordsAfterCollection({ keys: null }, 5), 'No space was freed.');
assert.equal(await wordsAfterCollection({ error: 'the disk has failed' }, 0), 'The disk has failed.');
assert.equal(await wordsAfterCollection({ keys: [{}, { error: 'the disk has failed' }] }, 5), 'The disk has failed.');
