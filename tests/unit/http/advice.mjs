// Tests http/web/advice.js: node advice.mjs PROJECT
import assert from 'node:assert';
import { load } from './modules.mjs';

const { errorText, refusalText, statusText } = await load('advice.js');
const REFUSED = 'Post "http://127.0.0.1:5001/api/v0/add?pin=true": dial tcp 127.0.0.1:5001: connect: connection refused';
const NO_KUBO = 'Kubo does not answer. It stores the content. To start or install it, run pinfs-kubo or ./run --kubo on the machine that serves this page. '
	+ 'The error was: connection refused.';

// The errors of other programs lose their technical parts.
assert.equal(errorText(REFUSED), NO_KUBO);
assert.equal(errorText('Post "http://localhost/api/v0/id": dial unix /home/a b/.ipfs/api.sock: connect: connection refused'), NO_KUBO);
assert.equal(errorText('context canceled: content not found within 120 s'), 'Content not found within 120 s.');
assert.equal(errorText('IPFS error (pin/add). Code: 500. Message: context canceled'), 'Kubo reports: it took too long.');

// Names stay as they are.
for (const name of ['Scans 20240101', 'write to ipfs/gc', 'backups/2024-01-01T10:00:00Z', 'pins in error; rm x', 'context canceled'])
	assert.equal(errorText(`cannot store ${name} now`), `Cannot store ${name} now.`);

// The values of the peer choose the words, and the message does not.
assert.equal(statusText('any', { kind: 'damaged', path: 'backups/20240101.tar' }),
	'The copy of backups/20240101.tar is damaged. The overview of that machine says how to repair it.');
assert.equal(statusText('any', { kind: 'damaged', path: 'No. 1' }, true), 'The copy of No. 1 is damaged.');
assert.equal(statusText('any', { kind: 'awaits_kubo', error: REFUSED }), NO_KUBO);
assert.equal(refusalText({ message: 'any', remedy: 'unpack' }), 'This file is compressed. Unpack it, and choose the unpacked file.');
assert.equal(refusalText({ message: 'gzip data: decompress it first' }), 'Gzip data: decompress it first.');
