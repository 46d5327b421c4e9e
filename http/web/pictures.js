// Previews of pictures: a small one in each row, and a large one in a dialog. A picture is only ever the source of an
// <img>, in which browsers run no scripts.
import { button, element, icon, openDialog, update } from './page.js';
import { contentAddress, download, isPicture, join, shown } from './paths.js';
import { ignore } from './peer.js';
import { number } from './words.js';

const BYTES_MAX = 8e6; // a small preview needs the whole file
const PIXELS = 96;
const AT_ONCE = 2; // browsers have six connections to the peer
const KEPT_MAX = 1000;

const kept = new Map(); // small previews by the address of their file, the oldest first
const waiting = new Set(); // places for previews that are in the window
let running = 0;

const observer = new IntersectionObserver((changes) => {
	for (const { target, isIntersecting } of changes) {
		if (isIntersecting)
			waiting.add(target);
		else
			waiting.delete(target);
		if (!target.isConnected)
			observer.unobserve(target);
	}
	while (running < AT_ONCE && waiting.size > 0)
		loadWaiting();
});

/** The middle of a picture on a canvas, which needs far less memory than the picture. */
async function shrink(address) {
	const image = element('img', { src: address });
	const canvas = element('canvas', { width: PIXELS, height: PIXELS });

	await image.decode();
	const scale = PIXELS / Math.min(image.width, image.height);
	const context = Object.assign(canvas.getContext('2d'), { imageSmoothingQuality: 'high' });

	context.drawImage(image, (PIXELS - scale * image.width) / 2, (PIXELS - scale * image.height) / 2, scale * image.width, scale * image.height);
	return canvas;
}

async function loadWaiting() {
	running++;
	for (const place of waiting) {
		const { address } = place.dataset;

		waiting.delete(place);
		observer.unobserve(place);
		const canvas = kept.get(address) || await shrink(address).catch(ignore);

		if (!canvas)
			continue;
		kept.set(address, canvas);
		if (kept.size > KEPT_MAX)
			kept.delete(kept.keys().next().value);
		place.replaceChildren(Object.assign(canvas, { role: 'img', ariaLabel: 'Preview' }));
	}
	running--;
}

/** The symbol of a file or folder. That of a picture becomes a preview when it is in the window. */
export function thumbnail(path, entry) {
	const { name, type, size, readable, unavailable } = entry;

	if (type !== 'file' || !isPicture(name))
		return icon(type);
	if (!readable || unavailable || !(size <= BYTES_MAX))
		return icon('picture');
	const place = element('span', { 'data-address': contentAddress(path, entry) }, icon('picture'));

	observer.observe(place);
	return place;
}

/**
 * Opens the large preview for the folder @place (see files.js), and returns its dialog and the function that shows a name.
 * @turn: called with the name of the next or previous picture. @closed: called when the dialog is closed.
 */
export function openPreview(place, turn, closed) {
	const frame = element('div', { class: 'frame' });
	const position = element('span', { class: 'muted', role: 'status' });
	const save = element('a', { class: 'button' }, 'Download');
	const steps = [button('Previous', '', () => step(-1)), position, button('Next', '', () => step(1))];
	const box = openDialog('', [frame, element('div', { class: 'row' }, steps, save)], closed);
	let present;

	function pictures() {
		return place.names.filter((name) => isPicture(name) && (place.listing.entry(name)?.type ?? 'file') === 'file');
	}

	function step(by) {
		const all = pictures();

		if (all.length > 0)
			turn(all.at((all.indexOf(present) + by) % all.length));
	}

	function show(name) {
		const path = join(place.path, name);
		const all = pictures();
		const failed = ({ target }) => target.replaceWith(element('p', {}, 'This picture cannot be shown. It may be damaged, or its content has not arrived.'));

		update(position, all.includes(name) ? `${number(all.indexOf(name) + 1)} of ${number(all.length)}` : '');
		steps.forEach((node) => { node.hidden = all.length < 2; });
		if (name === present)
			return;
		present = name;
		update(box.querySelector('h2'), shown(name));
		frame.replaceChildren(element('img', { src: contentAddress(path, place.listing.entry(name)), alt: shown(name), draggable: 'false', error: failed }));
		Object.assign(save, download(path, { type: 'file' }));
	}

	box.classList.add('preview');
	box.addEventListener('keydown', ({ key, altKey }) => {
		if (!altKey && (key === 'ArrowLeft' || key === 'ArrowRight'))
			step(key === 'ArrowLeft' ? -1 : 1);
	});
	return { box, show };
}
