// The dialog that sets the number of copies of a name directly in files/.
import { post, undoButton } from './edits.js';
import { act, element, openDialog, say } from './page.js';
import { shown } from './paths.js';
import { count } from './words.js';

const ALL = 'all';
const NO_ROOM = 507;

async function setCopies(name, copies) {
	await post('copies', name, { copies }).catch((error) => {
		throw error.status !== NO_ROOM || copies === ALL ? error : Object.assign(
			new Error(`${shown(name)} cannot be kept on ${count(copies, 'machine')}, because fewer are running and have room for it. Choose a lower number, or add a machine.`),
			{ link: { text: 'Show the machines', href: '#machines' } });
	});
}

/** @entry: the attributes of that name. A name that is not stored yet has no number. */
export function openCopies({ name, replication: [min, max] = [], copies: [, wanted] = [] }) {
	const old = max < 0 ? ALL : max && String(min === max ? max : wanted || max);
	const field = element('input', { type: 'number', min: 1, required: true, value: Number(old) || wanted || 1 });
	const all = element('input', { type: 'checkbox', checked: old === ALL, change: () => { field.disabled = all.checked; } });
	const submit = element('button', { class: 'primary' }, 'Set the number');

	async function save() {
		const copies = all.checked ? ALL : String(field.valueAsNumber);

		await setCopies(name, copies);
		say(`${shown(name)} will be kept on ${copies === ALL ? 'every machine' : count(copies, 'machine')}.`,
			...old && old !== copies ? [undoButton(() => setCopies(name, old))] : []);
		box.close();
	}

	field.disabled = all.checked;
	const box = openDialog(`Copies of ${shown(name)}`, [
		element('p', {}, 'Each copy is on a different machine. Machines without a copy still show the files, and fetch what you open. '
			+ 'With a number, any machine can lose its copy, unless "Always keep here" was chosen there.'),
		element('form', { class: 'fields', submit: (event) => {
			event.preventDefault();
			act(submit, save);
		} }, element('label', { class: 'wide option' }, all, 'Keep a copy on every machine'), element('label', {}, 'Number of copies', field), submit)]);

	if (!all.checked)
		field.select();
}
