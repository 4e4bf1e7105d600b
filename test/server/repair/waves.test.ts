import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { RetentionPolicy } from 'nats';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { describeServers, swapServers } from '../../support/application/useSwapSite';
import {
  createBarrier,
  fourNames as names,
  isUpload,
  limitAccount,
  saved,
  useWaveSite,
} from '../../support/application/useWaveSite';
import { numbered } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { matrixUnless } from '../../support/tiers';

const pauseRequest = /STREAM\.UPDATE\.S\d [^]*"name":"S\d".*_JETSTREAM_BACKUP_PAUSED_/;
const replace = ['restore', '--existing', 'replace'];

for (const { version, replicas } of swapServers.filter((each) => each.replicas === 1 || each.version !== '2.10.29')) {
  const tag = matrixUnless(version === newestVersion || (version === newestV1Version && replicas === 1));
  describe(`the repair of several small streams on ${describeServers(version, replicas)}${tag}`, () => {
    const site = useWaveSite(version, replicas);

    it(`pauses them together${matrixUnless(replicas === 1)}`, async () => {
      await site.recreateAll();
      await site.repair(0, createBarrier(pauseRequest));
      await site.assertStreams();
    });

    it('restores missing ones together behind their fences', async () => {
      await site.loseAll({ retention: RetentionPolicy.Interest });
      await site.repair(0, createBarrier(/STREAM\.UPDATE\.S\d [^]*"name":"S\d".*"S\d\.\*"/));
      await site.assertStreams(() => saved);
    });

    it('keeps every message that a running publisher was acknowledged', async () => {
      await site.recreateAll();
      let isRunning = true;
      const counts = new Map<string, number>();
      const publishers = names.map(async (name) => {
        for (let count = 1; isRunning; count++) {
          await eventually(() => site.publish(name, `live${count}`));
          counts.set(name, count);
          // This rate keeps the streams small.
          await delay(20);
        }
      });
      await site.repair(0, createBarrier(pauseRequest)).finally(() => (isRunning = false));
      await Promise.all(publishers);
      await site.assertStreams((name) => [...saved, 'new', ...numbered('live', counts.get(name) ?? 0)]);
    });

    it('is finished by the next repair after a kill', async () => {
      await site.recreateAll();
      const barrier = createBarrier(pauseRequest);
      await site.repair(null, (text, child) =>
        isUpload(text) ? new Promise(() => child.kill('SIGKILL')) : barrier(text),
      );
      await site.repair(0);
      await site.assertStreams();
    });

    it(`leaves each one open with its own messages after a cancellation${matrixUnless(replicas === 1)}`, async () => {
      await site.recreateAll();
      const barrier = createBarrier(pauseRequest);
      await site.repair(130, (text, child) => {
        if (/STREAM\.DELETE\.S\d/.test(text) && !child.killed) child.kill('SIGINT');
        return barrier(text);
      });
      await site.assertStreams((_, { length }) => (length === 1 ? ['new'] : [...saved, 'new']));
    });

    it('loses no message if all connections break during an upload', async () => {
      await site.recreateAll();
      let isBroken = false;
      await site.repair(3, (text) => {
        if (isBroken || !isUpload(text)) return undefined;
        isBroken = true;
        return new Promise(site.dropConnections);
      });
      await site.repair(0);
      await site.assertStreams();
    });
  });
}

describe('the streams of a repair', () => {
  const site = useWaveSite(newestVersion, 1);
  const large = 'x'.repeat(500_000);
  const withLarge = (name: string) => [...saved, 'new', ...(name === 'S2' ? [large] : [])];

  it('have one entry for their safety backups in the result and in the list', async () => {
    await site.recreateAll();
    await site.publish('S2', large);
    const { out } = await site.repair(0);
    assert.equal(out.match(/was backed up to/g)?.length, 4, 'a log names each safety backup');
    const rows = (await site.list()).split('\n').filter((line) => line.includes('safety'));
    assert.deepEqual(
      rows.map((row) => row.split(/ +/).slice(1, 4)),
      [['+3', '4', '5']],
    );
  });

  it('are taken over together from a suspended process on another machine', async () => {
    await site.recreateAll();
    const barrier = createBarrier(pauseRequest);
    let ended: Promise<unknown> | undefined;
    const owner = await new Promise<ChildProcess>((resolve, reject) => {
      const suspend = (child: ChildProcess) => new Promise(() => child.kill('SIGSTOP') && resolve(child));
      ended = site.repair(null, (text, child) => (isUpload(text) ? suspend(child) : barrier(text))).catch(reject);
    });
    site.tool.env['XDG_CACHE_HOME'] = site.tool.folder('other machine');
    const { log } = await site.repair(0).finally(() => owner.kill('SIGKILL'));
    await ended;
    const events: string[] = log.match(/Checking whether another process|Sent /g) ?? [];
    assert.equal(events.lastIndexOf('Checking whether another process'), names.length - 1, log);
    await site.assertStreams();
  });

  it('are all open while a large one is uploaded', async () => {
    await site.recreateAll();
    await site.publish('S2', large);
    assert.equal((await site.repair(0)).fenceCounts.get('S2'), 1);
    await site.assertStreams(withLarge);
  });

  it('are all open during the upload of one that has grown since the plan', async () => {
    await site.recreateAll();
    const { fenceCounts } = await site.repair(0, (text) =>
      // The plan tests the permission for a restore after it has merged the stream.
      /STREAM\.RESTORE\.S2 \S+ 0/.test(text) ? site.publish('S2', large) : undefined,
    );
    assert.equal(fenceCounts.get('S2'), 1);
    await site.assertStreams(withLarge);
  });
});

