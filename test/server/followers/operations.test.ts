import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { operations, useFollowedStream } from '../../support/application/useFollowedStream';
import { describeServers } from '../../support/application/useSwapSite';
import { newestV1Version, newestVersion } from '../../support/servers/tools';

/** One case for each fault of a server. The other combinations run in the whole matrix. */
const fullTierCases = new Set([
  `${newestV1Version} 1 interest restore`,
  `${newestV1Version} 1 interest merge`,
  `${newestVersion} 1 interest recreation`,
  `${newestVersion} 1 interest replace`,
  '2.14.9 1 workqueue merge',
  '2.15.2 1 workqueue recreation',
  '2.12.15 1 interest recreation in use',
  '2.12.15 1 workqueue recreation',
  `${newestVersion} 3 limits merge in use`,
  `${newestVersion} 3 limits recreation`,
  `${newestVersion} 3 interest replace`,
]);

// On 2.14.9 and 2.15.2, a follower discards messages whose delivery numbers it has seen. Later patch releases do not.
for (const [version, replicaCounts] of [
  ['2.12.15', [1, 3]],
  ['2.14.9', [1]],
  ['2.15.2', [1]],
  [newestV1Version, [1, 3]],
  [newestVersion, [1, 3]],
] as const)
  for (const replicas of replicaCounts)
    for (const retention of Object.values(RetentionPolicy))
      describe(`the followers of a stream with ${retention} retention on ${describeServers(version, replicas)}`, () => {
        const site = useFollowedStream(version, replicas);
        // This server loses the worker's messages without any operation. See serverFaults.test.ts.
        const checksWorker = `${version} ${replicas} ${retention}` !== '2.12.15 3 interest';
        const tagOf = (name: string) =>
          fullTierCases.has(`${version} ${replicas} ${retention} ${name}`) ? '@versions' : '@matrix';

        for (const operation of operations)
          it(`get every message once after a ${operation} ${tagOf(operation)}`, async () => {
            await site.create(retention);
            await site.run(0, ...(await site.prepare(operation)));
            await site.assertContinued();
            await site.checkAftermath({ checksWorker });
          });

        for (const operation of ['merge', 'recreation'] as const)
          it(`get every message once during a ${operation} in use ${tagOf(`${operation} in use`)}`, async () => {
            await site.create(retention);
            const { out, log } = await site.runInUse(await site.prepare(operation), { checksWorker });
            await site.assertContinued();
            await site.checkAftermath({ checksWorker });
            assert.doesNotMatch(out + log, /never receive|will copy all/);
          });
      });
