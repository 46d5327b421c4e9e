// Tests http/web/advice.js: node advice.mjs PROJECT
import assert from 'node:assert';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const project = process.argv[2];
const source = readFileSync(join(project, 'http/web/advice.js'), 'utf8');
const { advice } = await import(`data:text/javascript,${encodeURIComponent(source)}`);
const ID = '12D3KooWF1D3n2J2epMFDzK3VQo38AeTYqnsgbm8SVENrHkUnWX8';

/** The message; the text for a person; and the link's address, or method and path of the button. */
const known = [
	['pins in error: 5; see status/errors', 'Failed pins: 5.', '#pins?status=error'],
	[`pins with fewer live copies than replication_factor_min: 3; down or unknown: ${ID} (beta) and 2 more; start these peers, or reallocate the pins: echo 1 > peers/repin`,
		'Pins with too few copies: 3; down or unknown: beta and 2 more; start these peers, or replace the lost copies.', 'POST peers/repin'],
	['a mass removal was refused: mass-removal limit: 0 of 200 pins already removed in this burst, 150 more requested, the limit is 100; to allow it: echo 200 > state/allow',
		'A mass removal was refused: 0 of 200 pins already removed in this burst, 150 more requested, the limit is 100; allow it if you want this.', 'POST state/allow/200'],
	["Kubo's repository is full: 9 of 8 bytes; write to ipfs/gc, or raise Datastore.StorageMax",
		"Kubo's repository is full: 9 of 8 bytes; remove from Kubo what is not pinned, or raise Datastore.StorageMax.", '#peers'],
	['this machine keeps its own copy for 7 days, unless you write to ipfs/gc', 'This machine keeps its own copy for 7 days, unless you free up space in Kubo.'],
	[`voter ${ID} (beta) unreachable for 40 s; if it is lost for good, rm peers/${ID}.json, or it keeps counting towards the quorum`,
		'Voter beta unreachable for 40 s; if it is lost for good, remove it from the cluster, or it keeps counting towards the quorum.', `DELETE peers/${ID}`],
	['damaged: backups/20240101.tar: the block bafkreiabc is wrong or lost on this peer; health/problems says what to do',
		'The copy of backups/20240101.tar is damaged. The overview of that peer says how to repair it.'],
	['damaged blocks in Kubo, whose files cannot be read on this peer: 2, such as bafkreiabc; status/damaged has the paths; start a peer that has a copy',
		'Damaged blocks in Kubo, whose files cannot be read on this peer: 2, such as bafkreiabc; start a peer that has a copy.', '#pins?status=error'],
	['this removes 100000 of 120000 pins at once', 'This removes 100,000 of 120,000 pins at once.'],
	['catching up with the other peers: up to about 88000 blocks of the history are left, and 12000 were merged since the start',
		'Catching up with the other peers: up to about 88,000 blocks of the history are left, and 12,000 were merged since the start.'],
	['context canceled: content not found within 120 s', 'Content not found within 120 s.'],
	['Kubo does not answer, pins stay queued: Post "http://127.0.0.1:5001/api/v0/id": dial tcp 127.0.0.1:5001: connect: connection refused. Kubo is the IPFS node that stores the content: to start or install it, run pinfs-kubo, or start pinfs with ./run',
		'Kubo does not answer. It stores the content. To start or install it, run pinfs-kubo or ./run --kubo on the machine of the peer. The error was: connection refused.'],
	['Post "http://127.0.0.1:5001/api/v0/add?pin=true": dial tcp 127.0.0.1:5001: connect: connection refused',
		'Kubo does not answer. It stores the content. To start or install it, run pinfs-kubo or ./run --kubo on the machine of the peer. The error was: connection refused.'],
	['cannot write to /home/ipfs/state/x (No space left on device): pins cannot be changed; free disk space there',
		'Cannot write to /home/ipfs/state/x (No space left on device): pins cannot be changed; free disk space there.'],
	['raft failed: damaged log; copy state/export, run rm -r state, and write the address of a member to peers/add',
		'Raft failed: damaged log. This can only be solved on the machine of the peer: see its manual.'],
	['Failed to fetch', 'The peer does not answer. Check that it is running, and that this machine is connected.'],
	['the disk of the data folder is nearly full: 12 MiB are free', 'The disk of the data folder is nearly full: 12 MiB are free.'],
];

for (const [message, text, help] of known) {
	const { text: shown, link, action } = advice(message);

	assert.equal(shown, text);
	assert.equal(action ? `${action.method} ${action.path}` : link?.href, help);
}

/** The texts of a C file, each with samples in place of its values. */
function* texts(file) {
	for (const [all] of readFileSync(file, 'utf8').matchAll(/"(?:[^"\\\n]|\\.)*"(?:\s*(?:PRI[a-z]\d+\s*)?"(?:[^"\\\n]|\\.)*")*/g))
		yield all.replace(/"\s*PRI[a-z]\d+\s*"/g, 'd').replace(/"\s*"/g, '').slice(1, -1).replace(/\\n$/, '')
			.replace(/%%/g, '%').replace(/%[-.*\d]*(?:s|c)/g, 'X').replace(/%[-.*\d]*(?:ll|z|l|h)?[a-z]/g, '7');
}

const command = /(?<![/.])\b(?:(?:status|state|peers|health|ipfs|backups)\/|(?:echo|rm|cp) )/;
const notMessages = /readme\.c|options\.c|prometheus\.c|metrics\.c/;
let tried = 0;

for (const folder of ['fs', 'cluster', 'consensus', 'http', 'ipfs']) {
	for (const file of readdirSync(join(project, folder), { recursive: true })) {
		if (!file.endsWith('.c') || notMessages.test(file))
			continue;
		for (const message of texts(join(project, folder, file))) {
			if (!command.test(message) || message.split(' ').length < 5)
				continue;
			tried++;
			assert.doesNotMatch(advice(message).text, command, message);
		}
	}
}
assert(tried > 20, `${tried} messages with commands were found`);
