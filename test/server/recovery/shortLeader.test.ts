import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { CatalogReader } from '../../../src/engine/catalog/catalogReader';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import { removeFromStreams, type Removal } from '../../../src/engine/jobs/delete/removeFromStreams';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { planResolution } from '../../../src/engine/jobs/recovery/interrupted/planResolution';
import { resolveOperation } from '../../../src/engine/jobs/recovery/interrupted/resolveOperation';
import { stepDown } from '../../../src/engine/jobs/recovery/peers/stepDown';
import { listRepairOffers } from '../../../src/engine/jobs/repairPlan/listOffers';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { deletedSetDirectories, runPrune } from '../../support/engine/catalogRun';
import { backupRequest, createContext, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import {
  backUpStream,
  buildDeleteStreamRequest,
  markerOf,
  planReplace,
  readPayloads,
  runReplace,
} from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import type { Relay } from '../../support/servers/network/relay';
import {
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
  readConsumer,
  requestApi,
} from '../../support/streams/consumerClients';
import { backlogs, createSplitQueue, startShortLeaderRelay } from '../../support/streams/imitateShortLeader';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

eachCluster('an interest stream whose consumer awaits more messages than its leader has @quick', (cluster, version) => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const tool = useTool();

  const startRelay = async (options?: Parameters<typeof startShortLeaderRelay>[1]): Promise<Relay> =>
    cleanUp(await startShortLeaderRelay(cluster().url, options), (each) => each.cut());
  const backUp = async (url: string, name: string, extra: Partial<BackupRequest> = {}): Promise<BackupResult> =>
    (await runBackup(backupRequest(plainSettings(url), temp('sets'), { streams: [name], ...extra }))).result;
  const remove = async (url: string, name: string, removal: Removal = { kind: 'stream' }) => {
    const request = { ...buildDeleteStreamRequest(url, name, temp('safe')), removal };
    return (await finishRun((ctx) => removeFromStreams(request, ctx))).result.streams[0];
  };
  const moveLeader = (stream: string, preferred: string) =>
    eventually(async () => {
      const { to } = await stepDown(
        { settings: plainSettings(cluster().url), stream, preferred },
        createContext().signal,
      );
      assert.equal(to, preferred);
    });

  if (!serverRules(version).backlogsShowShortLeader) {
    it('is deleted before 2.14, whose backlogs can be wrong', async () => {
      await createSplitQueue(cluster().url, 'OLD');
      assert.equal((await remove((await startRelay()).url, 'OLD'))?.outcome, 'removed');
    });
    return;
  }

  it('is not replaced, merged, purged or deleted until its leader has moved as advised', async () => {
    const { url } = cluster();
    const name = 'GUARDED';
    const { consumerLeader } = await createSplitQueue(url, name, 2 * backlogs.real);
    const folders = { source: await backUpStream(url, name, temp('sets')), safetyFolder: temp('safe') };
    await withClient(url, (_, jsm) => jsm.streams.purge(name, { keep: backlogs.real }));
    let wasPaused = false;
    const relay = await startRelay({
      hold: (traffic) => void (wasPaused ||= traffic.includes(markerOf('UPDATE', name))),
    });

    const refusals = await Promise.all([
      remove(relay.url, name),
      remove(relay.url, name, { kind: 'messages' }),
      remove(relay.url, name, { kind: 'consumer', consumer: 'worker' }),
      planReplace(relay.url, name, folders).then(runReplace),
      planReplace(relay.url, name, folders, { existing: 'merge' }).then(runReplace),
    ]);
    const step = {
      kind: 'stepDown',
      stream: name,
      preferred: consumerLeader,
      goal: `make ${consumerLeader} the leader`,
    };
    assert.deepEqual(
      refusals.map((each) => [each?.error?.code, each?.error?.steps]),
      refusals.map(() => ['shortLeader', [step]]),
    );
    assert.deepEqual([wasPaused, (await readPayloads(url, name)).length], [false, backlogs.real]);

    await moveLeader(name, consumerLeader);
    assert.equal((await remove(relay.url, name))?.outcome, 'removed');
  });

  it('is replaced after the advised moves if two narrowed consumers have different leaders @full', async () => {
    const { url } = cluster();
    const name = 'NARROWED';
    const { leader, consumerLeader } = await createSplitQueue(url, name);
    await createConsumer(url, name, 'second');
    const folders = { source: await backUpStream(url, name, temp('sets')), safetyFolder: temp('safe') };
    const move = (target: { consumer?: string; preferred?: string }) =>
      stepDown({ settings: plainSettings(url), stream: name, ...target }, createContext().signal);
    await eventually(async () => {
      if ((await readConsumer(url, name, 'second')).cluster?.leader !== leader)
        assert.equal((await move({ consumer: 'second', preferred: leader })).to, leader);
    });
    await withClient(url, async (nc, jsm) => {
      for (const consumer of ['worker', 'second']) {
        const messages = await (
          await nc.jetstream().consumers.get(name, consumer)
        ).fetch({ max_messages: backlogs.real });
        for await (const message of messages) assert.ok(message.seq > 0);
      }
      for (const consumer of ['worker', 'second'])
        await jsm.consumers.update(name, consumer, { filter_subject: `${name}.odd` });
    });

    const replace = () => planReplace(url, name, folders).then(runReplace);
    const steps = (await replace())?.error?.steps?.filter((step) => step.kind === 'stepDown') ?? [];
    assert.equal(steps[0]?.preferred, consumerLeader);
    for (const step of steps) await move(step);
    assert.equal((await replace())?.outcome, 'restored');
  });

  it('advises more replicas instead of endless moves if two consumers have one replica on different servers @full @versions', async function () {
    if (serverRules(version).retentionUpdateScalesConsumers) this.skip();
    const { url } = cluster();
    const name = 'UNMOVABLE';
    const consumers = ['first', 'second'];
    const config = { name, subjects: [`${name}.*`], num_replicas: 3 };
    await withClient(url, (_, jsm) => jsm.streams.add(config));
    await createConsumer(url, name, 'first', { num_replicas: 1 });
    await eventually(async () => {
      await createConsumer(url, name, 'second', { num_replicas: 1 });
      const [first, second] = await Promise.all(consumers.map((each) => readConsumer(url, name, each)));
      if (first?.cluster?.leader !== second?.cluster?.leader) return;
      await deleteConsumer(url, name, 'second');
      assert.fail('both consumers are on one server');
    });
    await eventually(() => publishNumbered(url, name, backlogs.real));
    // The server reports an error for this update, but stores the new retention.
    const update = { ...config, retention: 'interest' };
    await assert.rejects(withClient(url, (nc) => requestApi(nc, `STREAM.UPDATE.${name}`, update)));
    const relay = await startRelay();

    const { message = '', steps } = (await remove(relay.url, name))?.error ?? {};
    const [, consumer = ''] =
      /Set num_replicas of consumer (\w+) to that of the stream/.exec(message) ?? assert.fail(message);
    assert.deepEqual(steps ?? [], []);
    await withClient(url, (_, jsm) => jsm.consumers.update(name, consumer, { num_replicas: 3 }));
    await eventually(async () => {
      const { replicas = [] } = (await readConsumer(url, name, consumer)).cluster ?? {};
      assert.equal(replicas.filter(({ current }) => current).length, 2);
    });
    const moves = (await remove(relay.url, name))?.error?.steps?.filter((step) => step.kind === 'stepDown') ?? [];
    for (const move of moves) await stepDown({ settings: plainSettings(url), ...move }, createContext().signal);
    assert.equal((await remove(relay.url, name))?.outcome, 'removed');
  });

  it('is backed up with a warning instead of a repair, and keeps its earlier backup until the sign has ended', async () => {
    const { url } = cluster();
    const name = 'SAVED';
    const leaders = await createSplitQueue(url, name, backlogs.reported);
    const full = await backUp(url, name);
    await withClient(url, (_, jsm) => jsm.streams.purge(name, { keep: backlogs.real }));
    const relay = await startRelay();
    const prune = async () => deletedSetDirectories(await runPrune(temp('sets'), { keepLast: 1 }));

    const short = await backUp(relay.url, name);
    assert.deepEqual(
      [short.streams[0]?.shortLeader, short.partialLosses],
      [{ ...leaders, messages: backlogs.real, consumer: 'worker', awaited: backlogs.reported }, undefined],
    );
    const { status, details, steps = [] } = assessBackup(short);
    assert.deepEqual([status, steps.map(({ kind }) => kind)], ['ok', ['stepDown']]);
    assert.match(details.join('\n'), /^The backup of stream SAVED may lack messages: its leader n\d has 10 messages/);
    const { directory = '' } = await backUp(relay.url, name);
    await backUp(relay.url, name, { data: false });
    assert.deepEqual(await prune(), [short.directory]);
    const catalog = await new CatalogReader().read([temp('sets')], 'test');
    assert.deepEqual(
      listRepairOffers(catalog, name, directory).map(({ backup }) => backup.directory),
      [full.directory],
    );

    await publishNumbered(url, name, backlogs.reported);
    assert.equal((await backUp(url, name)).streams[0]?.shortLeader, undefined);
    assert.ok((await prune()).includes(full.directory ?? ''));
  });

  it('reports a partial loss of the earlier backup if the messages are still missing without the sign', async () => {
    const { url } = cluster();
    await createSplitQueue(url, 'SKIPPED', backlogs.reported);
    const full = await backUp(url, 'SKIPPED');
    await withClient(url, (_, jsm) => jsm.streams.purge('SKIPPED', { keep: backlogs.real }));
    const short = await backUp((await startRelay()).url, 'SKIPPED', { consumers: false });
    assert.ok(short.streams[0]?.shortLeader);
    const { partialLosses = [] } = await backUp(url, 'SKIPPED');
    assert.deepEqual(
      partialLosses.map(({ directory }) => directory),
      [full.directory],
    );
  });

  it('is noted by status and by the default restore, which offers the earlier backup @full', async () => {
    const { url } = cluster();
    await createSplitQueue(url, 'NOTED', backlogs.reported);
    await backUp(url, 'NOTED');
    await withClient(url, (_, jsm) => jsm.streams.purge('NOTED', { keep: backlogs.real }));
    await backUp((await startRelay()).url, 'NOTED');
    const location = ['--directory', temp('sets'), '--name', 'test'];
    const { out: status } = await tool.run(0, 'status', ...location);
    assert.match(status, /NOTED: Its latest backup may lack messages[^]*Prune keeps 1 backup set/);
    assert.doesNotMatch(status, /repair/);
    const { out: repair } = await tool.run(0, 'repair', ...location, '--server', url, '--stream', 'NOTED');
    assert.doesNotMatch(repair, /merge/);
    await withClient(url, (_, jsm) => jsm.streams.delete('NOTED'));
    const { out, log } = await tool.run(0, 'restore', ...location, '--server', url, '--dry-run');
    assert.match(out + log, /The backup of stream NOTED may lack messages[^]*--existing merge/);
  });

  it('stops a repair, a recreation and a lower limit in the tool, which prints the move @full', async () => {
    const { url } = cluster();
    const name = 'TOOL';
    const { consumerLeader } = await createSplitQueue(url, name, backlogs.reported);
    await backUp(url, name);
    await withClient(url, (_, jsm) => jsm.streams.purge(name, { keep: backlogs.real }));
    assert.equal((await backUp(url, name)).partialLosses?.length, 1);
    writeContextFiles(tool.folder(), { test: { url: (await startRelay()).url } });
    const common = ['--directory', temp('sets'), '--context', 'test', '--yes', '--confirm', name];
    const assertStopped = async (...command: string[]) => {
      const { code, out, log } = await tool.runUnchecked(...command, ...common);
      assert.notEqual(code, 0);
      assert.ok(
        (out + log).includes(`nats stream cluster step-down TOOL --preferred ${consumerLeader} --context test`),
        out + log,
      );
      assert.equal((await readPayloads(url, name)).length, backlogs.real);
    };
    const apply = async (changes: object, ...flags: string[]) => {
      const config = { name, subjects: [`${name}.*`], retention: 'interest', num_replicas: 3, ...changes };
      writeFileSync(temp('stream_TOOL.json'), JSON.stringify(config));
      await assertStopped('apply', temp('stream_TOOL.json'), '--update-streams', ...flags);
    };
    await assertStopped('repair', '--stream', name);
    await apply({ retention: 'workqueue' }, '--recreate');
    await apply({ max_msgs: 1 }, '--backup-first');
  });

  it('shows no sign in a single reading, if a reading fails, or if new messages explain the backlog @full', async () => {
    const { url } = cluster();
    await createSplitQueue(url, 'HEALTHY');
    const assertNoSign = async ({ url: through }: Relay) => {
      const [saved] = (await backUp(through, 'HEALTHY')).streams;
      assert.deepEqual([saved?.outcome, saved?.shortLeader], ['backedUp', undefined]);
    };
    /** Starts a relay that runs `action` before the stream is read again after each changed listing. */
    const beforeRereading = (action: (inbox: string) => Promise<unknown>) => {
      let isDue = false;
      return startRelay({
        isChanged: () => (isDue = true),
        hold: (traffic) => {
          const inbox = /PUB \S+STREAM\.INFO\.HEALTHY (\S+)/.exec(traffic)?.[1];
          if (inbox === undefined || !isDue) return undefined;
          isDue = false;
          return action(inbox);
        },
      });
    };
    let listings = 0;
    await assertNoSign(await startRelay({ isChanged: () => ++listings === 1 }));

    const failure = JSON.stringify({ error: { code: 500, err_code: 10051, description: 'failed' } });
    let failures = 0;
    await assertNoSign(
      await beforeRereading(async (inbox) => {
        if (++failures === 1) await withClient(url, (nc) => (nc.publish(inbox, failure), nc.flush()));
      }),
    );

    // The backlog grows before each listing and drains after it, so neither reading of the stream has as many messages.
    await assertNoSign(
      await beforeRereading(async () => {
        await publishNumbered(url, 'HEALTHY', backlogs.reported - backlogs.real);
        await withClient(url, (_, jsm) => jsm.streams.purge('HEALTHY', { keep: backlogs.real }));
      }),
    );
  });

  it('shows no sign while its messages expire', async () => {
    await createSplitQueue(cluster().url, 'EXPIRING', backlogs.real, { max_age: 59e9 });
    assert.equal((await backUp((await startRelay()).url, 'EXPIRING')).streams[0]?.shortLeader, undefined);
  });

  it('shows the sign with message TTLs only while no message is removed @full', async () => {
    const { url } = cluster();
    await createSplitQueue(url, 'TTL', backlogs.real, { allow_msg_ttl: true, max_msgs: backlogs.real });
    assert.ok((await backUp((await startRelay()).url, 'TTL')).streams[0]?.shortLeader);
    const hold = (traffic: string) =>
      traffic.includes('consumer_list_response') ? publishNumbered(url, 'TTL', 1) : undefined;
    assert.equal((await backUp((await startRelay({ hold })).url, 'TTL')).streams[0]?.shortLeader, undefined);
  });

  it('costs no request without the sign, or if it has another retention @full', async () => {
    const { url } = cluster();
    const countRequests = async (name: string, retention: string, isChanged: boolean) => {
      await createSplitQueue(url, name, backlogs.real, { retention });
      let count = 0;
      const hold = (traffic: string) => void (count += traffic.match(/PUB \S+(STREAM\.INFO|CONSUMER\.)/g)?.length ?? 0);
      await backUp((await startRelay({ isChanged: () => isChanged, hold })).url, name);
      return count;
    };
    const [usual, ...others] = await Promise.all([
      countRequests('PLAIN', 'limits', false),
      countRequests('WORK', 'workqueue', true),
      countRequests('QUIET', 'interest', false),
    ]);
    assert.deepEqual(others, [usual, usual]);
  });

  /** Fails a replace, because an application creates and uses the stream just before the upload. */
  async function failReplace(name: string, isReplyLost: boolean) {
    const { url } = cluster();
    // A stream with a source gets no fence, which would keep the application out.
    const sources = [{ name: 'IDLE' }];
    await createNumberedStream(url, name, 3, { sources });
    const source = await backUpStream(url, name, temp('sets'));
    let phase: 'original' | 'deleted' | 'taken' = 'original';
    const takeName = async () => {
      await createSplitQueue(url, name, backlogs.real, { sources });
      if (isReplyLost) relay.dropConnections();
    };
    const relay: Relay = await startRelay({
      hold: (traffic) => {
        if (phase === 'original' && traffic.includes(`STREAM.DELETE.${name} `)) phase = 'deleted';
        if (phase !== 'deleted' || !traffic.includes(`STREAM.RESTORE.${name} `)) return undefined;
        phase = 'taken';
        return takeName();
      },
    });
    const result = await runReplace(await planReplace(relay.url, name, { source, safetyFolder: temp('safe') }));
    return { result, relay };
  }

  it('does not stop the rollback of a failed replace @full', async () => {
    const { result } = await failReplace('FAILED', true);
    assert.equal(result.replaced?.now, 'putBack', JSON.stringify(result));
    assert.equal((await eventually(() => readPayloads(cluster().url, 'FAILED'))).length, 3);
  });

  it('stops the finish of an unfinished replace, but not its rollback', async () => {
    const { relay } = await failReplace('UNFINISHED', false);
    const resolve = async (resolution: 'finish' | 'rollBack') => {
      const [operation] = (await findOperations(temp('safe'))).operations;
      const target = buildDeleteStreamRequest(relay.url, 'UNFINISHED', temp('safe'));
      const request = { ...target, folder: operation?.folder ?? '', resolution, confirmed: ['UNFINISHED'] };
      const { result: plan } = await finishRun((ctx) => planResolution(request, ctx));
      return (await finishRun((ctx) => resolveOperation(request, plan, ctx))).result;
    };
    assert.equal((await resolve('finish')).restore?.streams[0]?.error?.code, 'shortLeader');
    const rolledBack = await resolve('rollBack');
    assert.ok(rolledBack.isResolved, JSON.stringify(rolledBack));
    assert.equal((await readPayloads(cluster().url, 'UNFINISHED')).length, 3);
  });
});
