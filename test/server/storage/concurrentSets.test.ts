import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { mock } from 'node:test';
import { copySet } from '../../../src/engine';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { readUploadMarker, writeUploadMarker } from '../../../src/engine/backupSet/location/s3/uploadMarker';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { deletedSetDirectories, runPrune } from '../../support/engine/catalogRun';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import {
  errorReply,
  useFaultyProxy,
  type FaultHook,
  type ProxiedRequest,
  type Reply,
} from '../../support/storage/faultyProxy';
import { useS3Tool, type ToolOptions } from '../../support/storage/useS3Tool';
import { withClient } from '../../support/streams/sampleStreams';

const rejection = errorReply(400, 'InvalidRequest');
const incrementPath = 'data/LOG/increment.arc.s2';
const setOf = ({ key }: ProxiedRequest) => key.split('/')[2] ?? '';
const isManifestRequest = (request: ProxiedRequest, method: string) =>
  request.method === method && request.key.endsWith('/manifest.json');

/** Returns a hook that holds the selected requests until `count` of them are open. It never ends if they are serial. */
function holdUntilConcurrent(count: number, isSelected: (request: ProxiedRequest) => boolean): FaultHook {
  const reached = Promise.withResolvers<undefined>();
  const keys = new Set<string>();
  return (request) => {
    if (!isSelected(request)) return undefined;
    if (keys.add(request.key).size === count) reached.resolve(undefined);
    return reached.promise;
  };
}

/** Returns a hook that records when each request for a manifest arrives, and when the server has carried it out. */
function recordManifests(method: string, events: string[]): FaultHook {
  return (request) => {
    if (!isManifestRequest(request, method)) return undefined;
    events.push(`start ${setOf(request)}`);
    return (reply) => (events.push(`end ${setOf(request)}`), reply);
  };
}

const oneAfterTheOther = (names: string[]) => names.flatMap((name) => [`start ${name}`, `end ${name}`]);

