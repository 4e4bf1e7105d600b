import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, sep } from 'node:path';
import { assessSetDeletion, CatalogReader, checkStatus, deleteSet, listBackups } from '../../../src/engine';
import { recordDecryption } from '../../../src/engine/catalog/logs/decryptionLog';
import { recordJobRun } from '../../../src/engine/catalog/jobs/jobLog';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { assessPrune } from '../../../src/engine/jobs/sets/prune/assessPrune';
import { recordFailedRun } from '../../../src/engine/catalog/jobs/failedRuns';
import type { StatusRequest } from '../../../src/engine/jobs/unattended/status/readStatus';
import { joinPath } from '../../../src/engine/storage/address';
import { useTempDir } from '../../support/disk/tempDir';
import { deletedSetDirectories, readRestorePoints, runPrune } from '../../support/engine/catalogRun';
import { useS3Server, type S3Server } from '../../support/storage/s3Server';
import { dayMs, writeSet, type FakeStream, type SetOptions } from '../../unit/catalog/catalogSets';

/** Access to a kind of location that bypasses the engine. */
type PlainAccess = Pick<S3Server, 'newLocation' | 'keys' | 'get' | 'put' | 'delete'>;

function useLocalFolder(): PlainAccess {
  const temp = useTempDir();
  return {
    newLocation: () => Promise.resolve(temp()),
    keys: (folder) =>
      Promise.resolve(readdirSync(folder, { recursive: true }).map((name) => String(name).replaceAll(sep, '/'))),
    get: (path) => Promise.resolve(readFileSync(path)),
    put: (path, content) => Promise.resolve(writeFileSync(path, content)),
    delete: (path) => Promise.resolve(rmSync(path)),
  };
}

const full = { first: 1, last: 500 };
const archive = 'data/A/stream.tar.s2';
const { signal } = new AbortController();

