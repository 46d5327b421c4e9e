// The list from which a user chooses the time of a rewind: which folders have changed when, on which machine, and how much.
import { changeLines, compare } from './differences.js';
import { button, element, update } from './page.js';
import { pathAt, shown, timeOfName } from './paths.js';
import { json } from './peer.js';
import { fromNow, moment, number, size } from './words.js';

const OPEN_MAX = 4; // further folders of one time are opened with a click
const COMPARED_AT_ONCE = 2; // Missing content delays a comparison, and the preview needs connections too.
const PHRASES = {
	added: 'was added',
	oldest: 'has no older state on this machine',
	changed: 'was changed',
	removed: 'was deleted',
	set_back: 'was set back to an earlier state',
	restored: 'was brought back',
};

/** Returns whether this machine knows of any folder, also a removed one. */
export async function hasHistory(signal) {
	return (await json('GET', 'web/files/rewind/times', { signal })).times.length > 0;
}

function hasBothStates({ change }) {
	return change === 'changed' || change === 'set_back';
}

/** Joins the removal of a name and the arrival of its content under another name to one change with a `newName`. */
export function withRenames(folders) {
	const removals = folders.filter(({ change }) => change === 'removed');
	const others = folders.filter(({ change }) => change !== 'removed');
	const isSame = (removal, other) => removal.cid === other.cid && !hasBothStates(other);

	return [
		...removals.map((removal) => ({ ...removal, newName: others.find((other) => isSame(removal, other))?.name })),
		...others.filter((other) => !removals.some((removal) => isSame(removal, other))),
	].sort((a, b) => a.name.localeCompare(b.name));
}

/** "was changed on laptop (from 2 GB to 5 MB)" */
export function phrase({ change, newName, machine, size_before: before, size: after }) {
	const sizes = [...new Set([before, after].filter((bytes) => bytes > 0).map(size))];
	const amount = sizes.length === 2 ? `from ${sizes[0]} to ${sizes[1]}` : !hasBothStates({ change }) && sizes[0];

	return newName ? `was renamed to ${shown(newName)}` : [PHRASES[change], machine && `on ${machine}`, amount && `(${amount})`].filter(Boolean).join(' ');
}

/** Returns a function that makes the element for the changed files of a folder. They are compared only while it is in view. */
function comparisonsInView(signal) {
	const waiting = new Map(); // the folders by their elements
	const inView = new Set();
	let running = 0;
	const observer = new IntersectionObserver((entries) => {
		for (const { target, isIntersecting } of entries) {
			if (isIntersecting && waiting.has(target))
				inView.add(target);
			else
				inView.delete(target);
		}
		startComparisons();
	});

	function startComparisons() {
		for (const node of signal.aborted ? [] : [...inView].slice(0, COMPARED_AT_ONCE - running)) {
			const { name, before, after } = waiting.get(node);

			waiting.delete(node);
			inView.delete(node);
			observer.unobserve(node);
			running++;
			compare(pathAt(before, name), pathAt(after, name), signal).then((changes) => {
				update(node, !changes.isFile && changeLines(changes));
				running--;
				startComparisons();
			});
		}
	}

	signal.addEventListener('abort', () => observer.disconnect());
	return (folder) => {
		const node = element('div', {}, changeLines());

		waiting.set(node, folder);
		observer.observe(node);
		return node;
	};
}

/** Returns the section with the list. @choose gets the last moment before the chosen change, and the words for that moment. */
export function changeList(choose, signal) {
	const changedFiles = comparisonsInView(signal);
	const list = element('ul', { class: 'times' });
	const remark = element('p', { class: 'muted', role: 'status' }, 'Reading the history …');
	const older = button('Show older changes', 'quiet', async () => {
		const [first] = await load();

		first?.querySelector('button')?.focus();
		first?.scrollIntoView({ block: 'center' });
	}, { hidden: true });
	let until;

	function folderLines(folder) {
		return element('div', {}, element('b', {}, shown(folder.name)), ` ${phrase(folder)}`, hasBothStates(folder) && changedFiles(folder));
	}

	/** @isFirst: no state is known before this step. */
	function row({ time, before, count, folders }, isFirst) {
		const at = timeOfName(time);
		const lines = withRenames(folders).map(folderLines);
		const unnamed = count - folders.length;

		return element('li', {},
			element('div', { class: 'when' }, element('span', {}, moment(at), ' ', element('span', { class: 'muted' }, fromNow(at))),
				isFirst ? element('span', { class: 'muted' }, 'The history begins here.')
					: button('Go back to before this', '', () => choose(timeOfName(before), `just before ${moment(at)}`),
						{ 'aria-label': `Go back to before this: ${lines[0].firstChild.textContent}, ${moment(at)}` })),
			lines.slice(0, OPEN_MAX),
			lines.length > OPEN_MAX && element('details', {}, element('summary', {}, `and ${number(lines.length - OPEN_MAX + unnamed)} more`),
				lines.slice(OPEN_MAX), unnamed > 0 && element('div', {}, `and ${number(unnamed)} more`)));
	}

	/** Appends the next older changes, and returns their rows. */
	async function load() {
		const { times, more } = await json('GET', `web/files/rewind/times?${new URLSearchParams(until && { until })}`, { signal });
		const rows = times.map((step, i) => row(step, !more && i === times.length - 1));

		list.append(...rows);
		until = times.at(-1)?.before;
		older.hidden = !more;
		update(remark, list.hasChildNodes() ? 'The latest change is at the top. Find the one with which the damage began.' : 'This machine knows of no change of a folder.');
		return rows;
	}

	load().catch((error) => update(remark, `The history cannot be read. ${error.message}`));
	return element('section', {}, element('h3', {}, 'What has changed'), remark, list, older);
}
