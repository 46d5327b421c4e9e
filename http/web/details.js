// A dialog with all that is known of a pin: its options, and its state on every peer.
import { CHANGED } from './changes.js';
import { folder } from './folder.js';
import { button, closeDialogs, contentLink, element, fail, identifier, openDialog, say, showRows, state, table, time, update } from './page.js';
import { addFaults, ignore, json, keep } from './peer.js';
import { editPins, retryPins, unpinAll } from './selection.js';
import { canShare, followSharing, share, SHARE, SHARE_HINT } from './share.js';
import { date, fromNow, moment, number, shortId, size } from './words.js';

const COLUMNS = ['Machine', 'Status', 'Since', 'Checked'];
const VERSIONS_MAX = 100;

/** Opens the dialog, and returns it. @closed: called when it is closed. */
export function details(cid, signal, closed) {
	const facts = element('dl', { class: 'facts' });
	const holders = table('Status on each machine', COLUMNS);
	const here = new AbortController();
	let pin = { cid, name: '' };

	const open = element('span', {});
	const content = element('div', {});
	const versions = element('div', {});
	const sharing = button(SHARE, '', () => share(pin), { title: SHARE_HINT, hidden: true });
	const tools = element('div', { class: 'row', hidden: true }, open, sharing,
		button('Retry', 'edits', () => retryPins([cid])),
		button('Edit', 'edits', () => editPins([pin], () => load())),
		button('Unpin', 'danger edits', async () => {
			await unpinAll([pin]);
			box.close();
		}));
	const box = openDialog('Pin', [facts, tools, content, versions, holders], () => {
		here.abort();
		closed();
	});

	async function load() {
		const options = { signal: here.signal };
		const [stored, { peer_map: peers }, counted] = await Promise.all([
			json('GET', `allocations/${cid}`, options), json('GET', `pins/${cid}`, options), json('GET', `web/pins/${cid}/copies`, options)]);

		const { replaced, ...metadata } = stored.metadata || {};

		await addFaults(Object.values(peers), here.signal);
		pin = stored;
		tools.hidden = false;
		update(box.querySelector('h2'), pin.name || 'Pin without a name');
		update(facts, Object.entries({
			CID: identifier(cid, 'CID'),
			Changed: date(pin.timestamp),
			[replaced ? 'Kept until' : 'Expires']: date(pin.expire_at),
			Copies: copies(pin, counted),
			Mode: pin.mode === 'direct' ? 'only this block, without what it links to' : '',
			'Earlier version': replaced && `It was replaced or deleted ${fromNow(replaced)}.`,
			...metadata,
		}).filter(([, value]) => value).map(([name, value]) => [element('dt', {}, name), element('dd', {}, value)]));
		showRows(holders.tBodies[0], Object.entries(peers).sort(([, a], [, b]) => a.peername.localeCompare(b.peername)),
			([id]) => id, ([id, peer]) => [
				['name', peer.peername || shortId(id)], ['status', state(peer)], ['time', time(peer.timestamp)],
				['time checked', time(peer.checked) || (peer.status === 'pinned' ? 'not known' : '')]]);
	}

	async function showContent() {
		const link = contentLink(cid, pin.name, 'Open', { class: 'button' });

		open.replaceChildren(link);
		const info = await json('GET', `web/content/${cid}/info`, { signal: here.signal });

		link.textContent = `${info.folder ? 'Download folder' : 'Open'} (${size(info.size)})`;
		if (info.folder)
			content.replaceChildren(...await folder(cid, here.signal));
	}

	/** Of a folder in files/, whose earlier versions stay as pins for some days. */
	async function showVersions() {
		const { pins } = await json('GET', `web/pins?${new URLSearchParams({ search: pin.name, limit: VERSIONS_MAX })}`, { signal: here.signal });
		const all = pins.filter(({ name }) => name === pin.name);

		update(versions, !all.some(({ replaced }) => replaced) ? '' : [element('h3', {}, 'Versions'), element('ul', {}, all.map((one) => element('li', {},
			one.cid === cid ? element('strong', {}, versionText(one)) : element('a', { href: `#pins?cid=${one.cid}` }, versionText(one)))))]);
	}

	/** The dialog shows what is pinned now: it ends with the pin. */
	async function follow() {
		await load().catch((error) => {
			if (error.status !== 404)
				throw error;
			closeDialogs(); // also "Edit"
			dispatchEvent(new Event(CHANGED));
			say(`${pin.name || 'This content'} is not pinned any more.`);
		});
	}

	signal.addEventListener('abort', () => here.abort());
	load().then(() => {
		showContent().catch(ignore);
		if (pin.name)
			showVersions().catch(ignore);
	}, fail);
	keep(follow, here.signal);
	followSharing(here.signal, () => { sharing.hidden = !canShare(pin); });
	addEventListener(CHANGED, () => follow().catch(ignore), { signal: here.signal });
	return box;
}

function versionText({ replaced }) {
	return replaced ? `earlier version, replaced on ${moment(replaced)}` : 'present version';
}

/** The status "pinned" is not enough for a copy to count, so the peer has @counted them. */
function copies({ replication_factor_min: min, replication_factor_max: max }, counted) {
	return `${number(counted.copies)}, wanted: ${max <= 0 ? 'on every machine' : min === max ? max : `${min} to ${max}`}`;
}
