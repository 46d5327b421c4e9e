// Files and folders that are dragged onto the page.

let receiver; // of the present view

/** The files and the empty folders in these entries, as pairs of a path and a file, which is null for a folder. */
async function walk(entries) {
	const found = [];

	async function visit(entry) {
		const path = entry.fullPath.slice(1);

		if (entry.isFile) {
			found.push([path, await new Promise((done, failed) => entry.file(done, failed))]);
			return;
		}
		const reader = entry.createReader();
		const before = found.length;

		for (;;) { // returns at most 100 at once
			const some = await new Promise((done, failed) => reader.readEntries(done, failed));

			if (some.length === 0)
				break;
			for (const each of some)
				await visit(each);
		}
		if (found.length === before)
			found.push([path, null]);
	}
	for (const entry of entries)
		await visit(entry);
	return found;
}

/**
 * Until @signal ends, drops go to a view. `over` gets the element below the pointer, or null when the pointer has left.
 * `drop` gets that element, and a promise of pairs of a path and a file, which is null for an empty folder.
 */
export function receiveDrops(view, signal) {
	receiver = view;
	signal.addEventListener('abort', () => { receiver = null; });
}

/** Files can be dropped anywhere. @otherwise: gets that promise in the views that do not receive drops themselves. */
export function acceptDrops(otherwise) {
	addEventListener('dragover', (event) => {
		event.preventDefault();
		if (event.dataTransfer.types.includes('Files'))
			receiver?.over(event.target);
	});
	addEventListener('dragleave', (event) => event.relatedTarget || receiver?.over(null));
	addEventListener('drop', (event) => {
		event.preventDefault();
		// after the event, they are not available any more
		const items = [...event.dataTransfer.items].map((item) => [item.webkitGetAsEntry(), item.getAsFile()]).filter(([entry]) => entry);

		receiver?.over(null);
		if (items.length === 0)
			return;
		const files = walk(items.map(([entry]) => entry).filter((entry) => entry.isDirectory)).then(
			(inside) => [...items.filter(([entry]) => entry.isFile).map(([, file]) => [file.name, file]), ...inside],
			(error) => { throw new Error(`The browser cannot read all that was dropped, so nothing was uploaded. ${error.message}`); });

		if (receiver)
			receiver.drop(event.target, files);
		else
			otherwise(files);
	});
	addEventListener('beforeunload', (event) => {
		if (document.querySelector('#uploads progress'))
			event.preventDefault();
	});
}
