// The fields for options of pins that several forms have.
import { element } from './page.js';

const COPIES_MAX = 10;
const DAY_S = 24 * 3600;
const NEVER = '0001-01-01T00:00:00Z';
const expiries = { 1: 'in a day', 7: 'in a week', 30: 'in 30 days', 365: 'in a year' };

function choice(label, name, options) {
	return element('label', {}, label, element('select', { name },
		options.map(([value, text]) => element('option', { value }, text))));
}

/** @unset: the choice that does not set the option. */
export function copiesField(unset) {
	return choice('Copies', 'copies', [['', unset], ['-1', 'on every machine'],
		...Array.from({ length: COPIES_MAX }, (_, i) => [i + 1, String(i + 1)])]);
}

/** A choice of durations, and a date. */
export function expiryField(unset) {
	const day = element('input', { type: 'date', name: 'day', hidden: true, 'aria-label': 'Expires on', min: new Date().toISOString().slice(0, 10) });
	const field = choice('Expires', 'expiry', [['', unset], ...unset === 'never' ? [] : [['never', 'never']],
		...Object.entries(expiries), ['day', 'on a date']]);

	field.addEventListener('change', ({ target }) => {
		if (target !== day)
			day.hidden = !(day.required = target.value === 'day');
	});
	field.append(day);
	return field;
}

/** The options that are set in a form, as in a pin document. */
export function readOptions({ elements: { copies, expiry, day } }) {
	const options = {};

	if (copies.value)
		options.replication_factor_min = options.replication_factor_max = Number(copies.value);
	if (expiry.value === 'never')
		options.expire_at = NEVER;
	else if (expiry.value === 'day')
		options.expire_at = new Date(`${day.value}T23:59:59`).toISOString();
	else if (Number(expiry.value) > 0)
		options.expire_at = new Date(Date.now() + Number(expiry.value) * DAY_S * 1000).toISOString();
	return options;
}
