import assert from 'node:assert/strict';
import {
  AckPolicy,
  DeliverPolicy,
  RetentionPolicy,
  StorageType,
  type JetStreamManager,
  type NatsConnection,
} from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { countOf } from '../../../../src/engine/util/text/format';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { waitTimeoutMs } from '../../../support/waitTimeout';
import { withNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions, newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const oldestVersion = natsServerVersions[0] ?? '';

/** Covers changes that the server itself makes to a stream during a backup and restore. */
describe('a stream that the server does not restore identically', () => {
  const folder = useTempDir();

  type ClientAction<T = void> = (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>;

  /**
   * Creates stream ODD, backs it up, restores it to another server of the same version, and inspects it with `inspect`.
   */
  async function runRoundTrip(
    version: string,
    retention: RetentionPolicy,
    populateStream: ClientAction,
    inspect: ClientAction = () => Promise.resolve(),
  ) {
    const backedUp = await withNatsServer({ version }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ODD', subjects: ['odd.*'], storage: StorageType.File, retention });
        await populateStream(nc, jsm);
      });
      return (await runBackup(backupRequest(plainSettings(url), folder()))).result;
    });
    assert.equal(backedUp.streams[0]?.outcome, 'backedUp', backedUp.streams[0]?.error?.message);
    const source = backedUp.directory ?? '';
    const verified = await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx));
    assert.deepEqual([verified.result.whole, verified.result.archives.flatMap((each) => each.problems)], [true, []]);
    return await withNatsServer({ version }, async ({ url }) => {
      const { plan, result } = await runRestore(restoreRequest(plainSettings(url), source));
      await withClient(url, inspect);
      const backup = backedUp.streams[0];
      const planned = plan.streams[0];
      const restored = result.streams[0];
      assert.deepEqual([restored?.outcome, restored?.compared, restored?.differences], ['restored', 'equal', []]);
      return { backup, warnings: planned?.warnings.map(textOfWarning), explained: restored?.explained };
    });
  }

  async function publish(nc: NatsConnection, subject: string, count: number): Promise<void> {
    for (let id = 0; id < count; id += 1) await nc.jetstream().publish(subject, 'body');
  }

  it(`has its missing messages explained in the result if nats-server ${newestVersion} drops them for lack of consumer interest`, async () => {
    const startPosition = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 3 };
    const { explained } = await runRoundTrip(newestVersion, RetentionPolicy.Interest, async (nc, jsm) => {
      await jsm.consumers.add('ODD', { durable_name: 'FROM3', ack_policy: AckPolicy.Explicit, ...startPosition });
      await publish(nc, 'odd.1', 5);
      const first = await (await nc.jetstream().consumers.get('ODD', 'FROM3')).next({ expires: waitTimeoutMs });
      await first?.ackAck();
      assert.equal((await jsm.streams.info('ODD')).state.messages, 4);
    });
    const reason = 'no consumer needs the removed messages';
    assert.deepEqual(explained?.[0], {
      kind: 'messages',
      what: 'messages',
      expected: '4',
      actual: '2',
      because: reason,
    });
  });
  it(`equals its backup on nats-server ${newestVersion} if a consumer starts after the last message`, async () => {
    const start = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 100 };
    await runRoundTrip(
      newestVersion,
      RetentionPolicy.Limits,
      async (nc, jsm) => {
        await publish(nc, 'odd.1', 5);
        await jsm.consumers.add('ODD', { durable_name: 'LATER', ack_policy: AckPolicy.Explicit, ...start });
      },
      async (_, jsm) => assert.equal((await jsm.consumers.info('ODD', 'LATER')).delivered.stream_seq, 99),
    );
  });
  it(`resumes at an earlier sequence on nats-server ${oldestVersion} without consumers missing new messages`, async () => {
    const { backup, warnings, explained } = await runRoundTrip(
      oldestVersion,
      RetentionPolicy.Interest,
      async (nc, jsm) => {
        await publish(nc, 'odd.1', 30);
        await jsm.consumers.add('ODD', { durable_name: 'LATE', ack_policy: AckPolicy.Explicit });
      },
      async (nc) => {
        await publish(nc, 'odd.1', 1);
        const consumer = await nc.jetstream().consumers.get('ODD', 'LATE');
        assert.equal((await consumer.next({ expires: waitTimeoutMs }))?.seq, 2);
      },
    );
    assert.equal(backup?.differsBecause, 'the server saved 1 as the last sequence, but the stream was at 30');
    assert.match(warnings?.join() ?? '', /^The stream was at sequence 30 but will continue after 1, because /);
    assert.deepEqual([explained?.[0]?.what, explained?.[0]?.expected, explained?.[0]?.actual], ['lastSeq', '30', '1']);
  });

  /**
   * Cases in which the oldest server writes an archive index that is inconsistent or lists fewer deleted messages than
   * it counts.
   */
  const miscountCases = [
    { deleted: [3, 9, 11, 2], purged: [3], held: 7, archived: 7, reappearing: 1 },
    { deleted: [10, 8, 12, 2], purged: [6, 3], held: 4, archived: 6, reappearing: 2 },
  ];
  for (const { deleted, purged, held, archived, reappearing } of miscountCases) {
    it(`can be backed up if nats-server ${oldestVersion} miscounts deletes before ${purged.join(' and ')}`, async () => {
      const { backup, warnings } = await runRoundTrip(oldestVersion, RetentionPolicy.Limits, async (nc, jsm) => {
        await publish(nc, 'odd.1', 12);
        for (const seq of deleted) await jsm.streams.deleteMessage('ODD', seq, seq === 8);
        for (const seq of purged) await jsm.streams.purge('ODD', { seq });
        assert.equal((await jsm.streams.info('ODD')).state.messages, held);
      });
      assert.deepEqual([backup?.announced, backup?.messages], [held, archived]);
      assert.equal(
        backup?.differsBecause,
        `${countOf(reappearing, 'message')} had been removed, but the server did not record which`,
      );
      assert.match(
        warnings?.join() ?? '',
        new RegExp(`^${reappearing} messages? removed before the backup will reappear`),
      );
    });
  }
});
