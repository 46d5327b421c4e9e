// Finds the thumbnail that a camera embeds in the Exif data of a JPEG file, and reads little else. Anybody can have written the
// file, so each offset is checked. Source: CIPA DC-008 (Exif 2.3), section 4.5.

const SEGMENTS_MAX = 32;
const SIDE_MAX = 1024; // a few bytes can claim to be a picture that needs gigabytes of memory
const [START, APP1, SCAN] = [0xffd8, 0xffe1, 0xffda];
const FRAMES = [0xffc0, 0xffc1, 0xffc2];
const EXIF = 0x45786966;
const [LITTLE_ENDIAN, BIG_ENDIAN] = [0x4949, 0x4d4d];
const [ORIENTATION, THUMBNAIL_AT, THUMBNAIL_BYTES] = [0x112, 0x201, 0x202];
const SHORT = 3;
const TAG_BYTES = 12;

/** The `start` and `end` of the content of the first segment for which @isWanted(marker, start) holds, or null. */
async function findSegment(read, isWanted) {
	if ((await read(0, 2)).getUint16(0) !== START)
		return null;
	for (let i = 0, at = 2; i < SEGMENTS_MAX; i++) {
		const head = await read(at, 4);
		const marker = head.getUint16(0);
		const end = at + 2 + head.getUint16(2);

		if (marker < 0xffc0 || marker === SCAN)
			break;
		if (await isWanted(marker, at + 4))
			return { start: at + 4, end };
		at = end;
	}
	return null;
}

/** The numbers in the directory at the offset @at by their `tags`, and the offset of the `next` directory. */
async function readDirectory(read, at, isLittle) {
	const bytes = (await read(at, 2)).getUint16(0, isLittle) * TAG_BYTES;
	const view = await read(at + 2, bytes + 4);
	const tags = new Map();

	for (let i = 0; i < bytes; i += TAG_BYTES)
		tags.set(view.getUint16(i, isLittle), view.getUint16(i + 2, isLittle) === SHORT ? view.getUint16(i + 8, isLittle) : view.getUint32(i + 8, isLittle));
	return { tags, next: view.getUint32(bytes, isLittle) };
}

/** The @n bytes at the offset @at of @view. Throws a RangeError if it lacks some. */
export function part(view, at, n) {
	if (at < 0 || at + n > view.byteLength)
		throw new RangeError('The data is too short.');
	return new DataView(view.buffer, view.byteOffset + at, n);
}

async function isSmallPicture(jpeg) {
	const frame = await findSegment((at, n) => part(jpeg, at, n), (marker) => FRAMES.includes(marker));

	return frame && Math.max(jpeg.getUint16(frame.start + 1), jpeg.getUint16(frame.start + 3)) <= SIDE_MAX;
}

/**
 * Returns the thumbnail as `jpeg` with the `orientation` of the photo, or null if there is none. @read(at, n) gives a DataView of
 * those bytes of the file. Damaged data can also cause a RangeError.
 */
export async function embeddedThumbnail(read) {
	const exif = await findSegment(read, async (marker, start) => marker === APP1 && (await read(start, 4)).getUint32(0) === EXIF);

	if (!exif)
		return null;
	const base = exif.start + 6;
	const readExif = (at, n) => {
		if (base + at + n > exif.end)
			throw new RangeError('An offset leads out of the Exif data.');
		return read(base + at, n);
	};
	const head = await readExif(0, 8);
	const isLittle = head.getUint16(0) === LITTLE_ENDIAN;

	if (!isLittle && head.getUint16(0) !== BIG_ENDIAN)
		return null;
	const photo = await readDirectory(readExif, head.getUint32(4, isLittle), isLittle);
	const { tags } = photo.next ? await readDirectory(readExif, photo.next, isLittle) : {};

	if (!tags?.get(THUMBNAIL_AT) || !tags.get(THUMBNAIL_BYTES))
		return null;
	const jpeg = await readExif(tags.get(THUMBNAIL_AT), tags.get(THUMBNAIL_BYTES));

	return await isSmallPicture(jpeg) ? { jpeg, orientation: photo.tags.get(ORIENTATION) } : null;
}
