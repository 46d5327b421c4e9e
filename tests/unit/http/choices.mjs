// When the web page asks before a machine gives up a folder: node choices.mjs PROJECT
import assert from 'node:assert';
import { load } from './modules.mjs';

Object.assign(globalThis, { location: { origin: 'http://peer', pathname: '/' }, setInterval() {} });

const { holderNames, isOutOfReach, question, shortage, summary } = await load('choices.js');
const ALL = -1;
const server = { name: 'server', up: true };
const laptop = { name: 'laptop', up: false };

function folder(copies, others, spare = 0) {
	return { keep: { name: '50%25', others, spare }, replication: [copies, copies] };
}

function words(copies, here, choice, ...others) {
	return summary({ keep: { here, choice, others }, replication: [copies, copies] });
}

assert.deepEqual(holderNames({ here: true, others: [server, laptop] }), ['this machine', 'laptop (offline)', 'server']);
assert.equal(words(ALL, false, 'no', laptop), 'on laptop (offline)');
assert.equal(words(ALL, false, 'no'), 'nowhere');
assert.equal(words(ALL, true, 'auto'), 'only here');
assert.equal(words(ALL, true, 'auto', server), 'here and on server');
assert.equal(words(2, true, 'yes', server), 'here and on server');
assert.equal(words(2, true, 'auto', server), 'here for now, and on server', 'A number of copies can move the folder away.');
assert.equal(words(1, true, 'auto'), 'only here, for now');

assert(isOutOfReach(folder(ALL, [laptop])));
assert(!isOutOfReach(folder(ALL, [laptop, server])));
assert(!isOutOfReach(folder(ALL, [])), 'A folder that nobody keeps is in danger.');
assert(!isOutOfReach({ keep: { waits: true, others: [laptop] } }), 'The only copy may be here.');
assert(!isOutOfReach({ keep: { here: true, others: [laptop] } }));

assert.match(question(folder(ALL, [server])), /^Only server would keep 50%\./);
assert.match(question(folder(2, [laptop])), /^Only laptop \(offline\) would/);
assert.match(question(folder(1, [], 2)), /^Only one other machine would/);
assert.equal(question(folder(ALL, [server, laptop])), '');
assert.equal(question(folder(2, [server], 1)), '', 'A spare machine takes the copy over.');
assert.equal(question(folder(ALL, [])), '', 'The peer refuses this.');

assert.match(shortage(folder(3, [server, laptop])), /set to 3 copies/);
assert.equal(shortage(folder(2, [server], 1)), '');
assert.equal(shortage(folder(ALL, [server])), '');
