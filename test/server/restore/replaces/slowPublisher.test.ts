/**
 * Replaces streams over an 80 ms link while a client publishes every 2.5 seconds, and counts the acknowledged messages
 * that are neither on the server nor in the safety backup. JETSTREAM_TEST_REPLACES sets the number of replaces.
 *
 * A message that arrives during a safety backup only causes another attempt, and on a busy machine every attempt would
 * get one. So the publisher waits during each safety backup, and resumes at a random point of its interval.
 */
import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { BackupMessages } from '../../../../src/engine/jobs/messages/backupMessages';
import { replaceStreams } from '../../../../src/engine/jobs/replace/replaceStreams';
import { follow } from '../../../../src/engine/jobs/run/follow';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, workerFile } from '../../../support/engine/engineRun';
import { backUpStream, planReplace, readPayloads, type PlannedReplace } from '../../../support/engine/replaceRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const never = new AbortController().signal;
const replaces = Number(process.env['JETSTREAM_TEST_REPLACES'] ?? 12);
const publishIntervalMs = 2500;
const oneWayDelayMs = 40;
/** Each runs one replace at a time, because a standalone server restores or deletes only one stream at a time. */
const serversPerVersion = 3;

class SlowPublisher {
  /** One entry for each message: its payload if it was acknowledged. */
  readonly sent: Promise<string | undefined>[] = [];
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly nc: NatsConnection) {}

  resume(waitMs = Math.random() * publishIntervalMs): void {
    this.timer ??= setTimeout(() => {
      const payload = crypto.randomUUID();
      const ack = this.nc.jetstream().publish('slow', payload);
      this.sent.push(ack.then(() => payload).catch(() => undefined));
      this.timer = undefined;
      this.resume(publishIntervalMs);
    }, waitMs);
  }

  pause(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
  }
}

describe('replaces under a slow publisher @full', () => {
  const temp = useTempDir();
  const counts = { replaced: 0, abortedAsBusy: 0, acknowledged: 0, rejected: 0, lost: 0 };
  let started = 0;

  async function replaceOnce(url: string, { request, plan }: PlannedReplace, backups: BackupMessages): Promise<void> {
    const [result, sent] = await withClient(url, async (nc) => {
      const publisher = new SlowPublisher(nc);
      const { streams } = await follow(replaceStreams(request, plan, never), (event) => {
        if (event.kind === 'progress' && event.progress.phase === 'verify') publisher.resume();
        // Every backup starts by logging the server's version.
        if (event.kind === 'message' && event.text.startsWith('nats-server ')) publisher.pause();
      }).finally(() => publisher.pause());
      return [streams[0], await Promise.all(publisher.sent)] as const;
    });
    const { outcome, error, replaced } = result ?? {};
    if (outcome !== 'restored') assert.deepEqual([error?.code, replaced?.now], ['changedMeanwhile', 'asItWas']);
    const kept = new Set(await readPayloads(url, 'SLOW'));
    if (replaced?.savedIn !== undefined) {
      const page = await finishRun(backups.read({ source: replaced.savedIn, stream: 'SLOW' }, { limit: 100 }, never));
      for (const { body } of page.result.page.messages) kept.add(Buffer.from(body).toString());
    }
    const acknowledged = sent.filter((payload) => payload !== undefined);
    counts[outcome === 'restored' ? 'replaced' : 'abortedAsBusy'] += 1;
    counts.acknowledged += acknowledged.length;
    counts.rejected += sent.length - acknowledged.length;
    counts.lost += acknowledged.filter((payload) => !kept.has(payload)).length;
    await withClient(url, async (_, jsm) =>
      assert.deepEqual((await jsm.streams.info('SLOW')).config.subjects, ['slow']),
    );
  }

  async function replaceRepeatedly(url: string): Promise<void> {
    const relay = await startRelay({ target: new URL(url).host, late: () => oneWayDelayMs });
    const backups = new BackupMessages(workerFile);
    try {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'SLOW', subjects: ['slow'] });
        await nc.jetstream().publish('slow', 'backed up');
      });
      const { port } = new URL(url);
      const folders = { source: await backUpStream(url, 'SLOW', temp(port, 'sets')), safetyFolder: temp(port, 'safe') };
      const planned = await planReplace(relay.url, 'SLOW', folders);
      // Aborted replaces are repeated, up to a limit that keeps the test finite.
      while (started - counts.abortedAsBusy < replaces && counts.abortedAsBusy < replaces * 2) {
        started += 1;
        await replaceOnce(url, planned, backups);
      }
    } finally {
      await Promise.all([relay.cut(), backups.dispose()]);
    }
  }

  it('lose no acknowledged message', async function () {
    this.timeout(180_000 + replaces * 5000);
    const versions = natsServerVersions.flatMap((version) => Array<string>(serversPerVersion).fill(version));
    await Promise.all(versions.map((version) => withNatsServer({ version }, ({ url }) => replaceRepeatedly(url))));
    console.log(`      ${JSON.stringify(counts)}`);
    assert.equal(counts.lost, 0);
    // How many replaces abort as busy depends on the machine's speed, so the printed counts show how much was tested.
    assert.ok(counts.replaced > 0 && counts.acknowledged > 0);
  });
});