describe('the concurrent requests for the sets of a chain in a bucket', () => {
  const tool = useS3Tool();
  const { s3 } = tool;
  const proxy = useFaultyProxy(s3);
  /** The names of a base and its increments, oldest first. They need two batches of removals. */
  const names: string[] = [];
  let fullName = '';
  let location = '';
  const localSet = (name: string) => tool.folder('local', 'prod', name);
  const remoteSet = (name: string) => `${location}/prod/${name}`;
  const copy = (source: string, target: string) => finishRun((ctx) => copySet({ source, target }, ctx));
  const copyChain = () => copy(localSet(names.at(-1)!), location);
  const listNames = async () => (await tool.intactSets(location)).map((set) => basename(set));

  before(async () => {
    const settings = { ...plainSettings(tool.url()), context: 'prod' };
    const start = Date.now() - 60_000;
    const backUp = async (messages: number, incremental: boolean) => {
      await withClient(tool.url(), (nc) =>
        Promise.all(Array.from({ length: messages }, () => nc.jetstream().publish('LOG', crypto.randomUUID()))),
      );
      // Each set of the chain starts in another second, so that the names sort by age.
      if (incremental) mock.timers.enable({ apis: ['Date'], now: start + names.length * 1000 });
      const request = backupRequest(settings, tool.folder('local'), { incremental });
      const { result } = await runBackup(request).finally(() => mock.timers.reset());
      return basename(result.directory ?? assert.fail());
    };
    await withClient(tool.url(), (_, jsm) => jsm.streams.add({ name: 'LOG' }));
    for (let count = 0; count < 10; count++) names.push(await backUp(count === 0 ? 500 : 1, true));
    assert.equal((await readManifest(localSet(names.at(-1)!))).chain?.depth, 9);
    fullName = await backUp(1, false);
  });
  beforeEach(async () => {
    location = await s3.newLocation();
    s3.useSettings({ endpoint: proxy().endpoint });
  });

  /** Returns a hook that kills the tool after the server has carried out a request for the manifest of a set. */
  function killAfterManifest(method: string, name: string): NonNullable<ToolOptions['hook']> {
    return (request, child) =>
      isManifestRequest(request, method) && setOf(request) === name
        ? (reply: Reply) => (child.kill('SIGKILL'), reply)
        : undefined;
  }

  describe('in a copy', () => {
    it('overlap, but list each parent before its increment', async () => {
      const events: string[] = [];
      const hold = holdUntilConcurrent(9, ({ method, key }) => method === 'PUT' && key.endsWith('.s2'));
      const record = recordManifests('PUT', events);
      proxy().inject((request) => hold(request) ?? record(request));
      await copyChain();
      assert.deepEqual(events, oneAfterTheOther(names));
    });

    for (const file of [incrementPath, 'manifest.json']) {
      it(`list only the older sets if the upload of ${basename(file)} is rejected`, async () => {
        proxy().inject(({ method, key }) =>
          method === 'PUT' && key.endsWith(`/${names[4]}/${file}`) ? rejection : undefined,
        );
        await assert.rejects(copyChain(), new RegExp(`${names[4]}/${file}`));
        assert.deepEqual(await listNames(), names.slice(0, 4));
        proxy().inject();
        await copyChain();
        assert.deepEqual(await listNames(), names);
      });
    }

    it('leave only the older sets in a folder if an increment is damaged', async () => {
      await copyChain();
      const path = `${remoteSet(names[4]!)}/${incrementPath}`;
      await s3.put(path, Buffer.alloc((await s3.get(path)).length));
      await assert.rejects(copy(remoteSet(names.at(-1)!), tool.folder('export')), { code: 'archiveMismatch' });
      assert.deepEqual(readdirSync(tool.folder('export', 'prod')).sort(), names.slice(0, 4));
    });

    it('leave a chain without a gap if the tool is killed, which another copy completes', async () => {
      const line = ['copy', names.at(-1)!, location];
      assert.equal(
        (await tool.run(tool.folder('local'), line, { hook: killAfterManifest('PUT', names[4]!) })).code,
        null,
      );
      assert.deepEqual(await listNames(), names.slice(0, 5));
      await tool.succeed(tool.folder('local'), line);
      await tool.succeed(location, ['verify', names.at(-1)!]);
    });
  });

  describe('in a verification', () => {
    const verify = async () =>
      (await finishRun((ctx) => verifyBackup({ source: remoteSet(names.at(-1)!), parallel: 1 }, ctx))).result;
    beforeEach(copyChain);

    const isAncestor = (request: ProxiedRequest) => names.slice(0, -2).includes(setOf(request));
    const overlapping: Record<string, (request: ProxiedRequest) => boolean> = {
      manifests: (request) => isManifestRequest(request, 'GET') && isAncestor(request),
      increments: ({ method, key }) => method === 'GET' && key.endsWith(incrementPath),
      records: ({ method, key }) => method === 'PUT' && key.includes('/verifications/'),
    };
    for (const [title, isSelected] of Object.entries(overlapping)) {
      it(`overlap for the ${title}`, async () => {
        proxy().inject(holdUntilConcurrent(4, isSelected));
        assert.equal((await verify()).whole, true);
      });
    }

    it('record the result of each ancestor in its own set', async () => {
      const damaged = [names[2]!, names[6]!];
      for (const name of damaged) await s3.put(`${remoteSet(name)}/${incrementPath}`, 'damaged');
      assert.deepEqual(
        (await verify()).archives[0]?.problems.map(({ file }) => file),
        damaged.map((name) => `../${name}/${incrementPath}`),
      );
      for (const name of names.slice(0, -1)) {
        const results = await new VerificationLog().read(remoteSet(name));
        assert.deepEqual(
          results.map(({ problem }) => problem !== undefined),
          [damaged.includes(name)],
          name,
        );
      }
    });
  });

  describe('in a prune', () => {
    const prune = () => runPrune(location, { keepLast: 1 });
    const pruneLine = ['prune', '--keep-last', '1', '--yes'];
    beforeEach(async () => {
      await copyChain();
      await copy(localSet(fullName), location);
    });

    it('overlap, but unlist each increment before its parent @quick', async () => {
      const events: string[] = [];
      const hold = holdUntilConcurrent(8, ({ method, key }) => method === 'PUT' && key.endsWith('/.upload.json'));
      const record = recordManifests('DELETE', events);
      proxy().inject((request) => hold(request) ?? record(request));
      await prune();
      assert.deepEqual(events, oneAfterTheOther(names.toReversed()));
    });

    it('keep the ancestors of an increment that cannot be unlisted, and restore their markers @quick', async () => {
      proxy().inject((request) =>
        isManifestRequest(request, 'DELETE') && setOf(request) === names[6] ? 'denied' : undefined,
      );
      const sets = await prune();
      assert.deepEqual(deletedSetDirectories(sets), names.slice(7).map(remoteSet));
      assert.equal(sets[5]?.why, `The increments in ${names[6]} need it.`);
      assert.deepEqual(await listNames(), [...names.slice(0, 7), fullName]);
      for (const name of names.slice(0, 7)) assert.equal((await readUploadMarker(remoteSet(name)))?.state, 'complete');
    });

    const interferences: Record<string, [interfere: () => Promise<unknown>, reason: RegExp]> = {
      'the replacement loses its manifest': [
        () => s3.delete(`${remoteSet(fullName)}/manifest.json`),
        /was deleted by another process/,
      ],
      'a backup starts': [
        () => writeUploadMarker(remoteSet('2099-01-01T00-00-00Z-1'), { state: 'incomplete', objects: new Map() }),
        /in progress may need it/,
      ],
    };
    for (const [event, [interfere, reason]] of Object.entries(interferences)) {
      it(`end after eight removals if ${event} during the first`, async () => {
        proxy().inject(async (request) => {
          if (isManifestRequest(request, 'DELETE') && setOf(request) === names.at(-1)) await interfere();
          return undefined;
        });
        const sets = await prune();
        assert.deepEqual(deletedSetDirectories(sets), names.slice(2).map(remoteSet));
        assert.match(sets.at(-2)?.why ?? '', reason);
      });
    }

    it('leave a chain without a gap if the tool is killed, which a later prune removes', async () => {
      assert.equal((await tool.run(location, pruneLine, { hook: killAfterManifest('DELETE', names[6]!) })).code, null);
      assert.deepEqual(await listNames(), [...names.slice(0, 6), fullName]);
      await tool.succeed(location, ['verify', names[5]!]);
      await tool.succeed(location, pruneLine, { dateShiftMs: 25 * 3_600_000 });
      const prefixes = new Set((await s3.keys(`${location}/prod`)).map((key) => key.split('/')[0]));
      assert.deepEqual(
        [...prefixes].filter((name) => name !== '.catalog'),
        [fullName],
      );
    });
  });
});