describe('the replace of several small streams', () => {
  const site = useWaveSite(newestVersion, 1);

  async function killReplace() {
    await site.recreateAll();
    const barrier = createBarrier(pauseRequest);
    await site.repair(
      null,
      (text, child) => (isUpload(text) ? new Promise(() => child.kill('SIGKILL')) : barrier(text)),
      replace,
    );
  }

  it('finishes the other streams after a kill if the backup of one is lost', async () => {
    await killReplace();
    const [operation] = (await findOperations(site.tool.folder('sets'))).operations;
    rmSync(join(operation!.replacement!.source, 'data', 'S1'), { recursive: true });
    const { out } = await site.repair(3, undefined, ['restore', '--resolve', 'finish']);
    assert.match(out, /Restored 3 streams[^]*Finished 3 of 4 operations/);
    await site.repair(0, undefined, ['restore', '--resolve', 'roll-back']);
    await site.assertStreams((name) => (name === 'S1' ? ['new'] : saved));
  });

  it('pauses them together', async () => {
    await site.recreateAll();
    await site.repair(0, createBarrier(pauseRequest), replace);
    await site.assertStreams(() => saved);
  });

  it('deletes them concurrently, but never during an upload @quick', async () => {
    await site.recreateAll();
    const barrier = createBarrier(/STREAM\.DELETE\.S\d/);
    let isDeleting = false;
    let hasOverlapped = false;
    await site.repair(
      0,
      (text) => {
        hasOverlapped ||= isDeleting && /PUB \$JS\.SNAPSHOT\.RESTORE\.S\d\.(?!dry-run)/.test(text);
        if (!text.includes('STREAM.DELETE.S4')) return barrier(text);
        isDeleting = true;
        // The other streams are ready for their uploads in this time.
        return barrier(text)
          ?.then(() => delay(1000))
          .then(() => (isDeleting = false));
      },
      replace,
    );
    assert.equal(hasOverlapped, false);
    await site.assertStreams(() => saved);
  });

  it('swaps each one alone with --parallel 1', async () => {
    await site.recreateAll();
    const { fenceCounts } = await site.repair(0, undefined, [...replace, '--parallel', '1']);
    assert.deepEqual([...fenceCounts.values()], [1, 1, 1, 1]);
  });

  for (const resolution of ['finish', 'roll-back'])
    it(`needs one printed ${resolution} command after a kill`, async () => {
      await killReplace();
      const commands = (await site.status()).match(new RegExp(`restore --resolve ${resolution}( --stream \\S+)+`, 'g'));
      assert.equal(commands?.length, 1);
      await site.repair(0, undefined, commands[0].split(' '));
      await site.assertStreams(() => (resolution === 'finish' ? saved : ['new']));
    });
});

describe('a repair in a cluster', () => {
  const site = useWaveSite(newestVersion, 3);
  const large = 'x'.repeat(900_000);
  const scaleUpRequest = /STREAM\.UPDATE\.S\d [^]*"name":"S\d".*_UPLOAD_.*"num_replicas":3/;

  it('lets large queues wait for their replicas together, and says so', async () => {
    await site.recreateAll({ retention: RetentionPolicy.Workqueue });
    for (const name of names) await site.publish(name, large);
    const { log, fenceCounts } = await site.repair(0, createBarrier(scaleUpRequest));
    assert.deepEqual([...fenceCounts.values()], [1, 2, 3, 4], 'a stream was paused before it could be transferred');
    assert.match(log, /waiting for the replicas of 4 streams: 0:\d\d, usually up to 0:25/);
    await site.assertStreams(() => [...saved, 'new', large]);
  });

  it('lets the streams of a killed run wait for their replicas together', async () => {
    await site.loseAll();
    const barrier = createBarrier(scaleUpRequest);
    await site.repair(null, (text, child) => barrier(text)?.then(() => new Promise(() => child.kill('SIGKILL'))));
    await site.repair(0, createBarrier(scaleUpRequest));
    await site.assertStreams(() => saved);
  });

  it('opens a stream whose subjects the meta leader still counts as taken at the first attempt', async () => {
    await site.recreateAll();
    let attempts = 0;
    await site.repair(0, (text) => {
      if (!/STREAM\.UPDATE\.S1 [^]*"name":"S1".*"S1\.\*"/.test(text) || ++attempts > 2) return undefined;
      const { streams } = site.jsm();
      return attempts === 1 ? streams.add({ name: 'LATE', subjects: ['S1._fence'] }) : streams.delete('LATE');
    });
    await site.assertStreams();
  });
});

describe('a repair in a cluster of nats-server 2.10.29', () => {
  const site = useWaveSite('2.10.29', 3);

  it('swaps one stream at a time', async () => {
    await site.recreateAll();
    assert.deepEqual([...(await site.repair(0)).fenceCounts.values()], [1, 1, 1, 1]);
    await site.assertStreams();
  });
});

describe('a repair in an account that has room for only some swaps', () => {
  const site = useWaveSite(newestVersion, 1, limitAccount('max_file: 65MB'));

  it('runs them in smaller waves', async () => {
    await site.recreateAll({ max_bytes: 10_000_000 });
    assert.equal(Math.max(...(await site.repair(0)).fenceCounts.values()), 2);
    await site.assertStreams();
  });
});

for (const limit of ['max_streams: 6', 'max_file: 50MB']) {
  describe(`a repair in an account with ${limit}`, () => {
    const site = useWaveSite(newestVersion, 1, limitAccount(limit));

    it('swaps one stream at a time, each behind a fence', async () => {
      await site.recreateAll({ max_bytes: 10_000_000 });
      assert.deepEqual([...(await site.repair(0)).fenceCounts.values()], [1, 1, 1, 1]);
      await site.assertStreams();
    });
  });
}
