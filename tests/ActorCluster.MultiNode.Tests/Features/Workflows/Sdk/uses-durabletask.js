// A program that uses npm's @microsoft/durabletask-js. Usage: node uses-durabletask.js HOST:PORT
const assert = require('node:assert/strict');
const { fork } = require('node:child_process');
const { once } = require('node:events');
const { setInterval } = require('node:timers/promises');
const sdk = require('@microsoft/durabletask-js');

const { COMPLETED, FAILED, RUNNING, SUSPENDED, TERMINATED } = sdk.OrchestrationStatus;
const [hostAddress, role] = process.argv.slice(2);
const logger = new sdk.NoOpLogger();
const client = new sdk.TaskHubGrpcClient({ hostAddress, logger });
const account = key => new sdk.EntityInstanceId('js-account', key);
const calls = { flaky: 0, first: 0 };
let isBroken = true;

class Account extends sdk.TaskEntity {
  initializeState() { return 0; }
  get() { return this.state; }
  set(balance) { this.state = balance; }
  add(amount) { this.state += amount; }
  refuse() { this.state = -1; throw new Error('refused'); }
  close(heir) {
    this.context.signalEntity(account(heir), 'add', this.state);
    this.context.scheduleNewOrchestration('js-echo', this.state, { instanceId: 'js-statement' });
  }
}

const activities = {
  'js-double': (_, number) => 2 * number,
  'js-flaky': () => { assert.ok(++calls.flaky >= 3, 'not yet'); return calls.flaky; },
  'js-first': () => ++calls.first,
  'js-second': () => { assert.ok(!isBroken, 'broken'); return 'fixed'; },
};

const orchestrators = {
  'js-echo': async (_, input) => input,
  'js-waiter': async function* (context) { return yield context.waitForExternalEvent('go'); },
  'js-call': async function* (context, { name, input }) { return yield context.callActivity(name, input); },
  'js-parent': async function* (context, child) {
    return yield context.callSubOrchestrator(child, 'from the child', { instanceId: `${context.instanceId}-child` });
  },
  'js-fan-out': async function* (context, count) {
    const results = yield sdk.whenAll(Array.from({ length: count }, (_, number) => context.callActivity('js-double', number)));
    return results.reduce((sum, each) => sum + each);
  },
  'js-retrying': async function* (context) {
    const retry = new sdk.RetryPolicy({ maxNumberOfAttempts: 3, firstRetryIntervalInMilliseconds: 20 });
    return yield context.callActivity('js-flaky', undefined, { retry });
  },
  'js-sleeping': async function* (context) {
    const began = context.currentUtcDateTime;
    yield sdk.whenAny([context.waitForExternalEvent('never'), context.createTimer(new Date(began.getTime() + 200))]);
    return context.currentUtcDateTime - began;
  },
  'js-summing': async function* (context, sum) {
    context.setCustomStatus({ sum });
    const number = yield context.waitForExternalEvent('add');
    return number === 0 ? sum : context.continueAsNew(10 * sum + number, true);
  },
  'js-sender': async function* (context, id) {
    context.sendEvent(id, 'go', 'sent');
    yield context.callActivity('js-double', 1);
  },
  'js-two-steps': async function* (context) {
    return `${yield context.callActivity('js-first')} ${yield context.callActivity('js-second')}`;
  },
  'js-transfer': async function* (context, keys) {
    const [from, to] = keys.map(account);
    const lock = yield context.entities.lockEntities(from, to);
    yield context.entities.callEntity(from, 'set', (yield context.entities.callEntity(from, 'get')) - 1);
    yield context.entities.callEntity(to, 'set', (yield context.entities.callEntity(to, 'get')) + 1);
    lock.release();
  },
  'js-refused': async function* (context) {
    context.entities.signalEntity(account('stubborn'), 'add', 5);
    try {
      yield context.entities.callEntity(account('stubborn'), 'refuse');
    } catch (failure) {
      return `${failure.failureDetails.errorMessage}, ${yield context.entities.callEntity(account('stubborn'), 'get')}`;
    }
  },
};

