import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { RetentionPolicy, type JetStreamManager, type NatsConnection } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { assessBackup } from '../../../../src/engine/jobs/backup/assessBackup';
import { assessVerification } from '../../../../src/engine/jobs/sets/verify/assessVerification';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type RelayOptions } from '../../../support/servers/network/relay';
import { newestV1Version } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';
import { waitTimeoutMs } from '../../../support/waitTimeout';

/** Number of messages of 100 kB that fill one block of 8 MiB. */
const messagesPerBlock = 83;

describe('a snapshot during which the server removes a block', () => {
  const folder = useTempDir();

  /** Fills a block. The bodies differ, because a snapshot of equal ones is compressed to about one window. */
  async function publishBlock(nc: NatsConnection, block: number) {
    const js = nc.jetstream();
    await Promise.all(Array.from({ length: messagesPerBlock }, () => js.publish(`s.${block}`, randomBytes(100_000))));
  }

  /**
   * Backs up a stream of nine blocks, each with its own subject. Calls `disturb` in each snapshot after the server has
   * read the first block, and keeps the server from the last blocks until it resolves. Returns the result, and the live
   * and restored message counts by subject.
   */
  async function backUp(version: string, disturb: (changes: Changes, snapshot: number) => Promise<void>) {
    // The server compresses 1 MiB ahead for each thread, and disconnects a client that it cannot write to in time.
    const options = { version, threads: 2, config: `write_deadline: "${waitTimeoutMs}ms"` };
    return await withNatsServer(options, ({ url }) =>
      withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'S', subjects: ['s.*'] });
        let oldest = 0;
        let newest = 0;
        let snapshots = 0;
        const changes = {
          addBlock: () => publishBlock(nc, ++newest),
          removeBlock: async () => void (await jsm.streams.purge('S', { filter: `s.${++oldest}` })),
        };
        while (newest < 9) await changes.addBlock();
        const hold = holdEachSnapshot(nc, version, () => disturb(changes, ++snapshots));
        const relay = await startRelay({ target: new URL(url).host, hold });
        const request = backupRequest(plainSettings(relay.url), folder(), {
          windowSize: 1024 * 1024,
          ...(!waitsForAcks(version) && { chunkSize: 8192 }),
        });
        const { result } = await runBackup(request).finally(() => relay.cut());
        const live = await countBySubject(jsm);
        if (result.directory === undefined || result.streams[0]?.outcome !== 'backedUp') return { result, snapshots };
        await jsm.streams.delete('S');
        await runRestore(restoreRequest(plainSettings(url), result.directory));
        return { result, snapshots, live, restored: await countBySubject(jsm) };
      }),
    );
  }

  for (const version of ['2.9.10', newestV1Version]) {
    it(`is taken again on ${version} if a new block hides the skipped one`, async () => {
      const { result, snapshots, live, restored } = await backUp(version, async (changes, snapshot) => {
        if (snapshot > 1) return;
        await changes.addBlock();
        await changes.removeBlock();
      });
      assert.deepEqual([assessBackup(result).status, snapshots, restored], ['ok', 2, live]);
    });

    it(`is taken again on ${version} if the last block appears twice @full`, async () => {
      const { result, snapshots, live, restored } = await backUp(version, async (changes, snapshot) => {
        if (snapshot <= 2) await changes.removeBlock();
      });
      assert.deepEqual([assessBackup(result).status, snapshots, restored], ['ok', 3, live]);
    });
  }

  it('makes the backup incomplete if every attempt lacks a block @full', async () => {
    const { result, snapshots } = await backUp(newestV1Version, async (changes) => {
      await changes.addBlock();
      await changes.removeBlock();
      // This gives the server's list of blocks spare capacity again.
      await changes.addBlock();
    });
    const { status, details } = assessBackup(result);
    assert.deepEqual([status, snapshots], ['incomplete', 4]);
    const omission = /missing 83 messages with sequences from \d+ to \d+/;
    assert.match(details.join(' '), omission);

    // A folder without the manifest is what the NATS CLI would have written.
    const source = folder('plain');
    cpSync(join(result.directory ?? '', 'data', 'S'), source, { recursive: true });
    const verification = (ctx: OperationContext) => verifyBackup({ source, parallel: 1 }, ctx);
    const report = assessVerification((await finishRun(verification)).result);
    assert.equal(report.status, 'incomplete');
    assert.match(report.details.join(' '), omission);
    for (const options of [{}, { filter: { subjects: ['s.9'] } }]) {
      const { plan } = await withNatsServer({ version: newestV1Version }, ({ url }) =>
        runRestore(restoreRequest(plainSettings(url), source, options)),
      );
      assert.match(plan.streams[0]?.warnings.map(textOfWarning).join(' ') ?? '', omission);
    }
  });

  it('fails if the last block appears twice in every attempt @full', async () => {
    const { result } = await backUp(newestV1Version, async (changes, snapshot) => {
      await changes.removeBlock();
      if (snapshot < 4) await changes.addBlock();
    });
    const [stream] = result.streams;
    assert.deepEqual([stream?.outcome, stream?.error?.code], ['failed', 'changedMeanwhile']);
  });

  it('is not suspected on 2.9.10 for a work queue whose last block is empty', async () => {
    await withNatsServer({ version: '2.9.10' }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'S', subjects: ['s.*'], retention: RetentionPolicy.Workqueue });
        await nc.jetstream().publish('s.stuck', 'body');
        for (let block = 1; block <= 3; block += 1) await publishBlock(nc, block);
        for (let seq = 2; seq <= 1 + 3 * messagesPerBlock; seq += 1) await jsm.streams.deleteMessage('S', seq, false);
      });
      const { result, messages } = await runBackup(backupRequest(plainSettings(url), folder()));
      assert.equal(assessBackup(result).status, 'ok');
      assert.doesNotMatch(messages.join('\n'), /Retrying/);
    });
  });
});

interface Changes {
  addBlock: () => Promise<void>;
  removeBlock: () => Promise<void>;
}

/**
 * Returns whether a server stops a snapshot while acks are missing. Server 2.9.10 only waits 10 ms before each chunk
 * beyond its window of 8 MiB. With chunks of 8 KiB, it is at most in the fifth block after 30 s, when the engine
 * closes a silent connection.
 */
function waitsForAcks(version: string): boolean {
  return version !== '2.9.10';
}

/** Returns a relay hook that holds each snapshot of stream S at its first chunk until `action` resolves. */
function holdEachSnapshot(
  nc: NatsConnection,
  version: string,
  action: () => Promise<void>,
): NonNullable<RelayOptions['hold']> {
  const seen = new Set<string>();
  return (bytes) => {
    // The ack subject of each chunk contains the ID of its snapshot.
    const start = bytes.indexOf('$JS.SNAPSHOT.ACK.S.');
    const prefix = start < 0 ? undefined : /^.{19}\w+\./.exec(bytes.toString('latin1', start, start + 64))?.[0];
    if (prefix === undefined || seen.has(prefix)) return undefined;
    seen.add(prefix);
    // A server that waits for acks aborts after 5 s without one. Each of these releases one chunk of 128 KiB.
    const keepAlive = waitsForAcks(version) ? setInterval(() => nc.publish(`${prefix}0.0`), 1000) : undefined;
    return action().finally(() => clearInterval(keepAlive));
  };
}

async function countBySubject(jsm: JetStreamManager) {
  return (await jsm.streams.info('S', { subjects_filter: '>' })).state.subjects;
}
