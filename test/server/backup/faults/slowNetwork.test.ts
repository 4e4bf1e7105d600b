import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { useTool } from '../../../support/engine/useTool';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';
import { withClient } from '../../../support/streams/sampleStreams';

/** Network speed in Mbit/s. At the default, an 8 MiB window takes far longer than the servers' `write_deadline`. */
const megabits = Number(process.env['JETSTREAM_TEST_MBIT'] ?? 8);
/** The default `write_deadline` of 10 s applies at 1 Mbit/s. Faster networks get a shorter one, to save time. */
const config = `write_deadline: "${Math.max(2, 10 / megabits)}s"`;
const messageCount = 140;

describe('the backup of a large stream over a slow network', function () {
  this.timeout(15 * 60_000);
  const { folder, run } = useTool();

  const withSlowNetwork = <T>(version: string, streams: string[], work: (url: string) => Promise<T>) =>
    withNatsServer({ version, config }, async ({ url }) => {
      await withClient(url, async (nc, jsm) => {
        for (const name of streams) {
          await jsm.streams.add({ name });
          for (let id = 0; id < messageCount; id += 1) await nc.jetstream().publish(name, randomBytes(100_000));
        }
      });
      const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: megabits * 125_000 });
      try {
        return await work(relay.url);
      } finally {
        await relay.cut();
      }
    });

  const backUpSlowly = (version: string, extra: Partial<BackupRequest> = {}, streams = ['BIG']) =>
    withSlowNetwork(version, streams, (url) => runBackup(backupRequest(plainSettings(url), folder(), extra)));

  for (const [version, streams] of [
    [newestV1Version, ['BIG']],
    [newestVersion, ['BIG', 'NEXT']],
  ] as const) {
    it(`completes after one retry with a smaller window on nats-server ${version}`, async () => {
      const { result, messages } = await backUpSlowly(version, { parallel: 1 }, [...streams]);
      assert.deepEqual(
        result.streams.map(({ outcome, messages, error }) => [outcome, messages, error]),
        streams.map(() => ['backedUp', messageCount, undefined]),
      );
      assert.equal(messages.filter((text) => text.includes('with a smaller window')).length, 1, messages.join('\n'));
    });
  }

  it('gives the smaller window to the medium streams that were waiting for their turn', async () => {
    await withNatsServer({ version: newestVersion }, async ({ url }) => {
      for (const name of ['A', 'B', 'C']) await createBigStream(url, { name, megabytes: 3 });
      // The first snapshot arrives slowly, and then loses its connection.
      const windows: (string | undefined)[] = [];
      let slowChunks = 0;
      const late = (bytes: Buffer) => {
        const requests = bytes.toString('latin1').matchAll(/"deliver_subject"[^}]*}/g);
        for (const [request] of requests) windows.push(/"window_size":(\d+)/.exec(request)?.[1]);
        if (windows.length !== 1 || bytes.length < 10_000) return 0;
        if ((slowChunks += 1) === 20) relay.dropConnections();
        return 200;
      };
      const relay = await startRelay({ target: new URL(url).host, late });
      const { result } = await runBackup(backupRequest(plainSettings(relay.url), folder())).finally(() => relay.cut());
      assert.deepEqual(
        result.streams.map(({ outcome }) => outcome),
        ['backedUp', 'backedUp', 'backedUp'],
      );
      assert.deepEqual(windows, [undefined, '524288', '524288', '524288']);
    });
  });

  it('keeps a windowSize that the user chose, and names it in the error', async () => {
    const { result } = await backUpSlowly(newestVersion, { windowSize: 16 * 1024 * 1024 });
    assert.match(result.streams[0]?.error?.message ?? '', /too slow.*windowSize.*write_deadline/);
  });

  it('names the flag of the command-line tool in an error from the worker thread', async () => {
    const { out } = await withSlowNetwork(newestVersion, ['BIG'], (url) =>
      run(1, 'backup', '--no-context', '--name', 'slow', '--server', url, '--window-size', '16MiB'),
    );
    assert.match(out, /too slow.*Lower the option --window-size,/);
  });

  it('names write_deadline in the error on nats-server 2.9.10', async () => {
    const { result } = await backUpSlowly('2.9.10');
    assert.match(result.streams[0]?.error?.message ?? '', /too slow.*write_deadline.*2\.12\.5/);
  });
});
