// The last saves to an archive in words, for the overview and for "Backup". @saves is the reply of web/saves.
import { element, time } from './page.js';
import { count, date } from './words.js';

const VERDICTS = { incomplete: 'lacks some content', failed: 'has failed' };

/** The age of the backup. The peer decides whether that is a problem. */
export function lastBackup({ complete }) {
	return complete ? ['Last complete backup by this machine: ', element('strong', {}, time(complete)), ` (${date(complete)}).`]
		: ['This machine knows of no complete backup.'];
}

export function dailyState({ daily }) {
	return `Daily backups are ${daily === 0 ? 'off' : 'on'}${daily > 1 ? `, to ${count(daily, 'disk')}` : ''}.`;
}

/** A warning if the latest attempt was not a success. */
export function lastFailure({ attempt, verdict, daily }) {
	const advice = daily > 0 ? 'pinfs tries again by itself. ~/pinfs/archive/daily has the state of each disk.'
		: 'Save again. If that fails, ~/pinfs/archive/result says why.';

	return VERDICTS[verdict] && element('p', { class: 'warning' }, `The latest attempt (${date(attempt)}) ${VERDICTS[verdict]}. ${advice}`);
}
