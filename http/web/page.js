// Elements, messages and dialogs.
// Text from users and from other peers only ever becomes text nodes and attribute values. Marks that change
// its direction are made visible here, so that no view can forget that.
import { statusText } from './advice.js';
import { request } from './peer.js';
import { count, date, fromNow, shortId, stateKind, stateText, visible } from './words.js';

const MESSAGE_MS = 8000;
const UNDO_MS = 60000;
const READ_ATTRIBUTES = ['title', 'aria-label', 'alt', 'download']; // people read their values

/** An element with attributes (functions are event listeners) and children (texts or elements). */
export function element(name, attributes = {}, ...children) {
	return fill(document.createElement(name), attributes, children);
}

export function svg(name, attributes = {}, ...children) {
	return fill(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);
}

function fill(node, attributes, children) {
	for (const [name, value] of Object.entries(attributes)) {
		if (typeof value === 'function')
			node.addEventListener(name, value);
		else if (value === true)
			node.setAttribute(name, '');
		else if (value !== false && value !== undefined && value !== null)
			node.setAttribute(name, READ_ATTRIBUTES.includes(name) ? visible(String(value)) : value);
	}
	node.append(...children.flat(2).filter((child) => child !== undefined && child !== null && child !== false && child !== '')
		.map((child) => typeof child === 'string' ? visible(child) : child));
	return node;
}

/** Replaces the content of an element if it looks different: the rest keeps the focus, and screen readers read changes. */
export function update(node, ...children) {
	const fresh = element('div', {}, ...children);

	if (fresh.innerHTML === node.dataset.shown)
		return;
	node.dataset.shown = fresh.innerHTML;
	node.replaceChildren(...fresh.childNodes);
}

/* ---- messages ---- */

let clearing;

/** The place for messages is in the dialog while one is open, because nothing else can be read then. */
function messagePlace() {
	return [...document.querySelectorAll('dialog[open] > .message')].at(-1) || document.getElementById('message');
}

function clearMessages() {
	clearTimeout(clearing);
	for (const node of document.querySelectorAll('.message')) {
		node.classList.remove('failure');
		node.replaceChildren();
	}
}

/** Shows a message; screen readers read it out. @more: links and buttons, with which it stays longer. */
export function say(text, ...more) {
	clearMessages();
	fill(messagePlace(), {}, [text, ...more]);
	clearing = setTimeout(clearMessages, more.length > 0 ? UNDO_MS : MESSAGE_MS);
}

/** Shows a message that stays until the next one, or until another page is opened. */
export function sayLasting(text, ...more) {
	say(text, ...more);
	clearTimeout(clearing);
}

/**
 * Shows why something failed, and what to do. This stays until the next message, or until another page is opened.
 * @again: repeats what failed, after the user has chosen the remedy. @more: further buttons.
 */
export function fail(error, again, ...more) {
	if (error.name === 'AbortError')
		return;
	sayLasting(error.message, ...remedies(error, again), ...more);
	messagePlace().classList.add('failure');
}

/** The buttons for what helps after a refusal: its remedy, or another attempt, { text, run }. */
function remedies({ remedy, amount, retry }, again) {
	async function allow() {
		await request('POST', `state/allow/${amount}`);
		await (again ? again() : say('The removal is allowed. Repeat it now.'));
	}

	return [
		remedy === 'allow_removals' && button('Allow the removal …', '', () => ask('Allow the removal?',
			`This lets any program remove up to ${count(amount, 'pin')} from all machines.`, 'Allow the removal', allow)),
		retry && button(retry.text, '', () => retry.run(again)),
	].filter(Boolean);
}

/* ---- buttons and dialogs ---- */

let dialogs = 0; // how many have been opened

/** Whether this client can change nothing. Elements of the class "edits" are hidden then. */
export function isReadOnly() {
	return document.body.classList.contains('read-only');
}

/**
 * Runs an action of a button, and shows a failure. A second click meanwhile has no effect. The button is not
 * disabled, because that would take away the focus.
 */
export async function act(node, action) {
	if (node.dataset.busy)
		return;
	node.dataset.busy = 'yes';
	try {
		await action();
	} catch (error) {
		fail(error, () => act(node, action));
	} finally {
		delete node.dataset.busy;
		if (!node.isConnected && document.activeElement === document.body)
			document.getElementById('main').focus({ preventScroll: true }); // the button has done its work, and is gone
	}
}

export function button(text, kind, action, attributes = {}) {
	return element('button', { type: 'button', class: kind, ...attributes, click: (event) => act(event.currentTarget, action) }, text);
}

/** A button to choose files, which are passed to @chosen. */
export function filePicker(text, attributes, chosen) {
	const input = element('input', { type: 'file', class: 'unseen', ...attributes, change: () => act(input, async () => {
		const files = [...input.files];

		input.value = ''; // the same file can be chosen again
		await chosen(files);
	}) });

	return element('label', { class: 'button' }, text, input);
}

