// Deploys, stops and versions workers of npm's @microsoft/durabletask-js. Usage: node deploys-durabletask.js HOST:PORT
const assert = require('node:assert/strict');
const { setInterval } = require('node:timers/promises');
const sdk = require('@microsoft/durabletask-js');
const grpc = require(require.resolve('@grpc/grpc-js', { paths: [require.resolve('@microsoft/durabletask-js')] }));

const options = { hostAddress: process.argv[2], logger: new sdk.NoOpLogger(), workItemFilters: 'auto' };
const client = new sdk.TaskHubGrpcClient(options);

async function deploy(orchestrators, activities, more = {}) {
  const worker = new sdk.TaskHubGrpcWorker({ ...options, ...more });
  Object.entries(orchestrators).forEach(([name, code]) => worker.addNamedOrchestrator(name, code));
  Object.entries(activities).forEach(([name, code]) => worker.addNamedActivity(name, code));
  await worker.start();
  return worker;
}

async function eventually(condition) {
  for await (const _ of setInterval(20, null, { signal: AbortSignal.timeout(60_000) })) {
    if (await condition()) { return; }
  }
}

const endOf = id => client.waitForOrchestrationCompletion(id, true, 60);
const outputOf = async id => JSON.parse((await endOf(id)).serializedOutput);
const calling = activity => async function* (context) { return yield context.callActivity(activity); };