for (const [kind, useAccess] of [
  ['a local folder', useLocalFolder],
  ['a bucket', useS3Server],
] as const) {
  describe(`the catalog in ${kind}`, () => {
    const plain: PlainAccess = useAccess();
    let location: string;
    let day: number;
    beforeEach(async () => ([location, day] = [await plain.newLocation(), 0]));

    /** Writes a set of stream A, one day after the previous set. */
    const write = (options: SetOptions = {}, A: FakeStream = full) =>
      writeSet(location, Date.now() + (++day - 60) * dayMs, { A }, options);
    const check = (request: Partial<StatusRequest> = {}) => checkStatus({ location, context: 'test', ...request });
    const list = () => listBackups(location, 'test', undefined, signal);
    const prune = async (keepLast = 1) => deletedSetDirectories(await runPrune(location, { keepLast }));
    const latest = async () => (await readRestorePoints(location)).get('A')?.directory;

    it('reports an empty location as overdue', async () => {
      assert.deepEqual([(await check()).status, (await list()).sets], ['overdue', []]);
    });

    it('lists the condition and the encryption of each set', async () => {
      const good = await write();
      const damaged = await write();
      const encrypted = await write({ recipients: ['age1a'] });
      await plain.put(joinPath(damaged, archive), 'short');
      assert.deepEqual(
        (await list()).sets.map(({ directory, condition, isEncrypted }) => [directory, condition, isEncrypted]),
        [
          [good, 'good', false],
          [damaged, 'damaged', false],
          [encrypted, 'good', true],
        ],
      );
    });

    it('falls back to an older set if the newest lacks its archive', async () => {
      const older = await write();
      const newest = await write();
      await plain.delete(joinPath(newest, archive));
      assert.deepEqual([await latest(), (await check()).status, await prune()], [older, 'damaged', []]);
    });

    it('reports a finished set that has lost its manifest', async () => {
      await write();
      const newest = await write();
      await plain.delete(joinPath(newest, 'manifest.json'));
      assert.deepEqual(
        (await list()).unreadableSets.map(({ directory }) => directory),
        [newest],
      );
      assert.equal((await check()).status, 'damaged');
    });

    it('rereads a cached manifest that has changed', async () => {
      const set = await write();
      const reader = new CatalogReader();
      const readSet = async () => (await reader.read([location], 'test')).input.sets[0];
      const first = await readSet();
      assert.equal(await readSet(), first);
      const path = joinPath(set, 'manifest.json');
      await plain.put(path, String(await plain.get(path)).replace('"verified": true', '"verified": false'));
      assert.equal((await readSet())?.points[0]?.wasVerified, false);
    });

    it('remembers a failed verification until the file passes', async () => {
      const older = await write();
      const newest = await write();
      await new VerificationLog().record(newest, [{ file: archive, problem: 'Bad checksum.' }]);
      assert.equal(await latest(), older);
      await new VerificationLog().record(newest, [{ file: archive }]);
      assert.equal(await latest(), newest);
    });

    it('keeps the backup before a reset until the reset is accepted', async () => {
      const before = await write();
      await write({}, { first: 1, last: 2, created: Date.now() });
      assert.deepEqual([(await check()).status, await prune()], ['reset', []]);
      assert.equal((await check({ acceptResets: ['A'] })).status, 'ok');
      assert.deepEqual(await prune(), [before]);
    });

    it('reports failed jobs and failed scheduled runs', async () => {
      await write();
      const outcomes = { complete: 0, incomplete: 0, failed: 0 };
      const lastRun = { ended: Date.now(), durationMs: 1, exitCode: 1, summary: 'No server.', bytes: 0, outcomes };
      const scope = { data: true, consumers: true };
      await recordJobRun(joinPath(location, 'test'), 'test', { scope, lastRun }, assert.ifError);
      await recordFailedRun({ directory: location, context: 'test' }, { ended: Date.now(), problem: 'No route.' });
      const { status, details } = await check();
      assert.equal(status, 'incomplete');
      assert.match(details.join('\n'), /"backup" did not succeed.*No server\.\nThe scheduled backup.*No route\./);
    });

    it('leaves nothing of a pruned set, including its verification results', async () => {
      const oldest = await write();
      const kept = await write();
      for (const set of [oldest, kept]) await new VerificationLog().record(set, [{ file: archive }]);
      assert.deepEqual(await prune(), [oldest]);
      const keys = await plain.keys(location);
      assert.deepEqual(
        keys.filter((key) => key.includes(basename(oldest))),
        [],
      );
      assert.ok(keys.includes(`test/.catalog/verifications/${basename(kept)}.json`));
    });

    it('warns before the last backup of a stream is deleted', async () => {
      const older = await write();
      const newest = await write();
      const readLastOf = async () => (await assessSetDeletion([newest], [location]))[0]?.lastOf;
      assert.deepEqual(await readLastOf(), []);
      await deleteSet(older);
      assert.deepEqual(await readLastOf(), ['A']);
      await assert.rejects(deleteSet(joinPath(location, 'test')), { code: 'notABackup' });
    });

    describe('after a change of the encryption keys', () => {
      const encrypt = (...recipients: string[]) => write({ recipients });
      const decrypt = (set: string, ...recipients: string[]) => recordDecryption(set, { format: 'age', recipients });

      it(`keeps the last plain backup until a newer one has been decrypted${kind === 'a local folder' ? ' @quick' : ''}`, async () => {
        const oldest = await write();
        const lastPlain = await write();
        const first = await encrypt('age1a');
        const second = await encrypt('age1a');
        const sets = await runPrune(location, { keepLast: 1 });
        assert.deepEqual(deletedSetDirectories(sets), [oldest, first]);
        assert.match(
          assessPrune({ sets }).details.at(-1) ?? '',
          /^Kept .* keys changed.*verify one with the private key/,
        );
        await decrypt(second, 'age1a');
        assert.deepEqual(await prune(), [lastPlain]);
      });

      it('keeps the last readable backup through several changes', async () => {
        const readable = await encrypt('age1a');
        await encrypt('age1b');
        await decrypt(readable, 'age1a');
        const superseded = await encrypt('age1c');
        await encrypt('age1c');
        await encrypt('age1c', 'age1d');
        assert.deepEqual(await prune(), [superseded]);
      });

      it('still counts a decryption after its set is deleted', async () => {
        const lastPlain = await write();
        const decrypted = await encrypt('age1a', 'age1b');
        await encrypt('age1a', 'age1b');
        await decrypt(decrypted, 'age1b', 'age1a');
        await deleteSet(decrypted);
        assert.deepEqual(await prune(), [lastPlain]);
      });

      it('does not take a configuration backup for a readable backup of the messages', async () => {
        await write();
        await encrypt('age1a');
        await write({ data: false });
        assert.deepEqual(await prune(), []);
      });

      it('keeps an old safety backup that only undecrypted backups replace', async () => {
        const safety = await write({ safety: 'replace' });
        const newest = await encrypt('age1a');
        assert.deepEqual(await prune(), []);
        await decrypt(newest, 'age1a');
        assert.deepEqual(await prune(), [safety]);
      });

      it('prunes normally once encryption is turned off', async () => {
        const first = await write();
        const second = await encrypt('age1a');
        await write();
        assert.deepEqual(await prune(), [first, second]);
      });

      it('warns in status and before a manual deletion until a backup has been decrypted', async () => {
        const sets = [await write(), await write(), await encrypt('age1a')];
        const readWarnings = async () => [
          (await assessSetDeletion(sets, [location])).map(({ beforeKeyChangeOf }) => beforeKeyChangeOf),
          await check().then(({ status, details }) => [status, /Verify it with the private key/.test(details.join())]),
        ];
        assert.deepEqual(await readWarnings(), [
          [[], ['A'], []],
          ['ok', true],
        ]);
        await decrypt(sets[2] ?? '', 'age1a');
        assert.deepEqual(await readWarnings(), [
          [[], [], []],
          ['ok', false],
        ]);
      });
    });
  });
}
