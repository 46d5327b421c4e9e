// The dialog "Share a link": a link to a public gateway. It is offered only while such a gateway can find the content.
import { entriesOf } from './listing.js';
import { button, copy, element, openDialog } from './page.js';
import { lastName, parentOf, titleOf } from './paths.js';
import { json, keep } from './peer.js';

const GATEWAY = 'https://dweb.link'; // unless the user has set another one
const CHECK_MS = 10000;

export const SHARE = 'Share a link';
export const SHARE_HINT = 'Get a link to a public gateway, with which anybody can open this';

let isPublic = false;

/** Finds out until @signal ends whether links work, and calls @changed when canShare() may have another answer. */
export function followSharing(signal, changed) {
	keep(async () => {
		isPublic = (await json('GET', 'web/sharing', { signal })).mode === 'public';
		changed();
	}, signal, CHECK_MS);
}

/** Whether a link to a pin, or to a file or folder with these attributes, would work. Unstored changes have no CID. */
export function canShare(entry) {
	return isPublic && Boolean(entry?.cid) && entry.type !== 'link';
}

/** For a file or folder in files/. */
export async function shareFile(path) {
	const [entry] = await entriesOf(parentOf(path), [lastName(path)]);

	if (!entry?.cid)
		throw new Error(`There is no link to ${titleOf(path)}, because it has just been ${entry ? 'changed. Try again when it is stored' : 'moved or deleted'}.`);
	share({ cid: entry.cid, name: entry.type === 'file' ? titleOf(path) : '' },
		'The link shows this state of the content, without later changes. It works as long as a version with this content is kept.');
}

/** For a pin. @remark: the limits of the link. */
export function share({ cid, name }, remark) {
	const gateway = element('input', { type: 'url', required: true, value: localStorage.getItem('gateway') || GATEWAY, input: show });
	const link = element('input', { readonly: true });

	function show() {
		link.value = `${gateway.value.replace(/\/+$/, '')}/ipfs/${cid}${name ? `?${new URLSearchParams({ filename: name })}` : ''}`;
	}

	show();
	openDialog(SHARE, element('form', { class: 'fields', submit: (event) => event.preventDefault() },
		element('label', { class: 'wide' }, 'Link', link),
		element('label', { class: 'wide' }, 'Gateway: the web site that shows the content', gateway),
		element('p', { class: 'muted wide' }, 'Everybody who has the link can open it, if this gateway can reach your machines. ', remark),
		button('Copy link', 'primary', async () => {
			localStorage.setItem('gateway', gateway.value);
			await copy(link.value, 'the link');
		})));
}
