// A menu of actions beside the button that has opened it.
import { act, element } from './page.js';

const GAP = 8; // pixels to the edges of the window

/** @actions: each has a `text`, perhaps a `kind`, and either the function `run` or the attributes of a `link`. */
export function openMenu(opener, title, actions) {
	const items = actions.map(({ text, kind, run, link }) => element(link ? 'a' : 'button', {
		role: 'menuitem', class: kind, ...link,
		click: () => {
			box.close();
			if (run)
				act(opener, run);
		},
	}, text));
	const box = element('dialog', {
		class: 'menu', 'aria-label': title,
		close: () => {
			removeEventListener('resize', position);
			box.remove();
		},
		click: ({ target }) => target === box && box.close(), // beside the menu
		keydown: (event) => {
			const at = items.indexOf(document.activeElement);
			const to = { ArrowUp: at - 1, ArrowDown: at + 1, Home: 0, End: -1 }[event.key];

			if (to === undefined)
				return;
			event.preventDefault();
			items.at(to % items.length).focus();
		},
	}, element('p', { 'aria-hidden': 'true' }, title), element('div', { role: 'menu', 'aria-label': title }, items));

	function position() {
		const { right, top, bottom } = opener.getBoundingClientRect();
		const below = bottom + box.offsetHeight + GAP <= innerHeight;

		box.style.left = `${Math.max(GAP, right - box.offsetWidth)}px`;
		box.style.top = `${Math.max(GAP, below ? bottom : Math.min(top, innerHeight - GAP) - box.offsetHeight)}px`;
	}

	document.getElementById('main').append(box);
	box.showModal();
	position();
	addEventListener('resize', position);
}
