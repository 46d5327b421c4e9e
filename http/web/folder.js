// What is in a pin: its folders and files.
import { button, contentLink, element, showRows, table, update } from './page.js';
import { json } from './peer.js';
import { size } from './words.js';

const FOLDER = 1; // Kubo's type of an entry

/** A table of the files in the folder @cid, in which folders can be opened. */
export async function folder(cid, signal) {
	const place = element('p', { class: 'row' });
	const list = table('Files', ['Name', 'Size']);

	async function open(path) {
		const parts = path.split('/').filter(Boolean);
		const { Objects: [{ Links: links }] } = await json('GET', `web/content/${cid}?${new URLSearchParams({ list: true, path })}`, { signal });

		update(place, parts.length === 0 ? '' : [button('All files', 'link', () => open('')),
			parts.map((name, i) => [' / ', i < parts.length - 1 ? button(name, 'link', () => open(parts.slice(0, i + 1).join('/'))) : name])]);
		showRows(list.tBodies[0], links, ({ Name: name }) => `${path}/${name}`, ({ Name: name, Size: bytes, Type: type }) => {
			const inside = [...parts, name].join('/');

			return [['name', type === FOLDER ? button(`${name}/`, 'link', () => open(inside)) : contentLink(cid, name, name, { path: inside })],
				['size', type === FOLDER ? '' : size(bytes)]];
		});
	}

	await open('');
	return [place, list];
}
