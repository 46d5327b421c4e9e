// The body of a table of any length. All rows have the same height, and only those near the window exist.

const ALL_MAX = 200; // up to this number all rows exist, so that the browser can search them
const MARGIN = 15; // rows above and below the window

/**
 * Manages the rows of @body until @signal ends. @make: returns { node, refresh, focus } for a name. @appeared: called with the
 * names that have a row.
 */
export function windowOfRows(body, signal, make, appeared) {
	const rows = new Map(); // by name
	let names = [];

	function rowHeight() {
		return body.rows[0]?.getBoundingClientRect().height || 48;
	}

	/** The index of the row at the upper edge of the window; negative if the table begins below it. */
	function firstInView() {
		return Math.floor(-body.getBoundingClientRect().top / rowHeight());
	}

	function focused() {
		return [...rows].find(([, { node }]) => node.contains(document.activeElement))?.[0];
	}

	/** The row with the focus always stays, and is never moved in the document. @also: the index of another row that is needed. */
	function draw(also = -1) {
		const isAll = names.length <= ALL_MAX;
		const first = isAll ? 0 : Math.max(firstInView() - MARGIN, 0);
		const end = Math.min(names.length, isAll ? ALL_MAX : first + Math.ceil(innerHeight / rowHeight()) + 2 * MARGIN);
		const focus = focused();
		const indexes = new Set([...Array.from({ length: end - first }, (_, i) => first + i), also, focus ? names.indexOf(focus) : -1]);
		const wanted = new Map([...indexes].filter((i) => i >= 0).sort((a, b) => a - b).map((i) => [names[i], i]));
		let previous = null;

		for (const [name, { node }] of rows) {
			if (!wanted.has(name)) {
				node.remove();
				rows.delete(name);
			}
		}
		for (const [name, index] of wanted) {
			const row = rows.get(name) || rows.set(name, make(name)).get(name);
			const next = previous ? previous.nextSibling : body.firstChild;

			if (name !== focus && row.node !== next)
				body.insertBefore(row.node, next);
			previous = row.node;
			row.node.style.setProperty('--index', index);
			row.node.ariaRowIndex = index + 2;
			row.refresh();
		}
		appeared([...wanted.keys()]);
	}

	/** Shows these names. What is in the window stays there if rows above it come or go, and the focus passes to a neighbour. */
	function show(fresh) {
		const top = firstInView();
		const anchor = top > 0 ? fresh.indexOf(names[top]) : -1;
		const focus = focused();
		const place = focus && !fresh.includes(focus) ? names.indexOf(focus) : -1;

		names = fresh;
		body.style.setProperty('--rows', names.length);
		body.parentNode.ariaRowCount = names.length + 1;
		if (anchor >= 0 && anchor !== top)
			scrollBy(0, (anchor - top) * rowHeight());
		draw();
		if (place >= 0)
			(rows.get(names[Math.min(place, names.length - 1)]) || document.getElementById('main')).focus({ preventScroll: true });
	}

	/** Gives the focus to the row with this name, if there is one. */
	function focusOn(name, options) {
		draw(names.indexOf(name));
		rows.get(name)?.focus(options);
	}

	body.addEventListener('keydown', (event) => {
		const at = names.indexOf(focused());
		const to = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: names.length - 1 }[event.key];

		if (names[to] === undefined || event.altKey || event.metaKey)
			return;
		event.preventDefault();
		focusOn(names[to]);
	}, { signal });
	for (const event of ['scroll', 'resize'])
		addEventListener(event, () => names.length > ALL_MAX && draw(), { signal, passive: true });
	return { show, draw, focusOn };
}
