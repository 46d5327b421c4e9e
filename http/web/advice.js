// The peer writes its messages for the mounted folder: they name its files, and commands for a shell. This says the
// same for a person with a browser, with the place or the button of this page that does it.

const PLACES = {
	failed: { text: 'Show the failed pins', href: '#pins?status=error' },
	overview: { text: 'Show the problems', href: '#overview' },
	peers: { text: 'Show the peers', href: '#peers' },
	backup: { text: 'Show the backups', href: '#backup' },
};

/** What the peer advises; the words in place of it; and a link, or a function from the match to an action. */
const REMEDIES = [
	[/(?:to allow it: )?echo (\d+) > state\/allow/, 'allow it if you want this',
		([, pins]) => ({ text: `Allow the removal of ${Number(pins).toLocaleString()} pins`, method: 'POST', path: `state/allow/${pins}` })],
	[/(?:to )?reallocate [a-z ]+: echo 1 > peers\/repin/, 'replace the lost copies',
		() => ({ text: 'Replace lost copies', method: 'POST', path: 'peers/repin' })],
	[/unless you write to ipfs\/gc/, 'unless you free up space in Kubo'],
	[/write to ipfs\/gc/, 'remove from Kubo what is not pinned', PLACES.peers],
	[/rm peers\/(\w+)\.json/, 'remove it from the cluster',
		([, id]) => ({ text: 'Remove this peer', method: 'DELETE', path: `peers/${id}` })],
	[/; status\/damaged has the paths/, '', PLACES.failed],
	[/the pins in status\/damaged/, 'the damaged pins'],
	[/, or write "fast" to ipfs\/scrub/, ''],
	[/; see status\/errors/, '', PLACES.failed],
	[/; see ipfs\/kept.*|, or check ipfs\/kept.*/, '', PLACES.peers],
	[/; see peers\/list| in peers\/list/, '', PLACES.peers],
	[/see peers\/ for/, 'see', PLACES.peers],
	[/see health\/problems/, 'see the problems', PLACES.overview],
	[/(?:copy|write) [a-z ]*dump to state\/import/, 'restore a backup', PLACES.backup],
	[/: if this is wanted, use rm -r state on a peer that is alone/, ''],
	[/run: rm (.+)/, 'delete the file $1 on the machine of the peer'],
];

/** Texts of programs for programs, in the errors of Kubo, of ipfs-cluster-service and of browsers. */
const WORDS = [
	[/^(?:Failed to fetch|Load failed|NetworkError.*)$/, 'The peer does not answer. Check that it is running, and that this machine is connected.'],
	[/^this host name may belong to another site: .*/, () => 'The peer has no password, and another site could use the address '
		+ `${globalThis.location?.origin} to change your pins. In the section api.restapi of service.json, set `
		+ '"basic_auth_credentials", or add this address to "cors_allowed_origins". Then restart the peer.'],
	[/^.*(?:gzip|zstd) data: decompress it first.*/, 'This file is compressed. Unpack it, and choose the unpacked file'],
	[/^.*(?:\bis not UTF-8|UTF-\d+ text): .*/, 'This text has letters in an old encoding. Open it in a text editor, save it as "UTF-8", and try again'],
	[/^.*\bbyte 0x[0-9a-f]{2}\b.*/, 'This is neither a list of pins nor a backup'],
	[/^The request was refused: 413.*/, 'This is too large for a program between this page and the peer, such as nginx. Its administrator can raise the limit'],
	[/^pin is not part of the pinset$/, 'This content is not pinned any more.'],
	[/not enough peers to allocate CID\. Needed at least: (\d+)\..* candidates: (\d+)\..*/,
		'More copies are wanted than peers can take them: at least $1 more, and peers that can take one: $2'],
	[/(?:Kubo does not answer, pins stay queued|waiting for Kubo): |(?:Post|Get) "[^"]*": (?=dial tcp|i\/o timeout|EOF|unexpected EOF|connection reset)/,
		'Kubo does not answer. It stores the content. To start or install it, run pinfs-kubo or ./run --kubo on the machine of the peer. The error was: '],
	[/\. Kubo is the IPFS node that stores the content: .*/, ''],
	[/pins with fewer live copies than replication_factor_min/, 'pins with too few copies'],
	[/pins in error/, 'failed pins'],
	[/mass-removal limit: /, ''],
	[/IPFS error \([^)]*\)\. Code: \d+\. Message: /, 'Kubo reports: '],
	[/(?:Post|Get) "[^"]*": /g, ''],
	[/dial tcp [^ ]+ connect: /g, ''],
	[/context canceled: /, ''],
	[/(?<![\w.:/-])\d{5,}(?![\w./-])/g, (digits) => Number(digits).toLocaleString()],
	[/context (?:canceled|deadline exceeded)/, 'it took too long'],
	[/\b(?:12D3KooW|16Uiu2|Qm)\w{38,} \(([^)]+)\)/g, '$1'],
	[/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g, (time) => new Date(time).toLocaleString()],
];

/** Parts of a text that only help on the machine of the peer. */
const COMMANDS = /(?<![\w./~-])(?:(?:status|state|peers|health|ipfs|backups)\/|(?:echo|rm|cp) )/;

/** The error of a damaged copy. Its path is a user's text, which no other rule may change. */
const DAMAGED = /^damaged: (?:(.*): )?the block \w+ is wrong or lost on this peer; /s;

/** Returns the text for a person, and if there is one, a link or an action { text, method, path } that helps. */
export function advice(text) {
	const damaged = text.match(DAMAGED);
	const help = {};

	if (damaged)
		return { text: `The copy${damaged[1] ? ` of ${damaged[1]}` : ''} is damaged. The overview of that peer says how to repair it.` };

	for (const [pattern, words, remedy] of REMEDIES) {
		const match = text.match(pattern);

		if (!match)
			continue;
		text = text.replace(pattern, words);
		if (typeof remedy === 'function')
			help.action ??= remedy(match);
		else
			help.link ??= remedy;
	}
	for (const [pattern, words] of WORDS)
		text = text.replace(pattern, words);
	const parts = text.split(/(?<=[;.]) /);
	const useful = parts.filter((part) => !COMMANDS.test(part));

	text = useful.join(' ').replace(/[;. ]+$/, '').replace(/^[a-z]+(?= )/, (word) => word[0].toUpperCase() + word.slice(1));
	if (useful.length < parts.length)
		text += `${text && '. '}This can only be solved on the machine of the peer: see its manual`;
	return { text: `${text}.`, ...help };
}
