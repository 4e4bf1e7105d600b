import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import type { BackupResult, RecoveryReport, RunbookStep } from '../../../src/engine';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { InterestCluster } from '../../support/application/interestCluster';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { messagesPerStream } from '../../support/servers/accountCluster';
import { natsCliPath, natsServerVersions } from '../../support/servers/tools';
import { writeContextFiles } from '../../support/vscode/contextFiles';

/** Dropping messages is a race, which two runs with 16 streams did not show. */
const streamCount = 24;

type Assessed = RecoveryReport & { steps: RunbookStep[] };

for (const version of natsServerVersions.slice(-2)) {
  describe(`the interest streams of a replaced server on nats-server ${version} @versions`, () => {
    const { folder, env, run, runUnchecked, runWithJson } = useTool();
    const prod = ['--context', 'prod'];
    const assessArguments = ['assess', ...prod, '--system-context', 'system'];
    let cluster: InterestCluster;
    beforeEach(async () => {
      cluster = await InterestCluster.start(version);
      writeContextFiles(folder(), cluster.contexts);
    });
    afterEach(() => cluster.stop());

    const listShort = ({ streams }: RecoveryReport) =>
      streams.flatMap(({ name, verdict }) => (verdict === 'shortReplica' ? name : []));
    const listOpenSteps = ({ steps }: Assessed) =>
      steps.flatMap(({ kind, state }) => (state === 'open' && kind !== 'backUp' ? kind : []));

    /** Returns the report, and the command lines for the NATS CLI that start with `prefix`. */
    async function assess(exitCode: number, prefix = 'nats ') {
      const { result, steps = [] } = await runWithJson<Assessed>(exitCode, ...assessArguments);
      const lines = steps.map((step) => (step as { command?: string }).command ?? '');
      return { report: result, commands: lines.filter((line) => line.startsWith(prefix)) };
    }

    const paste = (line: string) =>
      promisify(execFile)(natsCliPath(), line.split(' ').slice(1), { env, timeout: 60_000 });

    async function assertNothingLostIfLedBy(server: string): Promise<void> {
      await cluster.awaitReplicas(3);
      await eventually(() => assess(0));
      await cluster.moveLeadersTo(server);
      assert.deepEqual(await cluster.countLostMessages(), {});
    }

    async function startWithShortReplicas(): Promise<string[]> {
      await cluster.createStreams(streamCount);
      await cluster.startPublishers();
      return await cluster.makeReplicasShort();
    }

    it('keep every message if the runbook is followed with a new name', async () => {
      await cluster.createStreams(streamCount);
      await cluster.accounts.createStream('SINGLE', ['n3']);
      await cluster.startPublishers();
      await run(0, 'backup', ...prod);
      await cluster.server('n3').end();

      const out = await eventually(async () => {
        const printed = (await run(8, ...assessArguments, '--verbose')).out;
        assert.match(
          printed,
          /Restore SINGLE[^]*replacement for n3 under a new server name[^]*Remove n3 from the cluster/,
        );
        return printed;
      });
      assert.match(
        out,
        /other accounts .* would restart empty.*\n +nats server cluster peer-remove n3 --context system\n/,
      );
      const restore = /^ +jetstream-backup (restore .*)/m.exec(out)?.[1] ?? assert.fail(out);
      await run(0, ...restore.split(' '), '--confirm', 'SINGLE', '--yes');
      await cluster.accounts.cluster.addServer('n4');
      const { commands } = await eventually(async () => {
        const assessed = await assess(8);
        assert.equal(assessed.commands.length, streamCount + 1);
        return assessed;
      });
      for (const line of commands) await paste(`${line} --force`);

      await assertNothingLostIfLedBy('n4');
      assert.equal(await cluster.accounts.readMessageCount('SINGLE'), messagesPerStream);
    });

    it('keep every message under the old name if they have two replicas while the empty server starts', async () => {
      await cluster.createStreams(streamCount);
      await cluster.startPublishers();
      await cluster.server('n3').end();
      await cluster.scale(cluster.streams, 2);
      await cluster.restart('n3', 'empty');
      await cluster.scale(cluster.streams, 3);
      await assertNothingLostIfLedBy('n3');
    });

    it('are reported under publishers if their replicas are short, and keep every message after the healing', async () => {
      await startWithShortReplicas();
      const { report } = await assess(8);
      const short = await cluster.listShortStreams('n3');
      assert.deepEqual(listShort(report), short);

      const led = short.slice(0, 4);
      await cluster.moveLeadersTo('n3', led);
      const leading = await assess(8);
      assert.deepEqual([listShort(leading.report), listOpenSteps(leading.report)], [short, ['moveLeaders']]);
      for (const line of leading.commands) await paste(line);
      const moved = await assess(8);
      assert.deepEqual([listOpenSteps(moved.report), moved.commands], [['healReplica'], []]);
      assert.deepEqual(moved.report.steps.find(({ kind }) => kind === 'healReplica')?.open.toSorted(), cluster.streams);

      await cluster.server('n3').end();
      await cluster.scale(cluster.streams, 2);
      await cluster.restart('n3');
      await cluster.scale(cluster.streams, 3);
      await assertNothingLostIfLedBy('n3');
    });

    it('keep every message if their short replicas are moved to a spare server', async () => {
      await startWithShortReplicas();
      await cluster.moveLeadersTo('n1');
      await cluster.accounts.cluster.addServer('n4');
      const { commands } = await eventually(async () => {
        const assessed = await assess(8);
        assert.deepEqual(listOpenSteps(assessed.report), ['removeShortPeer']);
        return assessed;
      });
      // A replica can still drop a message after it has caught up, so an earlier list can be incomplete.
      const short = await cluster.listShortStreams('n3');
      assert.deepEqual(
        commands,
        [...cluster.streams.filter((name) => !short.includes(name)), ...short].map(
          (name) => `nats stream cluster peer-remove ${name} n3 --context prod`,
        ),
      );
      for (const line of commands) await paste(line);
      await eventually(async () => {
        const remaining = await cluster.readReplicas('n3');
        assert.equal(remaining.size, 0);
      });
      await cluster.awaitReplicas(3);
      await eventually(() => assess(0));
      await cluster.moveLeadersTo('n4');
      assert.deepEqual(await cluster.countLostMessages(), {});
    });

    it('keep every message if a short replica leads them, and the advice of a replace and a backup is followed', async () => {
      const backUp = () => runWithJson<BackupResult>(0, 'backup', ...prod);
      const listWarned = ({ streams }: BackupResult) =>
        streams.flatMap(({ name, shortLeader }) => (shortLeader ? name : []));
      await cluster.createStreams(streamCount);
      await cluster.startPublishers();
      const { result: first } = await backUp();
      const earlier = first.directory ?? '';
      assert.deepEqual(listWarned(first), []);
      // A consumer with a filter awaits only half of the messages, so it shows only a larger gap.
      const short = await cluster.makeReplicasShort((name) => cluster.listConsumers(name).length === 1);
      const [stream = ''] = short;
      await cluster.moveLeadersTo('n1');
      await cluster.moveLeadersTo('n3', short, 'STREAM');

      const replace = ['--stream', stream, '--existing', 'replace', '--yes', '--confirm', stream, ...prod];
      const { out: refusal } = await run(1, 'restore', earlier, ...replace);
      const move = /^ +(nats .*)/m.exec(refusal)?.[1] ?? assert.fail(refusal);
      assert.equal(move, `nats stream cluster step-down ${stream} --preferred n1 --context prod`);

      await cluster.stopClients();
      const { result: warned, steps = [] } = await backUp();
      assert.deepEqual([listWarned(warned), warned.partialLosses, warned.resets], [short, undefined, undefined]);
      await run(0, 'prune', ...prod, '--keep-last', '1', '--yes');
      await run(0, 'verify', earlier);
      const commands = steps.map((step) => (step as { command?: string }).command ?? '');
      assert.equal(commands[0], move);
      for (const line of commands) await paste(line);
      await cluster.awaitReplicas(3);

      const { result: full, steps: further = [] } = await backUp();
      assert.deepEqual([listWarned(full), full.partialLosses, full.resets, further], [[], undefined, undefined, []]);
      await run(0, 'prune', ...prod, '--keep-last', '1', '--yes');
      assert.ok(!existsSync(earlier));
      await run(0, 'restore', full.directory ?? '', ...replace);
      await cluster.awaitReplicas(3);
      await cluster.moveLeadersTo('n3', [stream]);
      assert.deepEqual(await cluster.countLostMessages(), {});
    });

    it('lose messages if a short replica leads their consumers', async () => {
      const short = await startWithShortReplicas();
      await cluster.moveLeadersTo('n3');
      assert.deepEqual(Object.keys(await cluster.countLostMessages()), short);
    });

    it('raise no alarm under publishers and filtered workers, or while they are scaled up', async () => {
      await cluster.createStreams(streamCount, 2);
      await cluster.startPublishers();
      cluster.startWorkers();
      let isScaled = false;
      const scaling = cluster.scale(cluster.streams, 3).finally(() => (isScaled = true));
      for (let runsAfterward = 0; runsAfterward < 3; runsAfterward += Number(isScaled))
        assert.doesNotMatch((await runUnchecked(...assessArguments, '--json')).out, /shortReplica/);
      await scaling;
      await assess(0);
      assert.doesNotMatch((await run(0, 'backup', ...prod)).out, /may lack messages/);
    });

    it('raise no alarm if a stuck replica keeps messages that were acknowledged', async () => {
      await cluster.createStreams(2);
      await cluster.startPublishers();
      await cluster.stopClients();
      await cluster.moveLeadersTo('n1');
      await cluster.freeze('n3');
      for (const [stream, consumer] of Object.entries({ Q01: 'all', Q02: 'left' }))
        for await (const message of cluster.client.jetstream().fetch(stream, consumer, { batch: 5, expires: 30_000 }))
          await message.ackAck();

      const { streams } = await eventually(async () => {
        const { report } = await assess(0);
        const counts = report.streams.map(({ peers }) =>
          peers.map(({ holds }) => Number(holds?.lastSeq) - (holds?.messages ?? 0)),
        );
        assert.deepEqual(counts, [
          [5, 5, 0],
          [5, 5, 0],
        ]);
        return report;
      });
      assert.deepEqual(
        streams.map(({ verdict }) => verdict),
        ['healsByItself', 'healsByItself'],
      );
    });

    it('are not said to have lost messages because a single-replica stream came back empty', async () => {
      await cluster.createStreams(2);
      await cluster.accounts.createStream('SINGLE', ['n3']);
      await cluster.startPublishers();
      const { result: first } = await runWithJson<BackupResult>(0, 'backup', ...prod);
      await cluster.server('n3').end();
      await cluster.scale(cluster.streams, 2);
      await cluster.restart('n3', 'empty');
      await cluster.scale(cluster.streams, 3);
      assert.deepEqual(await cluster.countLostMessages(), {});
      await eventually(async () => assert.equal(await cluster.accounts.readMessageCount('SINGLE'), 0));
      await eventually(() => cluster.client.jetstream().publish('SINGLE', 'new', { msgID: 'new' }));

      const outputs = [
        await run(0, 'repair', ...prod, '--yes', '--confirm', '*'),
        await run(0, 'backup', ...prod),
        await run(0, 'status', ...prod),
        await run(0, ...assessArguments),
      ];
      for (const { out, log } of outputs) assert.doesNotMatch(out + log, /may have lost|rewind|--stream Q0/);
      await run(0, 'backup', ...prod);
      await run(0, 'prune', ...prod, '--keep-last', '1', '--yes');
      await run(0, 'verify', first.directory ?? '');
    });

    if (serverRules(version).newReplicasDropInterestMessages)
      it('get short replicas if they are scaled up from one under publishers by one update, which assess reports', async () => {
        await cluster.createStreams(streamCount, 1);
        await cluster.startPublishers();
        await cluster.scale(cluster.streams, 3);
        const short = new Set<string>();
        for (const server of ['n1', 'n2', 'n3'])
          for (const name of await cluster.listShortStreams(server)) short.add(name);
        assert.ok(short.size > 0);
        assert.deepEqual(listShort((await assess(8)).report), [...short].sort());
      });
  });
}
