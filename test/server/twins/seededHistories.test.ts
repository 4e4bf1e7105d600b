// The product's comparison excuses a missing message if the server has a reason to remove it. These tests do not rely on
// that comparison: a second stream with the same history shows what the server keeps without a restore.
import assert from 'node:assert/strict';
import { drainConsumer } from '../../support/application/checkAftermath';
import { describeServers } from '../../support/application/useSwapSite';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { matrixUnless } from '../../support/tiers';
import { chooseDeclarations, declare, playHistory } from '../../support/twins/twinHistory';
import { twinOperations, useTwinSite } from '../../support/twins/useTwinSite';

const servers = [1, 3].flatMap((replicas) =>
  [newestV1Version, newestVersion].map((version) => ({ version, replicas })),
);
const seeds = Array.from({ length: 100 }, (_, index) => index);
/** The first seeds cover each operation once on each kind of server. */
const fullTierSeedCount = servers.length * twinOperations.length;
const quickSeeds = [5];

for (const [index, { version, replicas }] of servers.entries()) {
  describe(`a stream on ${describeServers(version, replicas)}`, () => {
    const site = useTwinSite(version, replicas);

    /** Returns every message that a consumer has yet to deliver, including the unacknowledged ones. */
    async function drain(stream: string, consumer: string): Promise<string[]> {
      await site.connect(async (_, jsm) => {
        await jsm.consumers.update(stream, consumer, { ack_wait: 1e9 });
        await jsm.consumers.resume(stream, consumer);
      });
      return await drainConsumer(site.url(), stream, consumer);
    }

    for (const seed of seeds.filter((each) => each % servers.length === index)) {
      const operation = twinOperations[seed % twinOperations.length]!;
      const original = chooseDeclarations('ORDERS', seed, version, replicas);
      const tag = quickSeeds.includes(seed) ? ' @quick' : matrixUnless(seed < fullTierSeedCount);

      it(`with ${original.stream.retention} retention equals its twin after a ${operation} (seed ${seed})${tag}`, async () => {
        await site.connect((nc) =>
          Promise.all(
            [original, chooseDeclarations('TWIN', seed, version, replicas)].map(async (each) => {
              await declare(nc, each);
              await playHistory(nc, each, seed);
            }),
          ),
        );
        const output = await site.undergo(operation, () => site.connect((nc) => declare(nc, original)));
        await site.reload();

        const held = await site.readPayloads('ORDERS');
        const heldByTwin = await site.readPayloads('TWIN');
        const problems = subtract(heldByTwin, held).map((payload) => `the stream lacks ${payload}`);
        for (const { durable_name: name = '' } of original.consumers) {
          const [got, gotByTwin] = await Promise.all([drain('ORDERS', name), drain('TWIN', name)]);
          problems.push(...subtract(gotByTwin, got).map((payload) => `${name} misses ${payload}`));
          const isAnnounced = new RegExp(`These consumers .*(can repeat|second time).*${name}`).test(output);
          if (!isAnnounced) problems.push(...subtract(got, gotByTwin).map((payload) => `${name} repeats ${payload}`));
        }
        assert.ok(problems.length === 0, [problems.join(', '), JSON.stringify(original), output].join('\n'));
      });
    }
  });
}

/** Returns the payloads that `others` lacks, except those whose TTL can pass between two reads. */
function subtract(payloads: readonly string[], others: readonly string[]): string[] {
  return payloads.filter((payload) => !others.includes(payload) && !payload.startsWith('brief'));
}
