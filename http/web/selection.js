// What can be done with the selected pins.
import { change, CHANGED, line } from './changes.js';
import { copiesField, expiryField, readOptions } from './options.js';
import { act, button, element, openDialog, say, update } from './page.js';
import { forEach, request } from './peer.js';
import { count, number } from './words.js';

const SELECTED_MAX = 100000; // as many CIDs as the peer lists at once

/**
 * The bar with buttons for @selected, a map of pins by CID, which it empties when they have done their work.
 * @changed: called after it has changed the selection. @matching: returns all pins that match the filters. @isFiltered:
 * whether there are any.
 */
export function actions(selected, changed, matching, isFiltered) {
	const chosen = element('strong', { role: 'status' });
	const buttons = element('span', { class: 'row' });
	const node = element('div', { class: 'actions', role: 'region', 'aria-label': 'Selected pins', hidden: true }, chosen, buttons);

	function clear() {
		selected.clear();
		changed();
	}

	function show(matches) {
		const n = selected.size;
		const most = Math.min(matches, SELECTED_MAX);

		node.hidden = n === 0;
		update(chosen, n > 0 ? `${number(n)} selected` : '');
		update(buttons, n < most ? button(`Select ${most < matches ? 'the first' : 'all'} ${number(most)}`, 'quiet', selectMatching) : null,
			button('Retry', '', retry), button('Edit', '', edit), button('Unpin', 'danger', unpin), button('Cancel', 'quiet', clear));
	}

	async function selectMatching() {
		for (const pin of await matching())
			selected.set(pin.cid, pin);
		changed();
	}

	/** Pins that have ceased to match, for example because they do not fail any more, are not changed unseen. */
	async function forgetOthers() {
		if (!isFiltered())
			return;
		const present = new Set((await matching()).map(({ cid }) => cid));
		const others = [...selected.keys()].filter((cid) => !present.has(cid));

		if (others.length === 0)
			return;
		others.forEach((cid) => selected.delete(cid));
		changed();
		throw new Error(`Not selected any more, because the list has changed: ${count(others.length, 'pin')}. Check the selection, and try again.`);
	}

	async function retry() {
		await retryPins([...selected.keys()]);
		clear();
	}

	async function unpin() {
		await forgetOthers();
		await unpinAll([...selected.values()]);
		clear();
	}

	async function edit() {
		await forgetOthers();
		editPins([...selected.values()], clear);
	}
	return { node, show };
}

export async function retryAllFailed() {
	await request('POST', 'pins/recover');
	say('All machines try again to pin what failed.');
}

/** Asks the peers to try again, a few pins at once. */
export async function retryPins(cids) {
	await forEach(cids, (cid) => request('POST', `pins/${cid}/recover`));
	say(`The machines try ${count(cids.length, 'pin')} again.`);
	dispatchEvent(new Event(CHANGED));
}

export async function unpinAll(pins) {
	await change(pins.map((pin) => `-${pin.cid}\n`).join(''), {},
		() => `Unpinned ${pins.length === 1 ? pins[0].name || pins[0].cid : count(pins.length, 'pin')}.`);
}

/** Changes only the options that are filled in. */
export function editPins(pins, done) {
	const [first] = pins;
	const known = pins.length === 1 && first.name !== undefined;
	const name = element('input', { name: 'name', autocomplete: 'off', value: known ? first.name : '', placeholder: known ? '' : 'as now' });
	const save = element('button', { class: 'primary' }, 'Save');
	const form = element('form', {
		class: 'fields',
		submit: (event) => {
			event.preventDefault();
			act(save, async () => {
				const options = readOptions(form);

				if (name.value !== name.defaultValue)
					options.name = name.value;
				if (Object.keys(options).length > 0)
					await change(pins.map(({ cid }) => line(cid, options)).join(''), { edit: true },
						({ pinned }) => `Changed ${count(pinned, 'pin')}.`);
				box.close();
				done();
			});
		},
	}, element('label', { class: 'wide' }, 'Name', name), copiesField('as now'), expiryField('as now'), save);
	const box = openDialog(pins.length === 1 ? `Edit ${first.name || 'pin'}` : `Edit ${count(pins.length, 'pin')}`, form);
}
