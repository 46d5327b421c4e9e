// Names and paths in files/, and their addresses. They are kept as the peer writes them: "%" is "%25", and a byte that is
// not UTF-8 is "%XX". Paths have no slash at their start, and "" is files/ itself.

const VERSION = /^([^/]+)~versions\/([^/]+)(.*)$/s;
const PICTURE = /\.(?:png|jpe?g|gif|webp|avif|bmp|svg|ico)$/i;

/** The form of a name or path that was typed or dropped. */
export function escaped(text) {
	return text.replaceAll('%', '%25');
}

/** A name or path as people read it. Line breaks become visible, and no character can reverse the text around the name. */
export function shown(path) {
	return path.replace(/%[0-9A-F]{2}|[\p{Cc}\p{Bidi_Control}]/giu,
		(text) => text === '%25' ? '%' : text === '\n' ? '↵' : '\ufffd');
}

export function join(...parts) {
	return parts.filter(Boolean).join('/');
}

export function parentOf(path) {
	return path.slice(0, Math.max(path.lastIndexOf('/'), 0));
}

export function lastName(path) {
	return path.slice(path.lastIndexOf('/') + 1);
}

/** "a (2).txt" for "a.txt", or the next such name that is not @taken. It is taken afterwards. */
export function freeName(name, isFolder, taken) {
	const dot = !isFolder && name.lastIndexOf('.') > 0 ? name.lastIndexOf('.') : name.length;

	for (let n = 2; ; n++) {
		const fresh = `${name.slice(0, dot)} (${n})${name.slice(dot)}`;

		if (!taken.has(fresh)) {
			taken.add(fresh);
			return fresh;
		}
	}
}

/** The time in the name of a version, in the form that Date reads. */
export function timeOfName(name) {
	return name.replace(/T(\d\d)-(\d\d)-([\d.]+)Z.*/s, 'T$1:$2:$3Z');
}

/**
 * For a path in an earlier version: `root`, the path of the whole version; `present`, the path that the same entry has in the
 * present version; and `replaced`, the time in the name of the version. Null for other paths.
 */
export function versionOf(path) {
	const [, name, stamp, rest] = VERSION.exec(path) || [];

	return name ? { root: `${name}~versions/${stamp}`, present: name + rest, replaced: timeOfName(stamp) } : null;
}

/** The path of a name directly in files/, as it was at @time. */
export function pathAt(time, name) {
	return `~versions/${time}/${name}`;
}

/** What people call the file or folder at a path, also in an earlier version. */
export function titleOf(path) {
	return shown(lastName(versionOf(path)?.present ?? path)) || 'Files';
}

/** Whether browsers can probably show a file with this name as a picture. */
export function isPicture(name) {
	return PICTURE.test(name);
}

/** The address of a folder in the view "Files". @more: the other parameters of that view. */
export function folderAddress(path, more = {}) {
	const query = String(new URLSearchParams(Object.entries({ path, ...more }).filter(([, value]) => value)));

	return `#files${query && `?${query.replaceAll('%2F', '/').replaceAll('%7E', '~')}`}`;
}

/** The address of one of the peer's routes for files. */
export function route(name, path, more = {}) {
	return `web/files/${name}?${new URLSearchParams({ path, ...more })}`;
}

/** The address of the bytes of a file, or of the archive of a folder. With its @entry, a changed file gets another address. */
export function contentAddress(path, entry) {
	return route('content', path, entry ? { _: `${entry.time} ${entry.size}` } : {});
}

/** The attributes of a link that saves a file, or a folder as an archive. */
export function download(path, { type }) {
	return { href: contentAddress(path), download: titleOf(path) + (type === 'folder' ? '.tar' : '') };
}