const cases = {
  async 'changed code and its rollback'() {
    let steps = ['js-reserve', 'js-charge'];
    let replays = 0;
    const ran = [];
    await deploy({
      'js-order': async function* (context) {
        replays++;
        for (const step of steps) { yield context.callActivity(step); }
        return yield context.waitForExternalEvent('packed');
      },
    }, Object.fromEntries(steps.map(step => [step, () => ran.push(step)])));
    const id = await client.scheduleNewOrchestration('js-order');
    await eventually(() => ran.length === 2);
    steps = steps.toReversed();
    replays = 0;
    await client.raiseOrchestrationEvent(id, 'packed', 'yes');
    await eventually(() => replays >= 2);
    steps = steps.toReversed();
    assert.deepEqual([await outputOf(id), ran], ['yes', steps]);
  },
  async 'an inserted commit'() {
    let topics = ['js-deposits'];
    let replays = 0;
    await deploy({
      'js-pay': async function* (context) {
        replays++;
        for (const topic of topics) {
          yield context.callActivity('actorcluster.commit', { publish: [{ topic, events: [{ type: 'paid', data: 5 }] }] });
        }
        context.setCustomStatus('waiting');
        yield context.waitForExternalEvent('confirmed');
      },
    }, {});
    const id = await client.scheduleNewOrchestration('js-pay');
    await eventually(async () => (await client.getOrchestrationState(id, true)).serializedCustomStatus);
    topics = ['js-audit', 'js-deposits'];
    replays = 0;
    await client.raiseOrchestrationEvent(id, 'confirmed');
    await eventually(() => replays >= 2);
    topics = ['js-deposits'];
    await endOf(id);
    assert.equal((await client.getOrchestrationHistory(id)).filter(each => each.type === 'TaskScheduled').length, 1);
  },
  async 'a limit and a version from headers'() {
    const ran = [];
    const metadataGenerator = async () => {
      const headers = new grpc.Metadata();
      headers.set('actorcluster-newest-version', 'v2.0');
      headers.set('actorcluster-limits', JSON.stringify({ activities: { 'js-bank': { maxConcurrent: 1, keyFrom: 'customer' } } }));
      return headers;
    };
    await deploy({
      'js-payroll': async function* (context) {
        const calls = ['ann', 'ann', 'ann', 'bob'].map(customer => context.callActivity('js-bank', { customer }));
        const urgent = context.callActivity('js-bank', { customer: 'eve' }, { tags: { 'actorcluster.priority': '1' } });
        yield sdk.whenAll([...calls, urgent]);
        return context.version;
      },
    }, { 'js-bank': (_, { customer }) => ran.push(customer) }, { metadataGenerator });
    assert.equal(await outputOf(await client.scheduleNewOrchestration('js-payroll')), '2.0');
    assert.deepEqual(ran, ['eve', 'bob', 'ann', 'ann', 'ann']);
  },
  async 'a graceful stop'() {
    const ran = [];
    let finish;
    const old = await deploy({}, { 'js-slow': () => new Promise(done => { ran.push('old'); finish = done; }) });
    await deploy({
      'js-job': calling('js-slow'),
      'js-pause': async function* (context) { yield context.createTimer(1); return 1; },
    }, {});
    const id = await client.scheduleNewOrchestration('js-job');
    await eventually(() => finish);
    await deploy({}, { 'js-slow': () => ran.push('new') });
    const stopping = old.stop();

    // This outlasts the node's worker-grace.
    await endOf(await client.scheduleNewOrchestration('js-pause'));
    finish('finished');
    await stopping;
    assert.deepEqual([await outputOf(id), ran], ['finished', ['old']]);
  },
  async 'a timeout'() {
    await deploy({
      'js-impatient': async function* (context) {
        try {
          yield context.callActivity('js-hangs', null, { tags: { 'actorcluster.timeout-ms': '100' } });
        } catch (failure) {
          return failure.details.errorType;
        }
      },
    }, { 'js-hangs': () => new Promise(() => {}) });
    assert.equal(await outputOf(await client.scheduleNewOrchestration('js-impatient')), 'System.TimeoutException');
  },
  async 'strict versions'() {
    for (const version of ['1.0', '2.0']) {
      const versioning = { version, matchStrategy: sdk.VersionMatchStrategy.Strict };
      await deploy({ 'js-strict': calling('js-version') }, { 'js-version': () => version }, { versioning });
    }
    for (const version of ['2.0', '1.0']) {
      assert.equal(await outputOf(await client.scheduleNewOrchestration('js-strict', null, { version })), version);
    }
  },
  async 'task hubs'() {
    const inHub = hub => ({ metadataGenerator: async () => grpc.Metadata.fromHttp2Headers({ taskhub: hub }) });
    for (const hub of ['js-staging', 'js-production']) {
      await deploy({ 'js-hosted': calling('js-hub') }, { 'js-hub': () => hub }, inHub(hub));
    }
    for (const hub of ['js-production', 'js-staging']) {
      const ofHub = new sdk.TaskHubGrpcClient({ ...options, ...inHub(hub) });
      const ids = await Promise.all([1, 2, 3, 4].map(() => ofHub.scheduleNewOrchestration('js-hosted')));
      assert.deepEqual(await Promise.all(ids.map(outputOf)), ids.map(() => hub));
    }
  },
  async 'a rewind of a branch that failed early'() {
    let isBroken = true;
    await deploy({
      'js-branches': async function* (context) {
        const invoice = context.callActivity('js-invoice');
        yield context.waitForExternalEvent('packed');
        yield context.callActivity('js-ship');
        if (invoice.isFailed) { throw invoice.getException(); }
        return yield invoice;
      },
    }, { 'js-invoice': () => { assert.ok(!isBroken, 'the service is down'); return 'sent'; }, 'js-ship': () => 1 });
    const id = await client.scheduleNewOrchestration('js-branches');
    await eventually(async () => (await client.getOrchestrationHistory(id)).some(each => each.type === 'TaskFailed'));
    await client.raiseOrchestrationEvent(id, 'packed');
    assert.equal((await endOf(id)).runtimeStatus, sdk.OrchestrationStatus.FAILED);
    isBroken = false;
    await client.rewindInstance(id, 'fixed');
    assert.equal(await outputOf(id), 'sent');
  },
};

async function main() {
  let failures = 0;
  for (const [name, check] of Object.entries(cases)) {
    await check().catch(failure => console.error(`${++failures}. ${name}:`, failure));
  }
  process.stdout.write('done\n', () => process.exit(failures));
}

main();
