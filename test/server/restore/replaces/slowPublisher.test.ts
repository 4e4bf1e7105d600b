/**
 * Replaces streams over an 80 ms link while a client publishes every 2.5 seconds, and counts the acknowledged messages
 * that are neither on the server nor in the safety backup. JETSTREAM_TEST_REPLACES sets the number of replaces.
 *
 * A message that arrives during a safety backup only causes another attempt, and on a busy machine every attempt would
 * get one. So the publisher waits during each safety backup, and resumes at a random point of its interval. In the last
 * attempt it resumes only when the delete is in flight, so every replace must succeed however slow the machine is.
 */
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { NatsConnection } from 'nats';
import { BackupMessageReader } from '../../../../src/engine/jobs/messages/backupMessageReader';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext, finishRun } from '../../../support/engine/engineRun';
import { backUpStream, planReplace, readPayloads, type PlannedReplace } from '../../../support/engine/replaceRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const replaceCount = Number(process.env['JETSTREAM_TEST_REPLACES'] ?? 12);
const publishIntervalMs = 2500;
const oneWayDelayMs = 40;
/** Number of times that a replace starts again if the stream changed during its safety backup. */
const maxRetries = 2;
/**
 * Number of servers per version. Each runs one replace at a time, because a standalone server restores or deletes only
 * one stream at a time.
 */
const serversPerVersion = 3;

class SlowPublisher {
  /**
   * One promise per published message. Resolves to the payload if the server acknowledged the message, otherwise to
   * undefined.
   */
  readonly ackedPayloads: Promise<string | undefined>[] = [];
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly nc: NatsConnection) {}

  async publish(): Promise<void> {
    const payload = crypto.randomUUID();
    const ack = this.nc.jetstream().publish('slow', payload);
    this.ackedPayloads.push(ack.then(() => payload).catch(() => undefined));
    await this.ackedPayloads.at(-1);
  }

  resume(waitMs = Math.random() * publishIntervalMs): void {
    this.timer ??= setTimeout(() => {
      void this.publish();
      this.timer = undefined;
      this.resume(publishIntervalMs);
    }, waitMs);
  }

  pause(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
  }
}

describe('replaces under a slow publisher', () => {
  const temp = useTempDir();
  const counts = { replaced: 0, retries: 0, acknowledged: 0, rejected: 0, lost: 0 };
  let startedCount = 0;

  async function replaceOnce(
    url: string,
    { request, plan }: PlannedReplace,
    backupReader: BackupMessageReader,
    relayEvents: EventEmitter,
  ): Promise<void> {
    const [result, sent] = await withClient(url, async (nc) => {
      const publisher = new SlowPublisher(nc);
      await publisher.publish();
      let retries = 0;
      relayEvents.once('delete', () => publisher.resume(0));
      const { streams } = await restore(
        request,
        plan,
        createContext(neverAborted, (event) => {
          if (event.kind === 'progress' && event.progress.phase === 'verify' && retries < maxRetries)
            publisher.resume();
          if (event.kind !== 'message') return;
          const isRetry = event.text.includes('changed during its safety backup');
          if (isRetry) retries += 1;
          // Every backup starts by logging the server's version.
          if (isRetry || event.text.startsWith('nats-server ')) publisher.pause();
        }),
      ).finally(() => publisher.pause());
      counts.retries += retries;
      return [streams[0], await Promise.all(publisher.ackedPayloads)] as const;
    });
    const { outcome, error, replaced } = result ?? {};
    assert.equal(outcome, 'restored', error?.message);
    const survivingPayloads = new Set(await readPayloads(url, 'SLOW'));
    const source = replaced?.savedIn;
    if (source !== undefined) {
      const page = await finishRun((ctx) => backupReader.read({ source, stream: 'SLOW' }, { limit: 100 }, ctx));
      for (const { body } of page.result.page.messages) survivingPayloads.add(Buffer.from(body).toString());
    }
    const acknowledged = sent.filter((payload) => payload !== undefined);
    counts.replaced += 1;
    counts.acknowledged += acknowledged.length;
    counts.rejected += sent.length - acknowledged.length;
    counts.lost += acknowledged.filter((payload) => !survivingPayloads.has(payload)).length;
    await withClient(url, async (_, jsm) =>
      assert.deepEqual((await jsm.streams.info('SLOW')).config.subjects, ['slow']),
    );
  }

  async function replaceRepeatedly(url: string): Promise<void> {
    const relayEvents = new EventEmitter();
    const getDelayMs = (bytes: Buffer) => {
      if (bytes.includes('STREAM.DELETE.SLOW')) relayEvents.emit('delete');
      return oneWayDelayMs;
    };
    const relay = await startRelay({ target: new URL(url).host, late: getDelayMs });
    const backupReader = new BackupMessageReader();
    try {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'SLOW', subjects: ['slow'] });
        await nc.jetstream().publish('slow', 'backed up');
      });
      const { port } = new URL(url);
      const folders = { source: await backUpStream(url, 'SLOW', temp(port, 'sets')), safetyFolder: temp(port, 'safe') };
      while (startedCount < replaceCount) {
        startedCount += 1;
        // A replace recreates the stream, which invalidates every earlier plan.
        await replaceOnce(url, await planReplace(relay.url, 'SLOW', folders), backupReader, relayEvents);
      }
    } finally {
      await Promise.all([relay.cut(), backupReader.dispose()]);
    }
  }

  it('lose no acknowledged message', async function () {
    this.timeout(180_000 + replaceCount * 5000);
    const versions = natsServerVersions.flatMap((version) => Array<string>(serversPerVersion).fill(version));
    await Promise.all(versions.map((version) => withNatsServer({ version }, ({ url }) => replaceRepeatedly(url))));
    console.log(`      ${JSON.stringify(counts)}`);
    assert.deepEqual([counts.lost, counts.replaced], [0, replaceCount]);
    assert.ok(counts.acknowledged >= replaceCount, 'each replace had an acknowledged message to keep');
    assert.ok(counts.rejected > 0, 'messages were published while a stream was being replaced');
  });
});
