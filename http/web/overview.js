// The overview: the problems, the age of the backup, the machines, the conflicts, and the latest changes.
import { conflictList } from './conflicts.js';
import { eventLog } from './events.js';
import { followInDetail, health, watchHealth } from './health.js';
import { latestChanges } from './latest.js';
import { machineList } from './machines.js';
import { element, update } from './page.js';
import { ignore, json, keep } from './peer.js';
import { problemList } from './problems.js';
import { dailyState, lastBackup } from './saves.js';
import { verdict } from './verdict.js';
import { count, number } from './words.js';

const MACHINES = ['#machines', '#peers']; // Both fragments lead to the section "Machines".

export function show(main, query, signal) {
	const answer = element('div', { role: 'status' });
	const backup = element('p', { class: 'backup-age' });
	const machines = machineList();
	const figures = element('dl', { class: 'figures' });
	const pinCounters = element('section', { hidden: true }, element('h2', {}, 'Pins'), figures);
	const changes = latestChanges(signal);
	const events = eventLog(signal);
	const firstSteps = element('p', { class: 'muted edits', hidden: true }, 'The cluster stores what you upload in ', element('a', { href: '#files' }, 'Files'),
		', or copy into the folder files/ of the mount.');

	main.append(element('h2', { class: 'unseen' }, 'Overview'), answer, backup, machines.node,
		firstSteps, conflictList(signal), pinCounters, changes.node, events.node);

	function refresh() {
		const { state, peers, tally, pins } = health;
		const { kind, problems } = verdict(health);

		machines.show(peers, tally);
		update(answer, problems.length > 0 && element('div', { class: `problems is-${kind}` }, problemList(problems)));
		if (!state)
			return;
		firstSteps.hidden = state.pins.of > 0 || state.files;
		pinCounters.hidden = tally ? tally.other_pins === 0 : state.files || state.pins.of === 0;
		update(figures, figuresOf(state, pins));
	}

	async function loadSaves() {
		const saves = await json('GET', 'web/saves', { signal }).catch(ignore);

		update(backup, saves && [lastBackup(saves), ` ${dailyState(saves)} `,
			element('a', { href: '#backup' }, saves.daily > 0 ? 'Show the snapshots' : 'Turn them on')]);
	}

	function scroll() {
		if (MACHINES.includes(location.hash))
			machines.heading.focus();
	}

	followInDetail(signal);
	watchHealth(refresh, signal);
	keep(loadSaves, signal);
	keep(events.load, signal);
	keep(changes.load, signal);
	scroll();
	return scroll;
}

/** The pins are counted by their status in the whole cluster without earlier versions or, until that is known, on this peer. */
function figuresOf(state, all) {
	const { hidden = 0, pinned, sharded, pin_queued: queued, pinning, pin_error: failed, cluster_error: away } = { ...state.pins, ...all };

	return [
		['Pins', number(Math.max(state.pins.of - hidden, 0)), '#pins', '', hidden > 0 && `and ${count(hidden, 'earlier version')}`],
		['Pinned', number(pinned + sharded), '#pins?status=pinned'],
		['Waiting', number(queued + pinning), '#pins?status=queued,pinning'],
		['Failed', number(failed + away), '#pins?status=error', failed > 0 ? 'bad' : '', away > 0 && `of which ${number(away)} only on machines that are offline or without Kubo`],
	].map(([name, text, href, kind, remark]) => element('div', {}, element('dt', {}, name),
		element('dd', {}, element('a', { href, class: kind, 'aria-label': `${name}: ${text}` }, text)), remark && element('dd', {}, remark)));
}
