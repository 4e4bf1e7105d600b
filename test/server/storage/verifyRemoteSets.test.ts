import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { detectSetChanges } from '../../../src/engine/backupSet/check/detectSetChanges';
import { readUploadMarker, writeUploadMarker } from '../../../src/engine/backupSet/location/s3/uploadMarker';
import { readDecryptions } from '../../../src/engine/catalog/logs/decryptionLog';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { exportTgz } from '../../../src/engine/jobs/restore/extract/exportTgz';
import { assessVerification } from '../../../src/engine/jobs/sets/verify/assessVerification';
import type { VerifyResult } from '../../../src/engine/results/runResults';
import { flipBit as flipLocalBit } from '../../support/disk/flipBit';
import { canMount, withFullDisk } from '../../support/disk/fullDisk';
import { otherTestKey, setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { allowPlaintext, finishRun } from '../../support/engine/engineRun';
import { toolFile } from '../../support/engine/useTool';
import type { Reply } from '../../support/storage/faultyProxy';
import { isArchiveDownload, useRemoteBackups } from '../../support/storage/useRemoteBackups';
import { createBigStream } from '../../support/streams/bigStream';
import { deleteStream } from '../../support/streams/sampleStreams';

const statusOf = (result: VerifyResult) => assessVerification(result).status;
const codesOf = ({ archives, problems }: VerifyResult) =>
  [...archives.flatMap((archive) => archive.problems), ...problems].map(({ code }) => code);
const readFailures = (set: string) => new VerificationLog().read(set, 'failures');

/** Changes one byte of an object that has no usable checksum, like one that was uploaded in parts. */
function corruptUndetectably({ status, body }: Reply, position: number): Reply {
  body.writeUInt8(body.readUInt8(position) ^ 1, position);
  return { status, headers: { etag: '"0123-2"' }, body };
}

describe('verifying a set in object storage', () => {
  // Hooks run in the order of their definition, and a later one removes the temporary folder.
  afterEach(() => assert.deepEqual(listScratchFolders(), []));
  const remote = useRemoteBackups();
  const { s3, proxy, temp, url, backUp, archiveOf, flipBit, verify, downloadedStreams, listScratchFolders } = remote;

  it('downloads each archive once, with progress, and names it by its address', async () => {
    const set = await backUp();
    const { result, events } = await verify(set);
    assert.deepEqual([statusOf(result), result.source], ['ok', set]);
    assert.equal(result.archives.find(({ stream }) => stream === 'ORDERS')?.path, await archiveOf(set, 'ORDERS'));
    assert.deepEqual(downloadedStreams(), ['EVENTS', 'KV_settings', 'ORDERS']);
    assert.ok(events.some((event) => event.kind === 'progress' && event.progress.phase === 'download'));
    assert.equal(statusOf((await verify(`${set}/data/ORDERS`)).result), 'ok');
  });

  it('records the ETags of a set whose marker an interrupted run left incomplete', async () => {
    const set = await backUp();
    await writeUploadMarker(set, { state: 'incomplete', objects: new Map() });
    await verify(set);
    assert.equal((await readUploadMarker(set))?.state, 'incomplete');
    proxy().dateShiftMs = 11 * 60_000;
    await verify(set);
    const marker = await readUploadMarker(set);
    assert.deepEqual([marker?.state, marker?.objects.has('data/ORDERS/backup.json')], ['complete', true]);
  });

  it('reports and records a changed archive, and reports missing and changed files', async () => {
    const set = await backUp();
    const archive = await archiveOf(set, 'ORDERS');
    await flipBit(archive);
    await s3.delete(await archiveOf(set, 'EVENTS'));
    await flipBit(`${set}/config/stream_KV_settings.json`);
    const { result } = await verify(set);
    assert.deepEqual(
      [statusOf(result), codesOf(result).sort()],
      ['damaged', ['archiveMismatch', 'archiveMismatch', 'fileAccess']],
    );
    assert.deepEqual(downloadedStreams().filter((stream) => stream === 'ORDERS').length, 2);
    assert.ok((await readFailures(set)).some(({ problem }) => problem?.startsWith(archive)));
  });

  it('passes a set whose first download of each file is corrupted in transit', async () => {
    const set = await backUp();
    const seen = new Set<string>();
    proxy().inject((request) => {
      if (!(isArchiveDownload(request) || request.key.includes('/config/')) || seen.has(request.key)) return undefined;
      seen.add(request.key);
      return (reply) => corruptUndetectably(reply, 20);
    });
    assert.deepEqual([statusOf((await verify(set)).result), seen.size], ['ok', 8]);
  });

  it('is inconclusive if every download of an archive differs, and still verifies the others', async () => {
    const set = await backUp();
    proxy().inject((request) =>
      isArchiveDownload(request) && request.key.includes('ORDERS')
        ? (reply) => corruptUndetectably(reply, request.number)
        : undefined,
    );
    const { result } = await verify(set);
    assert.deepEqual(
      [statusOf(result), codesOf(result), await readFailures(set)],
      ['failed', ['storageUnavailable'], []],
    );
  });

  it('is inconclusive if the credentials expire', async () => {
    const set = await backUp();
    proxy().inject((request) =>
      isArchiveDownload(request) || request.key.includes('/config/') ? 'expired' : undefined,
    );
    const { result } = await verify(set);
    assert.deepEqual([statusOf(result), new Set(codesOf(result))], ['failed', new Set(['storageDenied'])]);
    assert.deepEqual(await readFailures(set), []);
  });

  for (const part of ['/manifest.json', '/backup.json', '.s2', '/stream_ORDERS.json']) {
    it(`reports a deletion instead of damage if the set is pruned while …${part} is read`, async () => {
      const set = await backUp();
      let deletion: Promise<void> | undefined;
      proxy().inject(async ({ method, key }) => {
        if (method === 'GET' && key.endsWith(part)) await (deletion ??= remote.deleteSet(set));
        return undefined;
      });
      await assert.rejects(verify(set), { code: 'changedMeanwhile', message: /was deleted while it was being read/ });
      assert.deepEqual([await s3.keys(set), await readFailures(set)], [[], []]);
    });
  }

  it('can be canceled during a stalled download', async () => {
    const set = await backUp();
    const controller = new AbortController();
    proxy().inject((request) => (isArchiveDownload(request) ? (controller.abort(), 'stall') : undefined));
    assert.equal(statusOf((await verify(set, 2, controller.signal)).result), 'cancelled');
  });

  it('removes the download of a killed process', async () => {
    const set = await backUp();
    const env = { ...s3.envWith({ endpoint: proxy().endpoint }), HOME: temp(), TMPDIR: temp('tmp') };
    const child = spawn(process.execPath, [toolFile, 'verify', set], { env, stdio: 'ignore' });
    proxy().inject((request) => (isArchiveDownload(request) ? (child.kill('SIGKILL'), 'stall') : undefined));
    assert.deepEqual([(await once(child, 'exit'))[1], listScratchFolders().length], ['SIGKILL', 1]);
    proxy().inject();
    await verify(set);
    assert.deepEqual(listScratchFolders(), []);
  });

  if (canMount()) {
    it('needs space only for the largest archive, and downloads nothing without it', async () => {
      const names = ['BIG1', 'BIG2', 'BIG3'];
      for (const name of names) await createBigStream(url(), { name, megabytes: 3 });
      const set = await backUp();
      for (const name of names) await deleteStream(url(), name);
      await withFullDisk(temp('small'), 2, async (folder) => {
        process.env['TMPDIR'] = folder;
        await assert.rejects(verify(set), { code: 'diskFull', message: /Not enough disk space/ });
        assert.deepEqual(downloadedStreams(), []);
      });
      await withFullDisk(temp('larger'), 5, async (folder) => {
        process.env['TMPDIR'] = folder;
        assert.equal(statusOf((await verify(set, 4)).result), 'ok');
      });
    });
  }

  for (const place of ['a folder', 'a bucket']) {
    describe(`an encrypted set in ${place}`, () => {
      useKeys([testKey], []);
      const create = () => backUp(place === 'a folder' ? temp('local') : undefined);

      it('is checked against its manifest without a key, and decrypted with it', async () => {
        const set = await create();
        const { result } = await verify(set);
        assert.match(
          assessVerification(result).summary,
          /is intact \(3 streams, 561 messages\)\. Its contents were not decrypted/,
        );
        assert.deepEqual([statusOf(result), await readDecryptions(dirname(set))], ['ok', []]);
        setKeys([], [testKey]);
        const decrypted = (await verify(set)).result;
        assert.deepEqual(
          result.archives,
          decrypted.archives.map((each) => ({ ...each, notDecrypted: true })),
        );
        assert.doesNotMatch(assessVerification(decrypted).summary, /decrypted/);
        assert.equal((await readDecryptions(dirname(set))).length, 1);
      });

      it('is neither intact nor damaged with another key', async () => {
        const set = await create();
        setKeys([], [otherTestKey]);
        const { result } = await verify(set);
        assert.deepEqual([result.whole, statusOf(result)], [false, 'failed']);
        assert.match(assessVerification(result).summary, /no private key matches/);
        assert.deepEqual([await readFailures(set), await readDecryptions(dirname(set))], [[], []]);
      });

      it('is damaged with any key or none if one bit has changed', async () => {
        const set = await create();
        if (place === 'a folder') flipLocalBit(set, 'ORDERS');
        else await flipBit(await archiveOf(set, 'ORDERS'));
        for (const keys of [[], [otherTestKey], [testKey]]) {
          setKeys([], keys);
          assert.deepEqual([statusOf((await verify(set)).result), (await readFailures(set)).length], ['damaged', 1]);
        }
      });
    });
  }

  describe('files of the age command', () => {
    useKeys([testKey], [testKey]);
    const findArchive = (folder: string) =>
      join(folder, readdirSync(folder).find((name) => name.startsWith('stream.')) ?? '');

    it('ignores an archive that was decrypted next to its original', async () => {
      const set = await backUp(temp('local'));
      const archive = findArchive(join(set, 'data', 'ORDERS'));
      writeFileSync(temp('key.txt'), testKey.identity);
      execFileSync('age', ['--decrypt', '-i', temp('key.txt'), '-o', archive.replace(/\.age$/, ''), archive]);
      const { result } = await verify(set);
      assert.deepEqual([statusOf(result), result.archives.some(({ path }) => path === archive)], ['ok', true]);
      assert.deepEqual((await detectSetChanges(set)).problems, []);
    });

    it('verifies an encrypted stream folder without a manifest only with the key', async () => {
      const set = await backUp(temp('local'));
      execFileSync('cp', ['-R', join(set, 'data', 'ORDERS'), temp('orders')]);
      assert.equal(statusOf((await verify(temp('orders'))).result), 'ok');
      setKeys([], []);
      assert.deepEqual(codesOf((await verify(temp('orders'))).result), ['keyRequired']);
    });

    it('verifies an encrypted standalone archive, next to its plaintext or alone', async () => {
      const request = { source: await backUp(), streams: ['ORDERS'], target: temp('out'), parallel: 1 };
      const [file = ''] = (await finishRun((ctx) => exportTgz(request, allowPlaintext(ctx)))).result.files;
      execFileSync('age', ['-r', testKey.recipient, '-o', `${file}.age`, file]);
      for (const source of [temp('out'), `${file}.age`]) {
        const { whole, archives } = (await verify(source)).result;
        assert.deepEqual(
          [whole, archives.map(({ path, messages }) => [path, messages])],
          [true, [[`${file}.age`, 500]]],
        );
      }
    });

    it('asks to decrypt an encrypted tar file instead of calling it damaged', async () => {
      execFileSync('tar', ['czf', temp('backup.tgz'), '-C', await backUp(temp('local')), '.']);
      execFileSync('age', ['-r', testKey.recipient, '-o', temp('backup.tgz.age'), temp('backup.tgz')]);
      await assert.rejects(verify(temp('backup.tgz.age')), { code: 'notABackup', message: /Decrypt it/ });
    });
  });
});
