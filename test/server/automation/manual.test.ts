import assert from 'node:assert/strict';
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { RetentionPolicy, StorageType } from 'nats';
import { commandTable } from '../../../src/cli/commandTable';
import { maskMeasurements, readSections, useManualSite, type Situation } from '../../support/cli/useManualSite';
import { listTaskPages, readPage } from '../../support/manual';
import type { NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteConsumer, readConsumer } from '../../support/streams/consumerClients';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the shell examples of the task pages', () => {
  const site = useManualSite();
  const { folder, startServer, backups, findNewest, run, backUp, publishOrders } = site;
  const { runApplication, putUrl, purgeOrders, damageStore, assertUrlIsIntact, assertOrders, setUp } = site;
  let local: NatsServer;
  /** Replaces the time after `--before` in an example. */
  let timeBeforeDamage = '';
  /** Replaces the name of the first set of a `diff`. */
  let olderSet = '';
  /** Replaces the time that a `jq` example compares with. */
  let searchStartTime = '';

  const startLocalServer = async () => {
    local = await startServer();
    writeContextFiles(folder(), { local: { url: local.url } });
  };
  const assertMigrated = async () =>
    assert.deepEqual(await readStream(site.newCluster.url, 'ORDERS'), await readStream(site.prod.url, 'ORDERS'));

  /** The situations by the heading of their section. */
  const situations: Record<string, Situation> = {
    // Something went wrong
    'A key was overwritten': {
      prepare: () => backUp().then(() => putUrl('wrong')),
      check: assertUrlIsIntact,
    },
    'A bucket was wiped': {
      prepare: async () => {
        timeBeforeDamage = new Date().toISOString();
        await withClient(site.prod.url, async (nc) => (await nc.jetstream().views.kv('CONFIG')).delete('db.url'));
        await backUp();
      },
      check: assertUrlIsIntact,
    },
    'A consumer is gone': {
      prepare: () => backUp().then(() => deleteConsumer(site.prod.url, 'ORDERS', 'billing')),
      check: async () => assert.equal((await readConsumer(site.prod.url, 'ORDERS', 'billing')).num_pending, 20),
    },
    'A stream is empty or missing': {
      prepare: async () => {
        // The earlier sections have left other losses in the history.
        rmSync(backups(), { recursive: true });
        await backUp();
        await withClient(site.prod.url, async (_, jsm) => {
          for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
        });
        await runApplication(501, 505, 2);
      },
      answers: { 'Type prod': 'prod' },
      check: () => assertOrders(505).then(assertUrlIsIntact),
    },
    'A stream has bad messages': { prepare: () => publishOrders(506, 530), check: () => assertOrders(500) },
    // Get started. Outputs name the account of a credentials file, which differs between runs.
    'Back up': { prepare: () => writeContextFiles(folder(), { prod: { url: site.prod.url } }) },
    'Restore a copy': { check: () => assertOrders(500, site.prod, 'ORDERS_COPY') },
    // Encrypt backups
    'Restore with only age and the NATS CLI': { check: () => assertOrders(500, site.newCluster) },
    // Schedule and retain
    'Remove old backups': { prepare: () => backUp().then(backUp).then(backUp) },
    // Control what your backups hold
    'Find what fills the location': { prepare: backUp },
    'Find what changed': {
      prepare: async () => {
        olderSet = findNewest(backups());
        timeBeforeDamage = new Date().toISOString();
        await backUp();
        await putUrl('wrong').then(backUp);
      },
      exitCodes: [5],
      check: assertUrlIsIntact,
    },
    'Erase a customer': {
      prepare: async () => {
        rmSync(backups(), { recursive: true });
        await withClient(site.prod.url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'INVOICES' });
          for (let id = 1; id <= 83; id++) await nc.jetstream().publish('orders.c7.new', `order ${id} of a customer`);
        });
        await backUp();
      },
    },
    'Change a key': {
      prepare: () => run('age-keygen -o old.key && age-keygen -o new.key && age-keygen -y new.key > new.txt'),
    },
    // Restore
    'Find a backup': { prepare: backUp },
    'Search a backup': {
      prepare: async () => {
        await withClient(site.prod.url, async (nc, jsm) => {
          searchStartTime = (await jsm.streams.getMessage('ORDERS', { seq: 500 })).timestamp.replace('Z', '');
          await jsm.streams.update('KV_CONFIG', { max_msgs_per_subject: 2 });
          const bucket = await nc.jetstream().views.kv('CONFIG');
          await bucket.put('db.url', 'outdated');
          await bucket.put('db.url', 'postgres://db.example.com/shop');
          await bucket.put('deleted', 'outdated');
          await bucket.delete('deleted');
        });
        await backUp();
      },
      // The next sections expect a bucket with one entry, and a history without a loss.
      check: async () => {
        await withClient(site.prod.url, (_, jsm) => jsm.streams.delete('KV_CONFIG'));
        await putUrl('postgres://db.example.com/shop');
        rmSync(backups(), { recursive: true });
        await backUp();
      },
    },
    'Restore streams': { answers: { '[y/N]': 'y' }, check: assertMigrated },
    'Replace an existing stream': { prepare: () => publishOrders(501, 530), check: () => assertOrders(500) },
    'Restore next to the original': { check: () => assertOrders(100, site.prod, 'ORDERS_EU') },
    // Develop with a local server
    'Pull a stream from production': { prepare: startLocalServer, check: () => assertOrders(500, local) },
    'Go back after an experiment': { check: () => assertOrders(500, local) },
    'Load a fixture': { prepare: startLocalServer, check: () => assertOrders(500, local) },
    // Recover a server
    'If all data is lost': {
      prepare: async () => {
        await backUp();
        await withClient(site.newCluster.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      },
      check: assertMigrated,
    },
    'Prepare for a failure': { answers: {} },
    // Salvage a store directory
    'Copy the directory': { prepare: damageStore },
    'Salvage the copy': { exitCodes: [3, 3] },
    'Restore the salvaged set': { check: () => assertOrders(499, site.newCluster) },
    // Manage configuration
    'Find differences': {
      prepare: () => {
        const path = folder('work', 'infra', 'nats', 'prod', 'stream_ORDERS.json');
        writeFileSync(path, readFileSync(path, 'utf8').replace('"max_msgs": -1', '"max_msgs": 400'));
      },
      exitCodes: [5],
    },
    'Apply a change': { check: () => assertOrders(400) },
    'Delete a stream or consumer': {
      prepare: () =>
        withClient(
          site.prod.url,
          async (_, jsm) => void (await jsm.consumers.add('ORDERS', { durable_name: 'audit' })),
        ),
      check: () =>
        withClient(site.prod.url, (_, jsm) => assert.rejects(jsm.consumers.info('ORDERS', 'audit'), /not found/)),
    },
    'Undo a change': { check: () => publishOrders(501, 501).then(() => assertOrders(401)) },
    // Troubleshoot
    'Read the whole error': { exitCodes: [1] },
    'A backup is incomplete': {
      prepare: async () => {
        const { url } = await startServer({ version: natsServerVersions.at(-2) ?? '' });
        writeContextFiles(folder(), { legacy: { url } });
        await withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'JOBS', storage: StorageType.Memory, retention: RetentionPolicy.Workqueue });
          await jsm.streams.add({ name: 'ORDERS' });
          await nc.jetstream().publish('JOBS', 'entry');
        });
      },
      exitCodes: [3],
    },
    'A backup is damaged': {
      prepare: async () => {
        await backUp();
        truncateSync(backups(findNewest(backups()), 'data', 'ORDERS', 'stream.arc.s2'), 1000);
      },
      exitCodes: [4],
    },
    'A data loss was intended': { prepare: () => backUp().then(purgeOrders).then(backUp), exitCodes: [7, 0] },
  };

  /** Replaces the times in an example with those of this run. A set's name stands for the newest set. */
  function insertTimes(script: string): string {
    return script
      .replace(/(undo\/)?\d{4}-[\d-]+T[\d-]+Z(-\d+)?/, (_, undo: string = '') => undo + findNewest(backups(undo)))
      .replace(/(?<= diff )\S+/, olderSet)
      .replace(/(?<=--before |--changed-since )\S+/, timeBeforeDamage)
      .replace(/(?<=\.time >= ")[^"]+/, searchStartTime);
  }

  it('print the lines that the README shows', async () => {
    await setUp();
    const [, session = ''] = /^```console\n([^]*?)^```/m.exec(readPage('README.md')) ?? [];
    const examples = session.split(/^\$ /m).slice(1);
    assert.equal(examples.length, 2);
    for (const [command = '', ...lines] of examples.map((each) => each.trim().split('\n'))) {
      const actual = maskMeasurements(await run(command));
      for (const line of lines) assert.ok(actual.includes(maskMeasurements(line.replace('…', ''))), actual);
      await withClient(site.prod.url, async (_, jsm) => {
        for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      });
    }
  });

  site.itGivesResults(
    listTaskPages().map((page) => ({ page, sections: readSections(page) })),
    situations,
    insertTimes,
  );

  it('include every command of the tool', () => {
    const examples = listTaskPages().flatMap((page) => readSections(page).flatMap((section) => section.examples));
    const missing = Object.keys(commandTable).filter(
      (name) => !examples.some(({ script }) => script.includes(`jetstream-backup ${name} `)),
    );
    assert.deepEqual(missing, []);
  });
});
