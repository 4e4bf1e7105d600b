import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import {
  BackupError,
  checkStatus,
  deleteSet,
  listBackups,
  planPruning,
  resolveRenameTarget,
  toPlainError,
} from '../../../src/engine';
import { readUploadMarker, writeUploadMarker } from '../../../src/engine/backupSet/location/s3/uploadMarker';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { serializeRecord } from '../../../src/engine/jobs/journal/operationRecord';
import { recordFileName } from '../../../src/engine/jobs/journal/recordedOperation';
import { describePruneExtent } from '../../../src/engine/jobs/sets/prune/assessPrune';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { useTempDir } from '../../support/disk/tempDir';
import { deletedSetDirectories, readRestorePoints, runPrune } from '../../support/engine/catalogRun';
import { refuseDeletes, useFaultyProxy, type FaultHook, type ProxiedRequest } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';
import { archiveBytes } from '../../unit/backupSet/sampleSet';
import { dayMs, writeSet, type SetOptions } from '../../unit/catalog/catalogSets';

const archive = 'data/A/stream.tar.s2';
/** Size above which a listing does not hash a changed archive. */
const largeArchive = Buffer.concat([archiveBytes, Buffer.alloc(1024 * 1024)]);
const { signal } = new AbortController();

/** Denies one request, and the one retry that the client makes with renewed credentials. */
function denyRequestAndRetry(position: number): FaultHook {
  let denied: string | undefined;
  return ({ number, key, query }) => {
    const target = `${key}?${String(query)}`;
    if (number !== position && target !== denied) return undefined;
    denied = number === position ? target : undefined;
    return 'denied';
  };
}

