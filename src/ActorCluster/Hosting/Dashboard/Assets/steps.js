// Turns a workflow's history into steps: { key, event, result, earlier, pause }.
//
// The SDKs retry in the workflow's code, so a history has no attempts. As in the node's OpenSteps, an action with the name and input
// of a failed one counts as its next attempt, and a timer in the turn of a failure as the pause before that.

/** The events that begin a step, with its state until a result follows. */
export const beginnings = {
  activityScheduled: 'waiting', childStarted: 'running', timerCreated: 'waiting', entityCalled: 'waiting', lockRequested: 'waiting',
};

export const results = {
  activityCompleted: 'completed', activityFailed: 'failed', childCompleted: 'completed', childFailed: 'failed', timerFired: 'fired',
  entityCompleted: 'completed', entityFailed: 'failed', lockGranted: 'granted',
};

const idOf = event => event.requestId ?? event.taskId;

/** Each attempt at a child may have another ID. */
const signatureOf = ({ kind, name, data, target }) => JSON.stringify([kind, name, data, kind === 'childStarted' ? null : target]);

/** One step for each action with its attempts and its result, and for each other event. */
export function stepsOf(events) {
  const steps = new Set();
  const open = new Map();
  const failed = new Map();
  let failedInTurn = [];

  function end(step, result) {
    step.result = result;
    if (result.failure) {
      const signature = signatureOf(step.event);
      failed.set(signature, [...failed.get(signature) ?? [], step]);
      failedInTurn.push(step);
    }
  }

  // A timer remains a step of its own until the next attempt shows that it was a pause.
  function repeat(step, event) {
    steps.delete(step.pause);
    step.earlier.push({ event: step.event, result: step.result });
    failedInTurn = failedInTurn.filter(each => each !== step);
    return Object.assign(step, { event, result: undefined, pause: undefined });
  }

  function begin(event, key) {
    const repeated = failed.get(signatureOf(event))?.shift();
    const step = repeated ? repeat(repeated, event) : { key, event, earlier: [] };
    steps.add(step);
    if (event.kind in beginnings) {
      open.set(idOf(event), step);
    }
    if (event.kind === 'timerCreated' && failedInTurn.length > 0) {
      failedInTurn.shift().pause = step;
    }
  }

  for (const [key, event] of events.entries()) {
    if (event.kind === 'turnStarted') {
      failedInTurn = [];
    } else if (event.kind in results && open.has(idOf(event))) {
      end(open.get(idOf(event)), event);
    } else {
      begin(event, key);
    }
  }
  return [...steps];
}
