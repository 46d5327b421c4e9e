// Changes of pins. Each can be undone.
import { checkBackup } from './backup.js';
import { button, say } from './page.js';
import { json } from './peer.js';
import { count } from './words.js';

let permission = {}; // for the next attempt: a change that was refused, and the removals to which the user has agreed

/** Sent to the window after the pinset was changed. */
export const CHANGED = 'pins-changed';

/**
 * Applies a text in any form that the peer reads: CIDs, links, lists, "-CID" to unpin. @options: pin options by
 * their names in the REST API; with `add`, pins that exist only gain. Shows what has changed, with a button that undoes it.
 */
export function change(text, options, sentence = summary) {
	return send('web/batch', options, sentence, options?.edit ? 'removed' : 'changed', 'Undo', text);
}

/**
 * Undoes the change @id, which is one of the latest changes or that of the last answer. @isRedo says that the change was
 * an undo itself. The message names @author, if it is given.
 */
export function undo(id, { isRedo, author }) {
	const done = isRedo ? 'Done again.' : `Undone.${author ? ` The change was made by ${author}.` : ''}`;

	return send('web/undo', { change: id }, ({ pinned, unpinned }) => pinned + unpinned === 0 ? 'Nothing was undone.' : done,
		'changed', isRedo ? 'Undo' : 'Redo');
}

/** @others: what others may have done to pins that were therefore skipped. @back: the name of the button that undoes this. */
async function send(path, options, sentence, others, back, body) {
	const what = body ?? options.change;
	const query = new URLSearchParams({ ...options, ...permission.what === what && { allow: permission.removals } });

	permission = {};
	const result = await json('POST', `${path}?${query}`, { body }).catch((error) => {
		throw error.allow ? Object.assign(error, { retry: askPermission(what, error.allow) }) : error;
	});
	const { change: id, backup, skipped, retained } = result;

	dispatchEvent(new Event(CHANGED));
	say(sentence(result) + (retained > 0 ? ' What was deleted stays in the history in "Files".' : '')
		+ (skipped > 0 ? ` Not touched, because others have ${others} them since then: ${count(skipped, 'pin')}.` : ''),
		...id ? [button(back, '', () => undo(id, { isRedo: back === 'Redo' }))]
			: backup ? [button('Undo', '', () => checkBackup('the pins from before this change', { backup }))] : []);
}

function askPermission(what, removals) {
	return {
		text: `Remove ${count(removals, 'pin')}`,
		run: (again) => {
			permission = { what, removals };
			return again();
		},
	};
}

function summary({ pinned, unpinned, unchanged, kept }) {
	const parts = [
		pinned > 0 && `${count(pinned, 'pin')} added or changed`,
		unpinned > 0 && `${count(unpinned, 'pin')} removed`,
		unchanged > 0 && `${count(unchanged, 'pin')} there already`,
	].filter(Boolean);

	return `${parts.join(', ') || 'Nothing to change'}.${kept > 0 ? ` The name, expiry or copies of ${count(kept, 'pin')} stay as they were.` : ''}`;
}

/** The line that changes only these options of a pin. */
export function line(cid, options) {
	return `${JSON.stringify({ cid, ...options })}\n`;
}
