import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, DeliverPolicy, RetentionPolicy } from 'nats';
import type { BackupResult } from '../../../../src/engine';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { drainBacklog, drainConsumer } from '../../../support/application/checkAftermath';
import { backlog, describeServers, useSwapSite, type SwapStep } from '../../../support/application/useSwapSite';
import { createContext, plainSettings, restoreRequest } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { watchRequests } from '../../../support/servers/watchRequests';
import { consume } from '../../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

type Site = ReturnType<typeof useSwapSite>;

/** Backs up and deletes the interest stream ORDERS, and other streams with one consumer each. Returns the set. */
async function loseStreams(site: Site, others: Record<string, RetentionPolicy> = {}, config = {}): Promise<string> {
  await site.createBacklog({ retention: RetentionPolicy.Interest, ...config }, { deliver_policy: DeliverPolicy.All });
  await withClient(site.url(), async (_, jsm) => {
    for (const [name, retention] of Object.entries(others)) {
      await jsm.streams.add({ name, retention });
      await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
    }
  });
  const { result } = await site.tool.runWithJson<BackupResult>(0, 'backup', ...site.target());
  for (const name of await site.listStreams()) await deleteStream(site.url(), name);
  return result.directory ?? '';
}

/** Restores, and returns the output and the subjects of the API requests. */
async function restoreAndWatch(site: Site, url = site.url()) {
  const { subjects, connection } = await watchRequests(site.url());
  try {
    const { out, log } = await site.tool.run(0, 'restore', '--server', url, ...site.location(), '--yes');
    await connection.flush();
    return { output: out + log, subjects };
  } finally {
    await connection.close();
  }
}

const standaloneSteps: SwapStep[] = [
  'before the fence is raised',
  'before the upload',
  'in the middle of the upload',
  'directly after the upload',
  'after the comparison',
  'before the opening',
];
const clusterSteps: SwapStep[] = ['in the middle of the upload', 'before the replication'];

for (const [version, replicas] of [
  [newestV1Version, 1],
  [newestV1Version, 3],
  [newestVersion, 3],
] as const)
  describe(`a killed plain restore of an interest stream on ${describeServers(version, replicas)} @versions`, () => {
    const site = useSwapSite(version, replicas);
    beforeEach(() => loseStreams(site));

    for (const step of replicas > 1 ? clusterSteps : standaloneSteps)
      it(`is finished by the same command after a kill ${step}${step === 'directly after the upload' ? ' @quick' : ''}`, async () => {
        await site.kill(['restore'], step);
        await site.run(0, 'restore');
        await site.assertOpen();
        assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', 'worker', backlog.length), backlog);
      });
  });

const withoutDeletion = buildDeniedUserConfig('restore', '$JS.API.STREAM.DELETE.*');