/** Opens a dialog with a title, which disappears when it is closed. @closed is called then. */
export function openDialog(title, content, closed = () => {}) {
	const inside = element('p', { class: 'message', role: 'status' });
	const id = `dialog-${dialogs++}`;
	const box = element('dialog', {
		'aria-labelledby': id,
		close: () => {
			if (inside.hasChildNodes()) {
				const outside = messagePlace();

				outside.replaceChildren(...inside.childNodes);
				outside.className = inside.className;
			}
			box.remove();
			closed();
		},
	}, element('div', { class: 'bar' }, element('h2', { id }, title),
		button('Close', 'quiet', () => box.close())),
	content, inside);

	document.getElementById('main').append(box);
	box.showModal();
	box.querySelector('input:not([readonly]), select, textarea')?.focus();
	return box;
}

export function closeDialogs() {
	for (const dialog of [...document.querySelectorAll('dialog')].reverse())
		dialog.close();
}

/** Asks before a change that cannot be undone by a button. @details: further elements. */
export function ask(title, text, answer, action, details = []) {
	const box = openDialog(title, [element('p', {}, text), ...details, element('div', { class: 'row' }, button(answer, 'danger', async () => {
		await action();
		box.close();
	}))]);
}

/* ---- pieces that several pages show ---- */

const icons = {
	copy: 'M9 9V4h11v11h-5M4 9h11v11H4z',
	open: 'M13 4h7v7M20 4l-9 9M17 14v6H4V7h6',
	more: 'M5 12h.01M12 12h.01M19 12h.01',
	folder: 'M2.5 5h7l2 2.5h10V19h-19z',
	file: 'M5.5 2.5h8l5 5v14h-13zM13.5 2.5v5h5',
	picture: 'M3 4.5h18v15H3zM3 17l5.5-6 4.5 5 3-3 5 5M16 8.5h1v1h-1z',
	link: 'M5.5 2.5h8l5 5v14h-13zM9 17l6-6M10.5 11H15v4.5',
};

export function icon(name) {
	return svg('svg', { class: name === 'folder' ? 'icon folder' : 'icon', viewBox: '0 0 24 24', 'aria-hidden': 'true' }, svg('path', { d: icons[name] }));
}

/** The status of a pin, and the reason if it failed. @isBrief leaves out the advice. */
export function state({ status, error, fault }, isBrief) {
	return element('span', { class: `state ${stateKind(status)}` }, stateText(status),
		error ? element('span', { class: 'reason' }, statusText(error, fault, isBrief)) : null);
}

/** A link to the content of a pin, or to a file at @path in it, which opens beside this page. */
export function contentLink(cid, name, text, { path = '', ...attributes } = {}) {
	return element('a', { href: `web/content/${cid}?${new URLSearchParams({ name, path })}`, target: '_blank', rel: 'noopener', ...attributes }, text);
}

setInterval(() => {
	for (const node of document.querySelectorAll('time[datetime]')) {
		const words = fromNow(node.dateTime);

		if (node.textContent !== words)
			node.textContent = words;
	}
}, 30000);

/** A time as people say it; the exact time is its title. */
export function time(text) {
	const words = fromNow(text);

	return words ? element('time', { datetime: text, title: date(text) }, words) : '';
}

/** A short CID or peer ID with a button that copies the whole one. */
export function identifier(id, what) {
	return element('span', { class: 'id' }, element('code', { title: id }, shortId(id)),
		button(icon('copy'), 'quiet', () => copy(id, what), { 'aria-label': `Copy ${what}`, title: `Copy ${what}` }));
}

export async function copy(text, what) {
	if (navigator.clipboard) {
		await navigator.clipboard.writeText(text);
	} else { // browsers have it only with HTTPS and on the peer's own machine
		const field = element('textarea', { class: 'unseen' }, text);
		const focus = document.activeElement;

		focus.after(field);
		field.select();
		document.execCommand('copy');
		field.remove();
		focus.focus();
	}
	say(`Copied ${what}.`);
}

/** A table without rows; @columns: their names. On narrow screens, each row is a block. */
export function table(caption, columns) {
	return element('table', { 'aria-label': caption },
		element('thead', {}, element('tr', {}, columns.map((name) => element('th', { scope: 'col' }, name)))),
		element('tbody'));
}

const shownItems = new WeakMap(); // of each row, as JSON

/**
 * Shows a row for each item in the order of the list. Rows that stay keep the focus and their checkbox.
 * @key: identifies an item. @cells: its cells, of which the first one with the name of the item is a th.
 */
export function showRows(body, items, key, cells) {
	const old = new Map([...body.rows].map((row) => [row.dataset.key, row]));
	const focus = document.activeElement;
	const rows = items.map((item) => {
		const row = old.get(key(item)) || element('tr', { 'data-key': key(item) });
		const text = JSON.stringify(item);

		if (shownItems.get(row) === text)
			return row;
		shownItems.set(row, text);
		cells(item).forEach(([name, ...content], i) => {
			const cell = row.cells[i] || row.appendChild(element(name === 'name' ? 'th' : 'td',
				{ class: name, scope: name === 'name' ? 'row' : null }));

			update(cell, ...content);
		});
		return row;
	});

	body.classList.add('loaded');
	if (rows.length !== body.rows.length || rows.some((row, i) => row !== body.rows[i]))
		body.replaceChildren(...rows);
	if (focus !== document.activeElement && focus.isConnected)
		focus.focus({ preventScroll: true }); // moving a row takes it away
}
