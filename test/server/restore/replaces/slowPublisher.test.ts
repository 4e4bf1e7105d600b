/**
 * Replaces streams over an 80 ms link while a client publishes every 2.5 seconds, and counts the acknowledged messages
 * that are neither on the server nor in the safety backup. JETSTREAM_TEST_REPLACES sets the number of replaces.
 */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backUpStream,
  planReplace,
  readBackupPayloads,
  readPayloads,
  runReplace,
} from '../../../support/engine/replaceRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const replaces = Number(process.env['JETSTREAM_TEST_REPLACES'] ?? 12);
const publishIntervalMs = 2500;
const oneWayDelayMs = 40;
/** Each has a server of its own, because a standalone server restores or deletes only one stream at a time. */
const concurrentReplaces = 9;

describe('replaces under a slow publisher @full', () => {
  const temp = useTempDir();
  const counts = { replaced: 0, abortedAsBusy: 0, acknowledged: 0, rejected: 0, lost: 0 };
  let started = 0;

  /** Publishes until `signal` is aborted, and returns the acknowledged payloads. */
  const publishSlowly = (url: string, subject: string, signal: AbortSignal) =>
    withClient(url, async (nc) => {
      const acknowledged: string[] = [];
      let waitMs = Math.random() * publishIntervalMs;
      while (await delay(waitMs, true, { signal }).catch(() => false)) {
        const payload = crypto.randomUUID();
        const published = nc.jetstream().publish(subject, payload);
        await published.then(
          () => acknowledged.push(payload),
          () => (counts.rejected += 1),
        );
        waitMs = publishIntervalMs;
      }
      return acknowledged;
    });

  /** Returns false if the replace was aborted because the stream changed during every safety backup. */
  async function replaceOnce(url: string, relayUrl: string, name: string): Promise<boolean> {
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name, subjects: [name] });
      await nc.jetstream().publish(name, 'backed up');
    });
    const folders = { source: await backUpStream(url, name, temp(name, 'sets')), safetyFolder: temp(name, 'safe') };
    const planned = await planReplace(relayUrl, name, folders);
    const stop = new AbortController();
    const publishing = publishSlowly(url, name, stop.signal);
    const { outcome, error, replaced } = await runReplace(planned).finally(() => stop.abort());
    const acknowledged = await publishing;
    if (outcome !== 'restored') assert.deepEqual([error?.code, replaced?.now], ['changedMeanwhile', 'asItWas']);
    const saved = replaced?.savedIn === undefined ? [] : await readBackupPayloads(url, replaced.savedIn);
    const kept = new Set([...saved, ...(await readPayloads(url, name))]);
    counts.acknowledged += acknowledged.length;
    counts.lost += acknowledged.filter((payload) => !kept.has(payload)).length;
    await withClient(url, async (_, jsm) => assert.deepEqual((await jsm.streams.info(name)).config.subjects, [name]));
    return outcome === 'restored';
  }

  async function replaceRepeatedly(url: string): Promise<void> {
    const relay = await startRelay({ target: new URL(url).host, late: () => oneWayDelayMs });
    try {
      // Aborted replaces are repeated, up to a limit that keeps the test finite.
      while (started - counts.abortedAsBusy < replaces && started < replaces * 5) {
        started += 1;
        const isReplaced = await replaceOnce(url, relay.url, `SLOW${started}`);
        counts[isReplaced ? 'replaced' : 'abortedAsBusy'] += 1;
      }
    } finally {
      await relay.cut();
    }
  }

  it('lose no acknowledged message', async function () {
    this.timeout(120_000 + replaces * 5000);
    const versions = Array.from({ length: concurrentReplaces }, (_, index) => index % natsServerVersions.length);
    await Promise.all(
      versions.map((index) =>
        withNatsServer({ version: natsServerVersions[index] ?? '' }, ({ url }) => replaceRepeatedly(url)),
      ),
    );
    console.log(`      ${JSON.stringify(counts)}`);
    assert.deepEqual([counts.lost, counts.replaced], [0, replaces]);
    assert.ok(counts.acknowledged > 0);
  });
});