describe('deleting and pruning in a bucket', () => {
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  const temp = useTempDir();
  let location: string;
  let day: number;
  beforeEach(async () => {
    [location, day] = [await s3.newLocation(), 0];
    s3.useSettings({ endpoint: proxy().endpoint });
  });

  const write = (options?: SetOptions) =>
    writeSet(location, Date.now() + (++day - 60) * dayMs, { A: { first: 1, last: 500 } }, options);
  const list = () => listBackups(location, 'test', undefined, signal);
  const listConditions = async () => (await list()).sets.map(({ directory, condition }) => [directory, condition]);
  const isArchiveDownload = ({ method, key }: ProxiedRequest) => method === 'GET' && key.endsWith(archive);
  const prune = (rehashes = false) => runPrune(location, { keepLast: 1 }, { rehashes });
  const readMarker = async (set: string) => String(await s3.get(`${set}/.upload.json`));

  it('prunes without downloading an archive or claiming freed space', async () => {
    const oldest = await write();
    const newest = await write();
    proxy().inject();
    const sets = await prune();
    assert.deepEqual([deletedSetDirectories(sets), await s3.keys(oldest)], [[oldest], []]);
    assert.deepEqual(proxy().requests.filter(isArchiveDownload), []);
    assert.deepEqual(await listConditions(), [[newest, 'good']]);
    assert.equal(describePruneExtent(sets), '1 of 2 backup sets');
  });

  it('fails instead of misreading the location, whichever request is denied', async function () {
    this.timeout(0);
    const oldest = await write();
    await write({ recipients: ['age1a'] });
    await new VerificationLog().record(oldest, [{ file: archive }]);
    const keys = await s3.keys(location);
    const readers = {
      list,
      plan: () => planPruning({ folders: [location], rule: { keepLast: 1 } }),
      status: () =>
        checkStatus({ location, context: 'test' }).then(
          (outcome) => 'error' in outcome && Promise.reject(new BackupError(outcome.error.code, outcome.summary)),
        ),
    };
    for (const [name, read] of Object.entries(readers)) {
      for (let denied = 1; ; denied++) {
        proxy().inject(denyRequestAndRetry(denied));
        const code = await read().then(
          () => undefined,
          (error: unknown) => toPlainError(error).code,
        );
        const request = proxy().requests[denied - 1];
        if (request === undefined) break;
        assert.equal(code, 'storageDenied', `${name}, request ${denied}: ${request.key}?${String(request.query)}`);
      }
    }
    assert.deepEqual(await s3.keys(location), keys);
  });

  it('leaves an intact set or none, wherever a deletion is interrupted', async function () {
    this.timeout(0);
    const outcomes = new Set<number>();
    for (let allowed = 0, isDone = false; !isDone; allowed++) {
      [location, day] = [await s3.newLocation(), 0];
      const set = await write();
      proxy().inject(({ number }) => (number > allowed ? 'denied' : undefined));
      isDone = await deleteSet(set).then(
        () => true,
        () => false,
      );
      proxy().inject();
      const { sets, unreadableSets } = await list();
      assert.deepEqual([sets.filter(({ condition }) => condition !== 'good'), unreadableSets], [[], []]);
      const hasRemains = sets.length === 0 && (await s3.keys(set)).length > 0;
      if (hasRemains) assert.equal((await readUploadMarker(set))?.state, 'incomplete');
      outcomes.add(sets.length);
    }
    assert.equal(outcomes.size, 2);
  });

  it('leaves a set and its marker unchanged if the credentials cannot delete', async () => {
    const unmarked = await write();
    const marked = await write();
    const newest = await write();
    await s3.delete(`${unmarked}/.upload.json`);
    const keys = await s3.keys(location);
    const marker = await readMarker(marked);
    proxy().inject(refuseDeletes);
    assert.deepEqual(
      (await prune()).map(({ error }) => error?.code),
      [undefined, 'storageDenied', 'storageDenied'],
    );
    assert.deepEqual([await s3.keys(location), await readMarker(marked)], [keys, marker]);
    assert.deepEqual(
      await listConditions(),
      [unmarked, marked, newest].map((set) => [set, 'good']),
    );
  });

  it('keeps older sets while an object of the newest has another ETag, and finds the damage with a rehash @quick', async () => {
    const oldest = await write();
    const older = await write();
    const newest = await write({ archive: largeArchive });
    await s3.put(`${newest}/${archive}`, Buffer.alloc(largeArchive.length));
    const sets = await prune();
    assert.deepEqual(deletedSetDirectories(sets), []);
    assert.match(sets[1]?.why ?? '', /has changed since it was uploaded\. Verify that backup, then prune again/);
    assert.deepEqual(deletedSetDirectories(await prune(true)), [oldest]);
    assert.equal((await readRestorePoints(location)).get('A')?.directory, older);
  });

  it('trusts a set without an upload record once a rehash has recorded its ETags', async () => {
    const oldest = await write();
    const older = await write();
    const newest = await write({ archive: largeArchive });
    await s3.delete(`${newest}/.upload.json`);
    assert.match((await prune())[1]?.why ?? '', /has no record of its upload/);
    const first = await runPrune(location, { keepLast: 1 }, { rehashes: true, isConfirmed: (set) => set === oldest });
    proxy().inject();
    assert.deepEqual([first, await prune()].map(deletedSetDirectories), [[oldest], [older]]);
    assert.deepEqual(proxy().requests.filter(isArchiveDownload), []);
  });

  it('does not remove an unrecorded set that the rule keeps', async () => {
    const oldest = await write();
    const unrecorded = await write();
    await write();
    await s3.delete(`${unrecorded}/.upload.json`);
    assert.deepEqual(deletedSetDirectories(await runPrune(location, { keepLast: 2 })), []);
    assert.deepEqual(deletedSetDirectories(await prune()), [oldest, unrecorded]);
  });

  const interferences = {
    'is deleted': (set: string) => deleteSet(set),
    'loses its archive': (set: string) => s3.delete(`${set}/${archive}`),
    'fails a verification': (set: string) => new VerificationLog().record(set, [{ file: archive, problem: 'Bad.' }]),
  };
  for (const [event, interfere] of Object.entries(interferences)) {
    it(`stops removing sets if the one that it relies on ${event} during the prune`, async () => {
      const oldest = await write();
      const older = await write();
      const newest = await write();
      const remove = async (set: string) => {
        await deleteSet(set);
        await interfere(newest);
        return 'deleted' as const;
      };
      const sets = await runPrune(location, { keepLast: 1 }, { remove });
      assert.deepEqual([deletedSetDirectories(sets), sets[2]?.action], [[older], 'keep']);
      assert.equal((await readRestorePoints(location)).get('A')?.directory, oldest);
    });
  }

  it('checks the next newer backup before each batch, even if it keeps too many to check all of them', async function () {
    this.timeout(0);
    const old = await inParallel(Array.from({ length: 9 }), 1, () => write());
    const [successor] = await inParallel(
      Array.from({ length: 320 }, (_, index) => index),
      8,
      (index) => writeSet(location, Date.now() - 20 * dayMs + index * 60_000, { A: { first: 1, last: 500 } }),
    );
    proxy().inject(async ({ method, key }) => {
      if (method === 'DELETE' && key.endsWith(`${basename(old[8]!)}/manifest.json`))
        await s3.delete(`${successor}/${archive}`);
      return undefined;
    });
    assert.deepEqual(deletedSetDirectories(await runPrune(location, { keepLast: 320 })), old.slice(1));
  });

  it('keeps the latest backup, at whichever request a prune with another rule intervenes', async function () {
    this.timeout(0);
    for (let at = 1, hasIntervened = true; hasIntervened; at += 19) {
      [location, day] = [await s3.newLocation(), 0];
      proxy().inject();
      await write();
      await write();
      const newest = await write();
      let other: ReturnType<typeof prune> | undefined;
      proxy().inject(async ({ number }) => void (number === at && (await (other = prune()))));
      const sets = [...(await runPrune(location, { keepLast: 2 })), ...((await other) ?? [])];
      hasIntervened = other !== undefined;
      proxy().inject();
      assert.deepEqual(
        sets.filter(({ error }) => error !== undefined),
        [],
        `request ${at}`,
      );
      assert.deepEqual((await listConditions()).at(-1), [newest, 'good'], `request ${at}`);
      assert.deepEqual((await list()).unreadableSets, [], `request ${at}`);
    }
  });

  it('ends with only the latest backup after concurrent prunes', async () => {
    let newest = '';
    for (let count = 0; count < 6; count++) newest = await write();
    const results = await Promise.all([1, 1, 3, 5].map((keepLast) => runPrune(location, { keepLast })));
    assert.deepEqual(
      results.flat().filter(({ error }) => error !== undefined),
      [],
    );
    await prune();
    assert.deepEqual(await listConditions(), [[newest, 'good']]);
    assert.deepEqual(
      new Set((await s3.keys(`${location}/test`)).map((key) => key.split('/')[0])),
      new Set([basename(newest)]),
    );
  });

  it('removes nothing in favor of a backup whose upload is not confirmed yet', async () => {
    const older = await write();
    let sets: ReturnType<typeof prune> | undefined;
    proxy().inject(({ method, key }) => {
      if (method !== 'PUT' || !key.endsWith('/manifest.json')) return undefined;
      return async (reply) => (await (sets = prune()), reply);
    });
    await write();
    assert.match((await sets)?.[1]?.why ?? '', /is being uploaded or deleted/);
    assert.deepEqual(deletedSetDirectories(await prune()), [older]);
  });

  it("finishes an interrupted deletion after ten minutes by the store's clock", async () => {
    const oldest = await write();
    await write();
    await writeUploadMarker(oldest, { state: 'incomplete', objects: new Map() });
    assert.deepEqual(deletedSetDirectories(await prune()), []);
    proxy().dateShiftMs = 11 * 60_000;
    assert.deepEqual(deletedSetDirectories(await prune()), [oldest]);
  });

  it('keeps the source of an unfinished operation that a local location records', async () => {
    const source = await write();
    await write();
    const server = { apiPrefix: '$JS.API', serverId: 'N', addresses: [], created: new Map<string, string>() };
    const replacement = { source, stream: 'A', overrides: {} };
    const operation = { kind: 'replace', context: 'test', stream: 'A', startedAt: '', server, replacement } as const;
    mkdirSync(temp('.operations', 'one'), { recursive: true });
    writeFileSync(
      temp('.operations', 'one', recordFileName),
      serializeRecord({ ...operation, isDeleted: true, isInterrupted: true }, temp()),
    );
    const sets = await runPrune(location, { keepLast: 1 }, { operationLocations: [temp()] });
    assert.match(sets[1]?.why ?? '', /unfinished operation on stream A/);
  });

  it('refuses to rename a set', async () => {
    await assert.rejects(resolveRenameTarget(await write(), 'kept'), {
      code: 'notSupported',
      message: /cannot be renamed/,
    });
  });
});
