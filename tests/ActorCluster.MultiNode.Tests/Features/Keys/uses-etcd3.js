// A program that uses npm's etcd3. Usage: node uses-etcd3.js HOST:PORT…
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Etcd3 } = require('etcd3');

async function main() {
  const client = new Etcd3({ hosts: process.argv.slice(2) });
  const watcher = await client.watch().prefix('node/').withPreviousKV().create();
  const deleted = once(watcher, 'delete');
  const lease = client.lease(60);
  await lease.put('node/alive').value('yes');
  assert.equal((await lease.keepaliveOnce()).TTL, '60');
  await lease.revoke();
  assert.equal((await deleted)[1].value.toString(), 'yes');
  await watcher.cancel();

  await client.lock('node/lock').do(() => assert.rejects(client.lock('node/lock').acquire()));

  const add = () => client.stm({ retries: 20 }).transact(async (tx) => tx.put('node/sum').value((await tx.get('node/sum').number()) + 1));
  await Promise.all([add(), add(), add()]);
  assert.equal(await client.get('node/sum').number(), 3);

  const election = client.election('node');
  const first = await election.campaign('ann').wait();
  const second = election.campaign('bob').wait();
  await first.resign();
  await second;
  assert.equal((await election.observe()).leader(), 'bob');
  console.log('done');
  process.exit(0);
}

main();
