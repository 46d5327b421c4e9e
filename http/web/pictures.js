// Previews of pictures: a small one in each row, and a large one in a dialog. A picture is only ever decoded as an image, in
// which browsers run no scripts.
import { embeddedThumbnail, part } from './exif.js';
import { button, element, icon, openDialog, update } from './page.js';
import { contentAddress, download, isPicture, join, shown } from './paths.js';
import { ignore, request } from './peer.js';
import { number } from './words.js';

const JPEG = /\.jpe?g$/i;
const SHARE = 1 / 20; // of the bytes of a photo, which its small preview may load
const HEADER_BYTES = 600; // what each reply costs besides its content
const READ_BYTES = 1024; // the smallest read, which usually has the next directory of the Exif data too
const SIZE_MIN = 2 * (HEADER_BYTES + READ_BYTES) / SHARE; // a thumbnail needs at least two reads
const PIXELS = 96;
const AT_ONCE = 2; // browsers have six connections to the peer
const KEPT_MAX = 1000;

/** For each orientation of Exif, the matrix that turns a picture upright. */
const UPRIGHT = { 2: [-1, 0, 0, 1], 3: [-1, 0, 0, -1], 4: [1, 0, 0, -1], 5: [0, 1, 1, 0], 6: [0, 1, -1, 0], 7: [0, -1, -1, 0], 8: [0, -1, 1, 0] };

const kept = new Map(); // the promises of small previews by the address of their file, the oldest first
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

/** The function with which exif.js reads a file of @size bytes. It throws a RangeError before it would load more than its share. */
function rangeReader(address, size) {
	let left = size * SHARE;
	let start = 0;
	let piece = new DataView(new ArrayBuffer(0)); // the bytes from start on

	return async (at, n) => {
		if (at >= start && at + n <= start + piece.byteLength)
			return part(piece, at - start, n);
		const length = Math.min(Math.max(n, READ_BYTES), size - at);

		left -= length + HEADER_BYTES;
		if (left < 0 || length < n)
			throw new RangeError('The thumbnail is too large, or the file is too short.');
		const answer = await request('GET', address, { headers: { Range: `bytes=${at}-${at + length - 1}` } });

		if (answer.status !== 206) {
			await answer.body.cancel();
			throw new RangeError('A proxy has answered with the whole file.');
		}
		start = at;
		piece = new DataView(await answer.arrayBuffer());
		return part(piece, 0, n);
	};
}

/** The middle of the thumbnail of a photo, upright on a canvas. Null if the photo has none that can be used. */
async function smallPreview(address, size) {
	const found = await embeddedThumbnail(rangeReader(address, size)).catch((error) => {
		if (!(error instanceof RangeError))
			throw error;
	});
	const image = found && await createImageBitmap(new Blob([found.jpeg], { type: 'image/jpeg' })).catch(ignore);

	if (!image)
		return null;
	const canvas = element('canvas', { width: PIXELS, height: PIXELS, role: 'img', 'aria-label': 'Preview' });
	const context = Object.assign(canvas.getContext('2d'), { imageSmoothingQuality: 'high' });
	const scale = PIXELS / Math.min(image.width, image.height);

	context.setTransform(...UPRIGHT[found.orientation] ?? [1, 0, 0, 1], PIXELS / 2, PIXELS / 2);
	context.scale(scale, scale);
	context.drawImage(image, -image.width / 2, -image.height / 2);
	image.close();
	return canvas;
}

async function loadWaiting() {
	running++;
	for (const place of waiting) {
		const { address, size } = place.dataset;

		waiting.delete(place);
		observer.unobserve(place);
		if (!kept.has(address))
			kept.set(address, smallPreview(address, Number(size)).catch(() => void kept.delete(address))); // a failed request is tried again
		const canvas = await kept.get(address);

		if (kept.size > KEPT_MAX)
			kept.delete(kept.keys().next().value);
		if (canvas)
			place.replaceChildren(canvas);
	}
	running--;
}

/** The symbol of a file or folder. That of a photo becomes its thumbnail when it is in the window. */
export function thumbnail(path, entry) {
	const { name, type, size, readable, unavailable } = entry;

	if (type !== 'file' || !isPicture(name))
		return icon(type);
	if (!readable || unavailable || !JPEG.test(name) || !(size >= SIZE_MIN))
		return icon('picture');
	const place = element('span', { 'data-address': contentAddress(path, entry), 'data-size': size }, icon('picture'));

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
