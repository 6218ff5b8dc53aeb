// The views by the names in their addresses.
//
// A view is { tab, head(values), load(values, earlier), body(data, values), isStill }; `values` are those of the address.
// `head` is shown also while `load` fails. A view without `load` shows the overview's data. A still view is loaded only on request.

import { audit } from './audit.js';
import { breakers } from './breakers.js';
import { deadLetters } from './deadletters.js';
import { entities, entity } from './entities.js';
import { explain } from './explain.js';
import { find } from './find.js';
import { groups } from './groups.js';
import { history } from './history.js';
import { key, keys } from './keys.js';
import { models } from './models.js';
import { overview } from './overview.js';
import { query } from './query.js';
import { saga } from './saga.js';
import { sagas } from './sagas.js';
import { schedule, schedules } from './schedules.js';
import { services } from './services.js';
import { spaces } from './spaces.js';
import { stream } from './stream.js';
import { tables } from './tables.js';
import { topic, topics } from './topics.js';
import { workflow } from './workflow.js';
import { workers, workflows } from './workflows.js';

export const views = new Map(Object.entries({
  '': overview,
  find,
  keys, key,
  topics, topic, stream, groups, 'dead-letters': deadLetters,
  services, tables,
  workflows, workflow, history, workers, entities, entity,
  sagas, saga,
  explain,
  schedules, schedule,
  breakers,
  models, query,
  spaces,
  audit,
}));

/** The views that have a tab while they are in use, in order. */
export const tabs = [
  '', 'services', 'keys', 'topics', 'tables', 'workflows', 'sagas', 'schedules', 'breakers', 'models', 'query', 'spaces', 'audit',
];
