// Errors in words for a person with a browser. The words depend only on values that the peer sends: the remedy of a
// refused request, and the fault of a status. Only the messages of other programs are searched, and never make a button.
import { count } from './words.js';

const NO_KUBO = 'Kubo does not answer. It stores the content. To start or install it, run pinfs-kubo or ./run --kubo on the machine that serves this page';

/** Go's words for a Kubo that cannot be reached, as ipfs-cluster-service reports them. */
const UNREACHED = /^(?:Post|Get) "[^"]*": (?:dial tcp|dial unix|i\/o timeout|EOF|unexpected EOF|connection reset)/;

/** Texts of programs for programs, in the errors of Kubo and of ipfs-cluster-service. */
const FOREIGN_WORDS = [
	[/IPFS error \([^)]*\)\. Code: \d+\. Message: /, 'Kubo reports: '],
	[/(?:Post|Get) "https?:[^"]*": (?:dial (?:tcp [^ ]+|unix .+?:) connect: )?/g, ''],
	[/^context canceled: /, ''],
	[/(?<=^|: )context (?:canceled|deadline exceeded)$/, 'it took too long'],
];

/** What a refused request needs, by the remedies of util/err.h. The peer's own message is for a shell. */
const REFUSALS = {
	unpack: () => 'This file is compressed. Unpack it, and choose the unpacked file.',
	save_as_utf8: () => 'This text has letters in an old encoding. Open it in a text editor, save it as "UTF-8", and try again.',
	choose_text: () => 'This file is not a pin list.',
	choose_pins: () => 'This list has no pins, so there is nothing to restore from it. Your pins and folders stay as they are.',
	add_peers: (peers) => `More copies are wanted than machines can take. Start or add ${count(peers, 'machine')}, or choose fewer copies.`,
	allow_removals: () => 'pinfs has refused this, because too many pins were removed in a short time.',
	set_password: () => `pinfs has no password, and another site could use the address ${location.origin} to change your pins. `
		+ 'In the section api.restapi of service.json, set "basic_auth_credentials", or add this address to "cors_allowed_origins". Then restart pinfs.',
};

/** Returns the error of another program without its technical parts. */
export function simplified(error) {
	return FOREIGN_WORDS.reduce((text, [pattern, words]) => text.replace(pattern, words), error);
}

/** Begins @words with a capital, unless they begin with a path or a setting. */
export function capitalized(words) {
	return words.replace(/^[a-z]+(?= )/, (word) => word[0].toUpperCase() + word.slice(1));
}

/** Returns any error as a sentence. */
export function errorText(error) {
	const text = UNREACHED.test(error) ? `${NO_KUBO}. The error was: ${simplified(error)}` : capitalized(simplified(error));

	return text.endsWith('.') ? text : `${text}.`;
}

/** Returns the words for the error of a status. @fault is its entry in the reply of web/faults. @isBrief leaves out the advice. */
export function statusText(error, fault, isBrief) {
	if (fault?.kind === 'damaged')
		return `The copy${fault.path ? ` of ${fault.path}` : ''} is damaged.${isBrief ? '' : ' The overview of that machine says how to repair it.'}`;
	if (fault?.kind === 'awaits_kubo' || UNREACHED.test(error))
		return isBrief ? 'Kubo does not answer.' : `${NO_KUBO}. The error was: ${simplified(fault?.error ?? error)}.`;
	return errorText(error);
}

/** Returns the words for the reply to a refused request. */
export function refusalText({ message, remedy, amount }) {
	return REFUSALS[remedy]?.(amount) ?? errorText(message);
}