const start = (name, input, options) => client.scheduleNewOrchestration(name, input, options);
const run = async (name, input, options) => outputOf(await start(name, input, options));
const endOf = id => client.waitForOrchestrationCompletion(id, true, 60);
const statusOf = async id => (await client.getOrchestrationState(id))?.runtimeStatus;
const balanceOf = async key => (await client.getEntity(account(key)))?.state;

async function outputOf(id) {
  const ended = await endOf(id);
  assert.equal(ended.runtimeStatus, COMPLETED, `${id}: ${ended.failureDetails?.message}`);
  return ended.serializedOutput && JSON.parse(ended.serializedOutput);
}

async function eventually(condition) {
  for await (const _ of setInterval(20, null, { signal: AbortSignal.timeout(30000) })) {
    if (await condition()) {
      return;
    }
  }
}

async function all(items) {
  const found = [];
  for await (const item of items) {
    found.push(item);
  }
  return found;
}

async function startWorker(register, options) {
  const worker = new sdk.TaskHubGrpcWorker({ hostAddress, logger, workItemFilters: 'auto', ...options });
  register(worker);
  await worker.start();
}

const features = {
  async activities() {
    assert.equal(await run('js-fan-out', 300), 300 * 299);
  },
  async retries() {
    assert.equal(await run('js-retrying'), 3);
  },
  async timers() {
    assert.ok(await run('js-sleeping') >= 200);
  },
  async 'early events, continue-as-new and custom status'() {
    const id = await start('js-summing', 0, { startAt: new Date(Date.now() + 500), tags: { team: 'billing' } });
    for (const number of [1, 2, 3, 0]) {
      await client.raiseOrchestrationEvent(id, 'add', number);
    }
    assert.equal(await outputOf(id), 123);
    const ended = await endOf(id);
    assert.deepEqual([JSON.parse(ended.serializedCustomStatus), ended.tags], [{ sum: 123 }, { team: 'billing' }]);
  },
  async 'sub-orchestrations and sent events'() {
    assert.equal(await run('js-parent', 'js-echo'), 'from the child');
    const id = await start('js-waiter');
    await run('js-sender', id);
    assert.equal(await outputOf(id), 'sent');
  },
  async 'versions and filters'() {
    for (const version of ['1', '2']) {
      const register = worker => worker.addNamedOrchestrator('js-versioned', async context => `${context.version} on ${version}`);
      await startWorker(register, { versioning: { version, matchStrategy: sdk.VersionMatchStrategy.Strict } });
    }
    for (const version of ['2', '1', '1', '2']) {
      assert.equal(await run('js-versioned', null, { version }), `${version} on ${version}`);
    }
  },
  async 'ID reuse, suspend, resume and restart'() {
    const instanceId = await start('js-waiter');
    await client.waitForOrchestrationStart(instanceId);
    await assert.rejects(start('js-echo', 1, { instanceId }), /ALREADY_EXISTS/);
    await client.suspendOrchestration(instanceId);
    await client.raiseOrchestrationEvent(instanceId, 'go', 'kept');
    await run('js-echo', 'later');
    assert.equal(await statusOf(instanceId), SUSPENDED);
    await client.resumeOrchestration(instanceId);
    assert.equal(await outputOf(instanceId), 'kept');
    assert.equal(await run('js-echo', 'reused', { instanceId }), 'reused');
    assert.equal(await outputOf(await client.restartOrchestration(instanceId, true)), 'reused');
  },
  async 'recursive termination and purge'() {
    const id = await start('js-parent', 'js-waiter');
    await eventually(async () => await statusOf(`${id}-child`) === RUNNING);
    await client.terminateOrchestration(id, sdk.terminateOptions({ output: 'canceled', recursive: true }));
    assert.equal((await endOf(id)).serializedOutput, '"canceled"');
    assert.equal((await endOf(`${id}-child`)).runtimeStatus, TERMINATED);
    assert.equal((await client.purgeOrchestration(id, { recursive: true })).deletedInstanceCount, 2);
    assert.equal(await statusOf(`${id}-child`), undefined);
  },
  async 'history and rewind'() {
    const id = await start('js-parent', 'js-two-steps');
    assert.equal((await endOf(id)).runtimeStatus, FAILED);
    const types = (await client.getOrchestrationHistory(`${id}-child`)).map(each => each.type).filter(type => type.startsWith('Task'));
    assert.deepEqual(types, ['TaskScheduled', 'TaskCompleted', 'TaskScheduled', 'TaskFailed']);
    isBroken = false;
    await client.rewindInstance(id, 'the service is back');
    assert.equal(await outputOf(id), '1 fixed');
  },
  async 'queries and purge by filter'() {
    const ids = ['js-listed-1', 'js-listed-2', 'js-listed-3'];
    await Promise.all(ids.map(instanceId => run('js-echo', 1, { instanceId })));
    const query = { instanceIdPrefix: 'js-listed-', statuses: [COMPLETED], pageSize: 2 };
    const found = await all(client.getAllInstances(query));
    assert.deepEqual(found.map(each => each.instanceId).sort(), ids);
    const since = new Date(Math.min(...found.map(each => each.createdAt)));
    const listed = await client.listInstanceIds({ runtimeStatus: [COMPLETED], completedTimeFrom: since });
    assert.deepEqual(listed.values.filter(id => ids.includes(id)).sort(), ids);
    const criteria = new sdk.PurgeInstanceCriteria();
    criteria.setCreatedTimeFrom(since);
    assert.equal((await client.purgeOrchestration(criteria)).deletedInstanceCount, 3);
    assert.deepEqual(await all(client.getAllInstances(query)), []);
  },
  async 'entities with locks'() {
    await Promise.all(['east', 'west'].map(key => client.signalEntity(account(key), 'add', 100)));
    await Promise.all([0, 1, 2, 3, 4, 5].map(number => run('js-transfer', number < 4 ? ['east', 'west'] : ['west', 'east'])));
    assert.deepEqual([await balanceOf('east'), await balanceOf('west')], [98, 102]);
    assert.equal(await run('js-refused'), 'refused, 5');
    await client.signalEntity(account('east'), 'close', 'heir', { signalTime: new Date(Date.now() + 200) });
    await eventually(async () => await balanceOf('heir') === 98);
    assert.equal(await outputOf('js-statement'), 98);
    assert.equal((await all(client.getEntities({ instanceIdStartsWith: '@js-account@', pageSize: 3 }))).length, 4);
    assert.equal((await client.cleanEntityStorage()).orphanedLocksReleased, 0);
  },
  async 'a killed worker'() {
    const id = await start('js-call', { name: 'js-fatal' });
    assert.deepEqual(await once(fork(__filename, [hostAddress, 'dying']), 'exit'), [null, 'SIGKILL']);
    await startWorker(worker => worker.addNamedActivity('js-fatal', () => 'survived'));
    assert.equal(await outputOf(id), 'survived');
  },
  async 'the commit activity'() {
    const input = { conditions: [{ key: 'js/once', exists: false }], put: [{ key: 'js/once', value: 1 }] };
    assert.ok((await run('js-call', { name: 'actorcluster.commit', input })).revision > 0);
    assert.equal((await endOf(await start('js-call', { name: 'actorcluster.commit', input }))).runtimeStatus, FAILED);
  },
};

async function main() {
  if (role === 'dying') {
    return startWorker(worker => worker.addNamedActivity('js-fatal', () => process.kill(process.pid, 'SIGKILL')));
  }

  await startWorker(worker => {
    Object.entries(activities).forEach(([name, activity]) => worker.addNamedActivity(name, activity));
    Object.entries(orchestrators).forEach(([name, orchestrator]) => worker.addNamedOrchestrator(name, orchestrator));
    worker.addNamedEntity('js-account', () => new Account());
  });
  let failures = 0;
  for (const [name, check] of Object.entries(features)) {
    await check().catch(failure => console.error(`${++failures}. ${name}:`, failure));
  }
  process.stdout.write('done\n', () => process.exit(failures));
}

main();
