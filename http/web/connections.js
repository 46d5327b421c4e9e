// The connections between the machines, in words and as a picture. @peers is the reply of web/peers.
import { svg } from './page.js';
import { count, nameOf as name } from './words.js';

const LABELS_MAX = 40; // more would cover each other

/** The connections of a machine in words: "beta, gamma", "all others", "all others except beta". */
export function connectionsOf(peer, peers) {
	const up = peers.filter((other) => other !== peer && other.up);
	const missing = up.filter((other) => !peer.connected.includes(other.id) && !other.connected.includes(peer.id));

	if (missing.length === up.length)
		return 'none';
	if (missing.length === 0)
		return 'all others';
	if (missing.length < up.length / 2)
		return `all others except ${missing.map(name).join(', ')}`;
	return up.filter((other) => !missing.includes(other)).map(name).join(', ');
}

function shortened(text) {
	return text.length > 15 ? `${text.slice(0, 14)}…` : text;
}

/** The machines on a circle, and a line for each connection. */
export function connectionPicture(peers) {
	const middle = 200;
	const radius = peers.length > 1 ? 125 : 0;
	const places = new Map(peers.map((peer, i) => {
		const angle = 2 * Math.PI * i / peers.length - Math.PI / 2;

		return [peer.id, [middle + radius * Math.cos(angle), middle + radius * Math.sin(angle)]];
	}));
	const links = peers.flatMap(({ id, connected }) => connected.filter((to) => id < to && places.has(to)).map((to) => {
		const [[x1, y1], [x2, y2]] = [places.get(id), places.get(to)];

		return svg('line', { x1, y1, x2, y2 });
	}));

	return svg('svg', {
		class: 'graph', viewBox: '-60 50 520 300', role: 'img',
		'aria-label': `${count(peers.length, 'machine')}, ${count(links.length, 'connection')}. The details of each machine name them.`,
	}, links, peers.map((peer) => {
		const [x, y] = places.get(peer.id);
		const right = x > middle + 1;

		return svg('g', {},
			svg('circle', { cx: x, cy: y, r: 8, class: peer.up ? '' : 'down' }, svg('title', {}, name(peer))),
			peers.length > LABELS_MAX ? null : svg('text', {
				x: x + (right ? 14 : -14), y: y + 5, 'text-anchor': right ? 'start' : 'end',
			}, shortened(name(peer))));
	}));
}