describe(`a plain restore of an interest stream on nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 1, withoutDeletion);

  it('is an open upload with a warning if the user may not delete a fence @quick', async () => {
    await loseStreams(site);
    const { output, subjects } = await restoreAndWatch(site, site.url().replace('//', '//restore:secret@'));
    assert.match(output, /Stop the publishers of ORDERS first/);
    assert.doesNotMatch(subjects.join(), /DURABLE\.CREATE\._JETSTREAM_BACKUP_FENCE_|DELETE\._JETSTREAM_BACKUP_FENCE_/);
    await site.assertOpen();
  });

  it('is finished by the same command if other streams were restored before the kill', async () => {
    await loseStreams(site, { AUDIT: RetentionPolicy.Limits });
    await site.kill(['restore'], 'directly after the upload');
    assert.match((await site.run(3, 'restore')).out, /AUDIT already exists/);
    await deleteStream(site.url(), 'AUDIT');
    await site.assertOpen();
  });

  it('is finished by the same command if its first block still has the records of removed messages', async () => {
    await site.createBacklog({ retention: RetentionPolicy.Interest }, { deliver_policy: DeliverPolicy.All });
    // Times are compared in milliseconds.
    await delay(2);
    await withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.lost', 'last'));
    await consume(site.url(), 'ORDERS', 'worker', backlog.length);
    await eventually(async () => assert.equal((await site.readInfo()).state.messages, 1));
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');

    await site.kill(['restore'], 'directly after the upload');
    await site.run(0, 'restore');
    await site.assertOpen();
    assert.deepEqual(await drainConsumer(site.url(), 'ORDERS', 'worker'), ['last']);
  });

  it('prints the command that removes the fence after a kill that left the stream open', async () => {
    await loseStreams(site);
    await site.kill(['restore'], 'before the fence is deleted');
    const { out } = await site.run(0, 'restore', '--existing', 'skip');
    assert.match(out, /earlier restore of stream ORDERS[^]*restore --resolve finish/);
    await site.run(0, 'restore', '--resolve', 'finish');
    await site.assertOpen();
  });
});

describe(`a plain restore into an account with at most 8 streams on nats-server ${newestV1Version}`, () => {
  const limit = 'accounts { APP { jetstream { max_streams: 8 }, users: [{ user: app, password: app }] } }';
  const site = useSwapSite(newestV1Version, 1, `${limit}\nno_auth_user: app`);
  const limitsStreams = (...names: string[]) => Object.fromEntries(names.map((name) => [name, RetentionPolicy.Limits]));

  it('warns if the streams before it leave no room for its fence', async () => {
    await loseStreams(site, limitsStreams(...'ABCDEFG'));
    assert.match((await restoreAndWatch(site)).output, /Stop the publishers of ORDERS first.*no room/);
  });

  it('closes the stream if only the streams after it fill the account', async () => {
    await loseStreams(site, limitsStreams(...'PQRSTUV'));
    assert.doesNotMatch((await restoreAndWatch(site)).output, /Stop the|could not stay closed/);
  });

  it('succeeds without publishers if the room for its fence was taken after the plan', async () => {
    const set = await loseStreams(site);
    const request = {
      ...restoreRequest(plainSettings(site.url()), set),
      safetyFolder: site.tool.folder('sets'),
      toolVersion: '0.0.0',
    };
    const plan = await planRestore(request, createContext());
    await withClient(site.url(), (_, jsm) => Promise.all([...'ABCDEFG'].map((name) => jsm.streams.add({ name }))));
    const [result] = (await restore(request, plan, createContext())).streams;
    assert.deepEqual([result?.outcome, result?.compared, result?.advice], ['restored', 'equal', undefined]);
  });

  it('closes interest streams together, after the plain uploads that lie between them', async () => {
    await loseStreams(site, { AUDIT: RetentionPolicy.Interest, ...limitsStreams('B', 'C') });
    const { subjects } = await restoreAndWatch(site);
    const uploads = subjects.flatMap((each) => /^STREAM\.RESTORE\.(AUDIT|ORDERS|B|C)$/.exec(each)?.[1] ?? []);
    assert.deepEqual(uploads.slice(-2).toSorted(), ['AUDIT', 'ORDERS']);
  });
});

for (const [version, size, title] of [
  [newestVersion, 1, 'from a V2 archive'],
  [newestVersion, 3, 'with one replica'],
] as const)
  describe(`a plain restore of an interest stream ${title} on ${describeServers(version, size)}`, () => {
    const site = useSwapSite(version, size);

    it(`needs neither a fence nor a warning${size === 1 ? ' @quick' : ''}`, async () => {
      await loseStreams(site, {}, { num_replicas: 1 });
      const { output, subjects } = await restoreAndWatch(site);
      assert.doesNotMatch(output, /Stop the/);
      assert.doesNotMatch(subjects.join(), /_JETSTREAM_BACKUP_FENCE_/);
    });
  });

describe(`a plain restore of a replicated interest stream on ${describeServers(newestV1Version, 3)}`, () => {
  const site = useSwapSite(newestV1Version, 3);

  it('declares the stream again after its scale-up and before its opening', async () => {
    await loseStreams(site);
    const { output, subjects } = await restoreAndWatch(site);
    const changes = subjects.flatMap((each) => /^STREAM\.(RESTORE|UPDATE|CREATE)\.ORDERS$/.exec(each)?.[1] ?? []);
    assert.deepEqual(changes.slice(changes.lastIndexOf('RESTORE')), ['RESTORE', 'UPDATE', 'CREATE', 'UPDATE']);
    assert.doesNotMatch(output, /is offline|two minutes/);
  });
});

const withoutUpdates = buildDeniedUserConfig('no_update', '$JS.API.STREAM.UPDATE.*');

describe(`a plain restore of an interest stream with a memory consumer on a cluster of nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 3, withoutUpdates);

  beforeEach(async () => {
    await site.createBacklog(
      { retention: RetentionPolicy.Interest },
      { deliver_policy: DeliverPolicy.All, mem_storage: true },
    );
    const audit = { durable_name: 'audit', ack_policy: AckPolicy.Explicit, filter_subject: 'ORDERS.audit' };
    await withClient(site.url(), (_, jsm) => jsm.consumers.add('ORDERS', audit));
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
  });

  it('leaves no record after a kill, because only the same command can finish it', async () => {
    await site.kill(['restore'], 'directly after the upload');
    assert.deepEqual((await findOperations(site.tool.folder('sets'))).operations, []);
    assert.match((await site.run(0, 'restore')).out, /uploaded with retention limits/);
    await site.assertOpen();
    assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', 'worker', backlog.length), backlog);
  });

  it('keeps its retention if the user could not set a temporary one back', async () => {
    const url = site.url().replace('//', '//no_update:secret@');
    const { out } = await site.tool.runUnchecked('restore', '--server', url, ...site.location(), '--yes');
    assert.equal((await site.readInfo()).config.retention, RetentionPolicy.Interest, out);
  });
});

for (const version of [newestV1Version, newestVersion])
  describe(`the restore of replicated interest streams on ${describeServers(version, 3)} @versions`, () => {
    const site = useSwapSite(version, 3, '', 9);

    it('gives them all their replicas if they need 6 of 9 max_ha_assets', async () => {
      const names = ['A', 'B', 'C'];
      await withClient(site.url(), async (nc, jsm) => {
        for (const name of names) {
          await jsm.streams.add({ name, retention: RetentionPolicy.Interest, num_replicas: 3 });
          await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
          await eventually(() => nc.jetstream().publish(name, 'job', { msgID: 'job' }));
        }
      });
      await site.tool.run(0, 'backup', ...site.target());
      for (const name of names) await deleteStream(site.url(), name);
      await site.run(0, 'restore');
      await withClient(site.url(), async (_, jsm) => {
        for (const name of names) assert.equal((await jsm.consumers.info(name, 'worker')).cluster?.replicas?.length, 2);
      });
    });
  });
