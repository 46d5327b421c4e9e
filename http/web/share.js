// The dialog "Share a link": a link to a public gateway if that can find the content, and otherwise the reason.
import { entriesOf } from './listing.js';
import { button, copy, element, openDialog } from './page.js';
import { download, lastName, parentOf, titleOf } from './paths.js';
import { json } from './peer.js';

const GATEWAY = 'https://dweb.link'; // unless the user has set another one
const TITLE = 'Share a link';

const reasons = {
	private: 'A link would not work, because this cluster is private. Only its own machines can fetch the content, and a public gateway cannot.',
	open: 'A link would not work, because this cluster does not announce its content to the public IPFS network, so a public gateway cannot find it.',
};

/** For a file or folder in files/. */
export async function shareFile(path) {
	const [entry] = await entriesOf(parentOf(path), [lastName(path)]);

	if (!entry)
		throw new Error(`${titleOf(path)} does not exist any more.`);
	await share({ cid: entry.cid, name: entry.type === 'file' ? titleOf(path) : '' }, download(path, entry),
		'The link shows this state of the content, without later changes. It works as long as a version with this content is kept.');
}

/** For a pin. @saving: the attributes of a link that downloads the content. @remark: the limits of the link. */
export async function share({ cid, name }, saving, remark) {
	const { mode } = await json('GET', 'web/sharing');

	if (reasons[mode]) {
		openDialog(TITLE, [element('p', {}, reasons[mode]), element('ul', {},
			element('li', {}, 'To give this content to someone, ', element('a', saving, 'download it'), ' and send it.'),
			element('li', {}, 'To use links, run ', element('code', {}, './run --public'), ' or ', element('code', {}, 'pinfs-kubo public'),
				' on every machine. Anyone can then read all files of the cluster.'))]);
	} else if (mode !== 'public') {
		openDialog(TITLE, element('p', {}, 'Kubo does not answer, so no gateway can fetch the content from this peer. Start Kubo, and try again.'));
	} else if (!cid) {
		openDialog(TITLE, element('p', {}, 'There is no link yet, because the last changes are not stored in the cluster. Try again when they are stored.'));
	} else {
		showLink(cid, name, remark);
	}
}

function showLink(cid, name, remark) {
	const gateway = element('input', { type: 'url', required: true, value: localStorage.getItem('gateway') || GATEWAY, input: show });
	const link = element('input', { readonly: true });

	function show() {
		link.value = `${gateway.value.replace(/\/+$/, '')}/ipfs/${cid}${name ? `?${new URLSearchParams({ filename: name })}` : ''}`;
	}

	show();
	openDialog(TITLE, element('form', { class: 'fields', submit: (event) => event.preventDefault() },
		element('label', { class: 'wide' }, 'Link', link),
		element('label', { class: 'wide' }, 'Gateway: the web site that shows the content', gateway),
		element('p', { class: 'muted wide' }, 'Everybody who has the link can open it, if this gateway can reach your peers. ', remark),
		button('Copy link', 'primary', async () => {
			localStorage.setItem('gateway', gateway.value);
			await copy(link.value, 'the link');
		})));
}
