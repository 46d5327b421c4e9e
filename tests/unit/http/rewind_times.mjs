// What the rewind says about the changes of one time: node rewind_times.mjs PROJECT
import assert from 'node:assert';
import { load } from './modules.mjs';

Object.assign(globalThis, { setInterval() {} });

const { phrase, withRenames } = await load('rewind_times.js');
const sentences = (...folders) => withRenames(folders).map((folder) => `${folder.name} ${phrase(folder)}`);
const removed = { name: 'drafts', change: 'removed', cid: 'a', machine: '', size_before: 2e9, size: 0 };
const added = { name: 'letters', change: 'added', cid: 'b', machine: 'laptop', size_before: 0, size: 5e6 };

assert.deepEqual(sentences(added, removed), ['drafts was deleted (2 GB)', 'letters was added on laptop (5 MB)']);
assert.deepEqual(sentences({ ...added, cid: 'a', name: '50%25' }, removed), ['drafts was renamed to 50%']);
assert.equal(sentences({ ...added, cid: 'a', change: 'changed' }, removed).length, 2, 'A rename must not hide that it has replaced a folder.');
assert.equal(phrase({ ...added, change: 'changed', size_before: 2e9 }), 'was changed on laptop (from 2 GB to 5 MB)');
assert.equal(phrase({ ...added, change: 'changed', size_before: 5e6 + 1 }), 'was changed on laptop');
