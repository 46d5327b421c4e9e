// Numbers, times and statuses in words.

const MINUTE = 60;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const NAMED_MAX = 3;

/** The page offers no button that frees fewer bytes. */
export const FREED_MIN = 1e6;

/** Replaces the invisible marks that change the direction of text, with which "exe.txt" could be shown for "txt.exe". */
export function visible(text) {
	return text.replace(/\p{Bidi_Control}/gu, '\ufffd');
}

export function number(n) {
	return Number(n).toLocaleString();
}

/** "1 pin", "2 pins" */
export function count(n, noun) {
	return `${number(n)} ${noun}${Number(n) === 1 ? '' : 's'}`;
}

/** "a.txt, b.txt, c.txt and 5 more"; @total: there are more than @names */
export function listed(names, total = names.length) {
	const named = names.slice(0, NAMED_MAX);

	return named.join(', ') + (total > named.length ? ` and ${number(total - named.length)} more` : '');
}

/** "2 of 3"; "" if that is unknown. @of: a pin of web/pins. */
export function copies({ copies: [present, wanted] }) {
	return wanted > 0 ? `${number(present)} of ${number(wanted)}` : '';
}

export function size(bytes) {
	const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
	let unit = 0;

	while (bytes >= 999.5 && unit < units.length - 1) {
		bytes /= 1000;
		unit++;
	}
	return `${bytes.toLocaleString(undefined, { maximumFractionDigits: unit && bytes < 100 ? 1 : 0 })} ${units[unit]}`;
}

/** The seconds of a time; NaN if there is none, such as Go's year 1. */
function seconds(text) {
	const s = new Date(text).getTime() / 1000;

	return s > 0 ? s : NaN;
}

/** "5 minutes ago", "in 3 days"; "" if there is no time. */
export function fromNow(text) {
	const s = seconds(text) - Date.now() / 1000;
	const words = new Intl.RelativeTimeFormat('en', { numeric: 'auto' });
	const [length, unit] = [[365 * DAY, 'year'], [30 * DAY, 'month'], [DAY, 'day'], [HOUR, 'hour'], [MINUTE, 'minute']]
		.find(([n]) => Math.abs(s) >= n) || [1, ''];

	if (Number.isNaN(s))
		return '';
	return unit ? words.format(Math.round(s / length), unit) : 'just now';
}

/** The date and the time of day; "" if there is no time. */
export function date(text) {
	return Number.isNaN(seconds(text)) ? '' : new Date(text).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' });
}

/** The same with seconds, which tell versions apart. */
export function moment(text) {
	return Number.isNaN(seconds(text)) ? '' : new Date(text).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'medium' });
}

/** The time of day; before today, also the date. */
export function clock(text) {
	const at = new Date(text);
	const today = at.toDateString() === new Date().toDateString();

	return at.toLocaleString(undefined, { timeStyle: 'short', ...!today && { dateStyle: 'medium' } });
}

export function shortId(id) {
	return id.length > 16 ? `${id.slice(0, 7)}…${id.slice(-6)}` : id;
}

/** The name of a peer of web/peers. */
export function nameOf({ name, id }) {
	return name || shortId(id);
}

const states = {
	pinned: ['good', 'pinned'],
	sharded: ['good', 'pinned in parts'],
	remote: ['', 'no copy'],
	pinning: ['wait', 'pinning'],
	pin_queued: ['wait', 'waiting'],
	unpinning: ['wait', 'unpinning'],
	unpin_queued: ['wait', 'waiting to be unpinned'],
	unpinned: ['', 'not pinned here'],
	pin_error: ['bad', 'failed'],
	unpin_error: ['bad', 'unpinning failed'],
	cluster_error: ['bad', 'not available'],
	unexpectedly_unpinned: ['bad', 'missing in Kubo'],
};

export function stateText(status) {
	return (states[status] || ['', status])[1];
}

/** "good", "wait", "bad" or "" */
export function stateKind(status) {
	return (states[status] || [''])[0];
}
