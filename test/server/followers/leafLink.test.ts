import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { useCleanUp } from '../../support/disk/cleanUp';
import { numbered } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

/** The leaf node reaches the hub's API under a prefix, as it would under a domain. */
const hubConfig = `leafnodes { listen: "127.0.0.1:-1" }\nmappings { "$JS.hub.API.>": "$JS.API.>" }`;

for (const version of [newestV1Version, newestVersion])
  describe(`followers behind a cut leaf node connection of nats-server ${version}`, () => {
    const site = useFollowedStream(version, 1, hubConfig);
    const cleanUp = useCleanUp();

    for (const { retention, operation, tag } of [
      { retention: RetentionPolicy.Interest, operation: 'merge', tag: '' },
      { retention: RetentionPolicy.Workqueue, operation: 'recreation', tag: ' @matrix' },
    ] as const)
      it(`get every message once after a ${operation} with ${retention} retention${tag}`, async () => {
        let isCut = false;
        const target = /leafnode connections on (\S+)/.exec(site.servers()[0]?.log() ?? '')?.[1] ?? assert.fail();
        const hold = () => (isCut ? new Promise(() => undefined) : undefined);
        const link = cleanUp(await startRelay({ target, hold }), (each) => each.cut());
        const config = `leafnodes { remotes: [{ url: "nats-leaf://${new URL(link.url).host}" }] }`;
        const { url } = cleanUp(await startNatsServer({ version, domain: 'edge', config }), (each) => each.stop());
        await eventually(() => withClient(url, (nc) => nc.request('$JS.hub.API.INFO')));
        await site.create(retention, { url, link: { external: { api: '$JS.hub.API' } } });

        isCut = true;
        link.dropConnections();
        await site.publish('cut', numbered('cut', 10));
        await site.runInUse(await site.prepare(operation));
        isCut = false;
        link.dropConnections();
        await site.assertContinued();
        await site.checkAftermath();
      });
  });
