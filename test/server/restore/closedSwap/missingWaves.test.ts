import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { describeServers } from '../../../support/application/useSwapSite';
import { isUpload, limitAccount, saved, useWaveSite } from '../../../support/application/useWaveSite';
import { numbered } from '../../../support/engine/useMergeSite';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';

const restore = ['restore'];
const interest = { retention: RetentionPolicy.Interest };
/** S1 and S3 are restored behind a fence, and S2 and S4 with a plain upload. */
const alternating = (name: string) => (['S1', 'S3'].includes(name) ? interest : {});
const listUploads = ({ fenceCounts }: { fenceCounts: Map<string, number> }) => [...fenceCounts.keys()];

describe('the restore of interest streams among ordinary ones', () => {
  describe('on a standalone server', () => {
    const site = useWaveSite(newestV1Version, 1);

    it('uploads the ordinary ones first', async () => {
      await site.loseAll(alternating);
      assert.deepEqual(
        listUploads(await site.repair(0, undefined, restore))
          .slice(0, 2)
          .sort(),
        ['S2', 'S4'],
      );
      await site.assertStreams(() => saved);
    });

    it('keeps one behind the stream into which it republishes @quick', async () => {
      await site.loseAll((name) => (name === 'S2' ? { republish: { src: 'S2.y', dest: 'S1.y' } } : alternating(name)));
      const uploads = listUploads(await site.repair(0, undefined, restore));
      assert.deepEqual([uploads[0], uploads[3]], ['S4', 'S2']);
    });

    it('keeps one behind the fences whose subjects it would take', async () => {
      await site.loseAll((name) => (name === 'S4' ? { subjects: ['S4.*', '*'] } : alternating(name)));
      const { fenceCounts } = await site.repair(0, undefined, restore);
      assert.ok(fenceCounts.get('S1')! > 0 && fenceCounts.get('S3')! > 0);
    });

    it('prints the command that finishes it after a cancellation', async () => {
      await site.loseAll(alternating);
      const { out } = await site.repair(
        130,
        (text, child) => {
          if (/STREAM\.RESTORE\.S[13] \S+ [1-9]/.test(text) && !child.killed) child.kill('SIGINT');
          return undefined;
        },
        restore,
      );
      assert.match(out, /To restore the remaining streams, run:\n.* restore --existing skip /);
      await site.repair(0, undefined, [...restore, '--existing', 'skip']);
      await site.assertStreams(() => saved);
    });
  });

  describe('in an account that the restore fills', () => {
    const site = useWaveSite(newestV1Version, 1, limitAccount('max_streams: 4'));

    it('keeps the order in which each fence has room', async () => {
      await site.loseAll(alternating);
      const { fenceCounts } = await site.repair(0, undefined, restore);
      assert.deepEqual(Object.fromEntries(fenceCounts), { S1: 1, S2: 0, S3: 1, S4: 0 });
      await site.assertStreams(() => saved);
    });
  });

  for (const version of [newestV1Version, newestVersion])
    describe(`on ${describeServers(version, 3)} whose max_ha_assets it reaches @versions`, () => {
      const site = useWaveSite(version, 3, '', { maxHaAssets: 8 });

      it('gives each one all its replicas', async () => {
        await site.loseAll(alternating);
        // Before 2.15, the deleted streams count until each server's next report.
        await eventually(() => site.jsm().streams.add({ name: 'PROBE', num_replicas: 3 }));
        await site.jsm().streams.delete('PROBE');
        const [first = ''] = listUploads(await site.repair(0, undefined, restore));
        assert.match(first, version === newestVersion ? /S[24]/ : /S[13]/);
        await site.assertStreams(() => saved);
      });
    });
});

describe('the swaps of a cluster whose fences take its last HA assets', () => {
  const site = useWaveSite(newestVersion, 3, '', { maxHaAssets: 8 });

  it('give each missing stream all its replicas', async () => {
    await site.loseAll();
    await site.repair(0);
    await site.assertStreams(() => saved);
  });

  it('give the last stream all its replicas if each runs alone', async () => {
    await site.loseAll();
    await site.repair(0, undefined, ['repair', '--parallel', '1']);
    await site.assertStreams(() => saved);
  });
});

describe('a replace in a cluster that has HA assets for only some fences', () => {
  const site = useWaveSite(newestVersion, 3, '', { maxHaAssets: 10 });

  it('gives each stream all its replicas', async () => {
    await site.recreateAll();
    await site.repair(0, undefined, ['restore', '--existing', 'replace']);
    await site.assertStreams(() => saved);
  });
});

const names = numbered('S', 24);

for (const config of ['', 'max_connections: 5', 'max_payload: 64KB\nmax_pending: 64KB'])
  describe(`the restore of 24 interest streams with ${config.split('\n').at(-1) || 'default limits'}`, () => {
    const site = useWaveSite(newestV1Version, 1, config, { names });

    it('closes them together', async () => {
      await site.loseAll(interest);
      const { fenceCounts } = await site.repair(0, undefined, restore);
      assert.ok(Math.max(...fenceCounts.values()) > 16);
      await site.assertStreams(() => saved);
    });

    it('is finished by the next restore after a kill', async () => {
      await site.loseAll(interest);
      await site.repair(
        null,
        (text, child) => (isUpload(text) ? new Promise(() => child.kill('SIGKILL')) : undefined),
        restore,
      );
      await site.repair(0, undefined, restore);
      await site.assertStreams(() => saved);
    });

    it('continues after all connections have broken', async () => {
      await site.loseAll(interest);
      let isBroken = false;
      await site.repair(
        0,
        (text) => {
          if (isBroken || !isUpload(text)) return undefined;
          isBroken = true;
          return new Promise(site.dropConnections);
        },
        restore,
      );
      await site.assertStreams(() => saved);
    });
  });
