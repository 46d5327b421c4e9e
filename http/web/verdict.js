// The sentence in the header of each view: whether the files are safe, and each machine is up to date.
import { errorText } from './advice.js';
import { count, listed, nameOf } from './words.js';

/** These problems end by themselves, and no present file is lost. */
const PASSING = ['files_awaited', 'earlier_files_missing', 'collection_waits'];

/** Returns the number of pins that have failed only because of the missing files in @reports. */
function explainedPins(reports) {
	const cids = reports.filter(({ kind }) => kind === 'files_missing' || kind === 'files_awaited').map(({ facts }) => facts.cid);

	return new Set(cids).size + (reports.find(({ kind }) => kind === 'more_files_missing')?.facts.name_count ?? 0);
}

function problem(kind, text, remedy) {
	return { kind, severity: 'error', text, facts: {}, remedies: [{ kind: remedy, effect: 'safe', text: [] }] };
}

/**
 * Returns the problems of the cluster: those of this peer, and the failures on other machines. A machine that is offline
 * is no problem in itself. @pins is undefined until the whole cluster was counted.
 */
function problemsOf(state, peers, pins) {
	const isAnyOffline = peers.some(({ up, since }) => !up && since); // A machine that was never reached has no time.
	const failed = (pins?.pin_error ?? 0) - explainedPins(state.reports);

	return [
		...state.reports.filter(({ kind }) => !(isAnyOffline && kind === 'not_connected') && !(failed > 0 && kind === 'pins_failed')),
		...peers.filter((peer) => !peer.self && peer.failing)
			.map((peer) => problem('peer_failing', [{ text: nameOf(peer) }, ': ', { text: errorText(peer.error) }], 'show_peers')),
		...failed > 0 ? [problem('pins_failed', ['Failed pins: ', { number: failed }], 'show_failed_pins')] : [],
	];
}

/** Returns the kind of the answer about the content, and its words. */
function safety({ folders, other_pins: others, unstored, single, given_up: givenUp, uncounted }, peers, pins) {
	const self = nameOf(peers.find((peer) => peer.self));

	if (unstored.length > 0)
		return ['wait', `Some changes on ${self} are not stored yet`];
	if (single.count > 0 && peers.length === 1)
		return ['wait', `Your files are stored, but only on ${self}`];
	if (single.count > 0)
		return ['wait', `The present state of ${listed(single.names, single.count)} has no second copy`];
	if (givenUp.count > 0)
		return ['wait', `No second machine keeps ${listed(givenUp.names, givenUp.count)}`];
	if (uncounted.count > 0)
		return ['calm', 'Your files are stored, but not all copies can be counted at the moment'];
	if (others > 0 && pins.too_few > 0)
		return ['wait', `${count(pins.too_few, 'pin')} ${pins.too_few === 1 ? 'has' : 'have'} too few copies at the moment`];
	if (folders > 0)
		return ['good', 'Your files are safe'];
	return ['good', others > 0 ? 'Every pin has its copies' : 'Nothing is stored yet'];
}

/** Returns the words about the machines that are not up to date. */
function exceptions({ machines }, peers) {
	const named = (test) => peers.filter((peer) => test(peer, machines[peer.id])).map(nameOf);

	return [
		[named(({ up }, machine) => up && machine?.answered && machine.lacking.count > 0), 'is catching up', 'are catching up'],
		[named(({ up }, machine) => up && !machine?.answered), 'has not reported yet', 'have not reported yet'],
		[named(({ up }) => !up), 'is offline', 'are offline'],
	].filter(([names]) => names.length > 0).map(([names, one, several]) => `${listed(names)} ${names.length === 1 ? one : several}`);
}

/** Returns the kind and the words while the copies are not counted. */
function withoutCount({ failures, isUncounted }) {
	if (isUncounted)
		return { kind: 'calm', text: 'No problem is reported. Open the overview to count the copies.' };
	const failure = failures.tally || failures.pins;

	return failure ? { kind: 'wait', text: `The copies cannot be counted. ${failure.message}` } : { kind: 'calm', text: 'Counting the copies on all machines …' };
}

function sentence(problems, health) {
	const { state, peers, tally, pins } = health;

	if (problems.some(({ kind }) => !PASSING.includes(kind)))
		return { kind: 'bad', text: `${count(problems.length, 'problem')} need${problems.length === 1 ? 's' : ''} your attention.` };
	if (problems.some(({ kind }) => kind === 'files_awaited'))
		return { kind: 'wait', text: 'Some files have not arrived yet.' };
	if (!state.current)
		return { kind: 'calm', text: 'This machine is getting the latest changes from the others …' };
	if (!tally || !pins)
		return withoutCount(health);
	const [kind, words] = safety(tally, peers, pins);
	const others = exceptions(tally, peers);
	const end = others.length > 0 ? `; ${others.join(', and ')}` : kind === 'good' && peers.length > 1 ? ', and every machine is up to date' : '';

	return { kind: kind === 'good' && problems.length > 0 ? 'calm' : kind, text: `${words}${end}.` };
}

/**
 * Returns the `text` of the sentence for @health (see health.js), its `kind`, and the `problems`. The kind is "good", "calm",
 * "wait" or "bad". It is never good while a problem is listed, or a fact is unknown.
 */
export function verdict(health) {
	const { state, peers, pins, failures } = health;
	const failure = failures.state || failures.peers;

	if (failure?.status)
		return { kind: 'bad', text: `The state of your files is unknown. ${failure.message}`, problems: [] };
	if (failure)
		return { kind: 'bad', text: 'pinfs does not answer. This page shows its last known state.', problems: [] };
	if (!state || !peers)
		return { kind: 'calm', text: 'Checking your files …', problems: [] };
	const problems = problemsOf(state, peers, pins);

	return { ...sentence(problems, health), problems };
}
