import assert from 'node:assert/strict';
import type { StreamConfig } from 'nats';
import { readPayloads } from '../engine/replaceRun';
import { eventually } from '../eventually';
import { withClient } from '../streams/sampleStreams';

/** Creates a mirror and a sourcing stream of a stream. Returns their names once both have reached it. */
export async function createFollowers(
  url: string,
  origin: string,
  config: Partial<StreamConfig> = {},
  link: object = {},
): Promise<[mirror: string, archive: string]> {
  const mirror = `${origin}_MIRROR`;
  const archive = `${origin}_ARCHIVE`;
  await withClient(url, async (_, jsm) => {
    await jsm.streams.add({ name: mirror, mirror: { name: origin, ...link }, ...config });
    await jsm.streams.add({ name: archive, sources: [{ name: origin, ...link }], ...config });
  });
  await awaitConnection(url, [mirror, archive]);
  return [mirror, archive];
}

/** Waits for a heartbeat from each follower's origin. Before 2.14, a queue keeps no message for a disconnected follower. */
export async function awaitConnection(url: string, followers: readonly string[]): Promise<void> {
  const startTime = performance.now();
  await withClient(url, async (_, jsm) => {
    for (const name of followers)
      await eventually(async () => {
        const elapsedNs = (performance.now() - startTime) * 1e6;
        const { mirror, sources } = await jsm.streams.info(name);
        const { active = -1 } = mirror ?? sources?.[0] ?? {};
        assert.ok(active > 0 && active < elapsedNs, `${name} has not reached its origin`);
      });
  });
}

/** Returns the payloads of a follower once it has `lastPayload`. A follower copies in order, so no earlier one can still arrive. */
export async function readFollower(url: string, name: string, lastPayload: string): Promise<string[]> {
  await withClient(url, async (_, jsm) => {
    let seenSeq = 0;
    await eventually(async () => {
      const { last_seq: lastSeq } = (await jsm.streams.info(name)).state;
      if (lastSeq > seenSeq && (await readPayloads(url, name)).includes(lastPayload)) return;
      seenSeq = lastSeq;
      assert.fail(`${name} ends at sequence ${lastSeq}, and has not received "${lastPayload}"`);
    });
  });
  return await eventually(() => readPayloads(url, name));
}
