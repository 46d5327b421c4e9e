// Chooses the page by the fragment of the address, and fills the header.
import { addDropped } from './add.js';
import * as backup from './backup.js';
import { acceptDrops } from './drops.js';
import * as files from './files.js';
import { health, startHealth, watchHealth } from './health.js';
import * as overview from './overview.js';
import { closeDialogs, fail, say, update } from './page.js';
import { json } from './peer.js';
import * as pins from './pins.js';
import * as space from './space.js';
import { verdict } from './verdict.js';
import { visible } from './words.js';

const pages = { files, overview, pins, space, backup, machines: overview, peers: overview };
const main = document.getElementById('main');
const verdictLink = document.querySelector('#verdict a');
let peer = '';
let alarm = ''; // the verdict, if something is wrong
let first; // the page of the bare address, once that is known
let page;
let leave;
let change; // shows another query on the same page

function showTitle() {
	document.title = visible([alarm, main.dataset.place, main.ariaLabel, peer, 'pinfs'].filter(Boolean).join(' – '));
}

function showVerdict() {
	const { kind, text } = verdict(health);

	verdictLink.parentNode.className = `is-${kind}`;
	update(verdictLink, text);
	alarm = kind === 'bad' ? `⚠ ${text.split('.')[0]}` : '';
	showTitle();
}

function open() {
	const [name, text] = location.hash.slice(1).split('?');
	const query = new URLSearchParams(text);
	const wanted = Object.hasOwn(pages, name) ? pages[name] : first;

	if (!wanted)
		return;
	if (wanted === page && change) {
		change(query);
		showTitle();
		return;
	}
	if (page)
		main.focus();
	page = wanted;
	leave?.abort();
	leave = new AbortController();
	closeDialogs();
	say('');
	for (const link of document.querySelectorAll('header nav a')) {
		const present = pages[link.hash.slice(1)] === page;

		link.ariaCurrent = present ? 'page' : null;
		if (present)
			main.ariaLabel = link.textContent;
	}
	if (page === overview)
		verdictLink.removeAttribute('href');
	else
		verdictLink.href = '#overview';
	delete main.dataset.place;
	main.replaceChildren();
	change = page.show(main, query, leave.signal);
	showTitle();
}

/** "Files" is the first page if the cluster has folders. */
async function arrange() {
	try {
		const state = await json('GET', 'web/state');

		document.getElementById('read-only').hidden = !state.read_only;
		document.body.classList.toggle('read-only', Boolean(state.read_only));
		if (state.files)
			first = files;
	} finally {
		first ??= overview;
		if (first === overview)
			document.querySelector('header [href="#overview"]').after(document.querySelector('header [href="#files"]'));
		if (!page)
			open();
	}
}

async function showName() {
	const { peername, id } = await json('GET', 'id');

	document.getElementById('peer').textContent = peer = visible(peername || id);
	showTitle();
}

document.querySelector('.skip').addEventListener('click', (event) => {
	event.preventDefault(); // the fragment of the address is the page
	main.focus();
});
addEventListener('hashchange', open);
acceptDrops((dropped) => page && addDropped(dropped).catch(fail));
watchHealth(showVerdict);
open();
startHealth();
arrange().catch(fail);
showName().catch(fail);
