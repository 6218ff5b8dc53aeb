// The list of schedules, and one schedule with its next and its latest runs.

import { action, confirmed } from './actions.js';
import { get, path, post, remove } from './api.js';
import { h } from './dom.js';
import { duration, number, time, visible } from './format.js';
import { address, badge, code, facts, field, folded, heading, json, link, pager, search, section, table } from './parts.js';

const when = ({ cron, timeZone, everyMs }) => cron ? [code(cron), ` ${timeZone ?? 'UTC'}`] : `every ${duration(everyMs)}`;

const does = ({ saga, workflow, publish }) =>
  saga ? ['saga ', link(saga.definition, 'sagas', { definition: saga.definition })]
  : workflow ? ['workflow ', link(visible(workflow.name), 'workflows', { name: workflow.name })]
  : ['event to ', link(publish.topic, 'topic', { name: publish.topic })];

const runLink = ({ saga, workflow }, id) => saga ? link(id, 'saga', { id }) : workflow ? link(id, 'workflow', { id }) : id;

const reportOf = ({ name, status }) => `${name} is ${status}.`;

const buttons = ({ name, status }) => [
  status === 'paused'
    ? action('Resume', reportOf, async () => post(path`v1/schedules/${name}/resume`))
    : action('Pause', reportOf, async () => post(path`v1/schedules/${name}/pause`)),
  confirmed('Trigger', {
    question: `Fire ${name} now?`,
    effect: 'It fires even if it is paused, or its latest run has not ended.',
    yes: 'Fire it now',
    no: 'Wait for its time',
    done: `${name} has fired.`,
  }, () => post(path`v1/schedules/${name}/trigger`)),
];

const deleteButton = ({ name }) => confirmed('Delete', {
  question: `Delete ${name}?`,
  effect: 'It never fires again. The runs that it has started go on.',
  yes: 'Delete the schedule',
  no: 'Keep it',
  done: `${name} is deleted.`,
}, () => remove(path`v1/schedules/${name}`).then(() => { location.hash = address('schedules'); }));

export const schedules = {
  tab: 'Schedules',
  head: ({ prefix }) => heading('Schedules', search('schedules', {}, 'Show', field('Name begins with', 'prefix', prefix))),
  load: ({ prefix, after }) => get('v1/schedules', { prefix: prefix?.trim(), after, limit: 50 }),
  body: (page, values) => [
    table([
      ['Schedule', each => link(each.name, 'schedule', { name: each.name }), 'text'],
      ['Status', each => badge(each.status)],
      ['When', each => when(each.definition), 'text'],
      ['Does', each => does(each.definition), 'text'],
      ['Next', each => each.next.map(time)],
      ['Latest', each => each.recent.map(run => [badge(run.outcome), ' ', time(run.scheduledAt)])],
      ['Actions', buttons, 'actions'],
    ], page.schedules, each => each.name, 'No schedule matches.'),
    pager(
      values.after && link('First', 'schedules', { ...values, after: null }),
      page.next && link('More', 'schedules', { ...values, after: page.next })),
  ],
};

export const schedule = {
  tab: 'Schedules',
  head: () => null,
  load: ({ name }) => get(path`v1/schedules/${name}`),
  body({ definition, ...found }) {
    const input = (definition.saga ?? definition.workflow)?.input ?? definition.publish?.data ?? null;
    return [
      heading(found.name, badge(found.status), h('div', { class: 'buttons' }, buttons(found), deleteButton(found))),
      found.problem && h('p', { class: 'note bad' }, visible(found.problem)),
      h('div', { class: 'card' }, facts({
        'When': when(definition),
        'Does': does(definition),
        'From': definition.startAt ? time(definition.startAt) : undefined,
        'Until': definition.endAt ? time(definition.endAt) : undefined,
        'Overlap': definition.overlap,
        'Missed runs': definition.missed,
        'Owner': found.owner ?? undefined,
        'Runs': number(found.runs),
      })),
      section('Next runs', table([['Your time', time], ['In its zone', each => each]], found.next, each => each, 'None is planned.')),
      section('Latest runs', table([
        ['Scheduled', run => time(run.scheduledAt)],
        ['Outcome', run => [badge(run.outcome), run.count > 1 && ` ${number(run.count)} times`]],
        ['Run or reason', run => run.runId ? runLink(definition, run.runId) : folded(run.reason), 'text main'],
      ], found.recent, null, 'It has not fired yet.')),
      input !== null && section('Input', json(input)),
    ];
  },
};
