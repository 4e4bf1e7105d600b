import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import type { VerifyResult } from '../../../src/engine/results/runResults';
import { eachServerTiered } from '../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, runBackup, type CompletedRun } from '../../support/engine/engineRun';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { useSuiteTempDir, useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';

const neverAborted = new AbortController().signal;

async function verify(source: string, abort = neverAborted): Promise<CompletedRun<VerifyResult>> {
  return await finishRun((ctx) => verifyBackup({ source, parallel: 2 }, ctx), abort);
}

/**
 * Corrupts the checksum of the first block, which follows the S2 stream header and the block header. Changing a data
 * byte is unreliable, because repetitive data can still decode to the same content.
 */
function corruptFirstChecksum(bytes: Buffer): void {
  bytes[14]! ^= 0x10;
}

function problemsOf({ archives, problems }: VerifyResult): string[] {
  const all = [...archives.flatMap((archive) => archive.problems), ...problems];
  return all.map(({ file, code }) => `${file}: ${code}`);
}

function editFile(file: string, change: (bytes: Buffer) => Buffer | void): void {
  const bytes = readFileSync(file);
  writeFileSync(file, change(bytes) ?? bytes);
}

function replaceInFile(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(file, 'utf8');
  const changed = text.replace(from, to);
  assert.notEqual(changed, text, `${file} does not contain ${from}`);
  writeFileSync(file, changed);
}

eachServerTiered('verification', (server, version) => {
  const archive = hasArchiveV2(version) ? 'stream.arc.s2' : 'stream.tar.s2';
  const otherFormatArchive = hasArchiveV2(version) ? 'stream.tar.s2' : 'stream.arc.s2';
  const fixtureDir = useSuiteTempDir();
  const temp = useTempDir();
  let set: string;

  before(async () => {
    await createSampleStreams(server().url);
    const settings = plainSettings(server().url);
    const request = backupRequest(settings, fixtureDir('backups'), {
      streams: ['EVENTS', 'KV_settings', 'ORDERS', 'NOWHERE'],
    });
    const { directory } = (await runBackup(request)).result;
    assert.ok(directory);
    set = directory;
    const cli = (...args: string[]) => runNatsCliOrThrow(['--server', server().url, ...args]);
    await cli('backup', 'account', fixtureDir('account'), '--force');
    await cli('backup', 'stream', 'ORDERS', fixtureDir('orders'), '--no-progress');
  });

  /** Copies a backup folder so that a test can damage the copy. */
  const copyBackupFolder = (folder: string): string => {
    cpSync(folder, temp('copy'), { recursive: true });
    return temp('copy');
  };

  describe('of a backup set', () => {
    it('reports an intact set and lists the streams that were not backed up @quick', async () => {
      const { result, messages } = await verify(set);
      assert.deepEqual(problemsOf(result), []);
      assert.equal(result.whole, true);
      assert.equal(result.source, set);
      assert.deepEqual(result.notBackedUp, ['NOWHERE']);
      assert.ok(
        messages.some((text) => text.includes('is incomplete: it contains 3 of 4 streams. Not backed up: NOWHERE')),
      );
      const found = result.archives.map(({ stream, path, messages: count, firstSeq, lastSeq, consumers }) => {
        return [stream, path.slice(set.length + 1), count, firstSeq, lastSeq, consumers];
      });
      assert.deepEqual(found, [
        ['EVENTS', `data/EVENTS/${archive}`, 54, '2', '60', 0],
        ['KV_settings', `data/KV_settings/${archive}`, 7, '7', '17', 0],
        ['ORDERS', `data/ORDERS/${archive}`, 500, '1', '500', 2],
      ]);
    });

    it('treats the data folder as the entire set and a stream folder as a single stream', async () => {
      const all = await verify(join(set, 'data'));
      assert.deepEqual([all.result.whole, all.result.source], [true, set]);
      const singleStreamRun = await verify(join(set, 'data', 'ORDERS'));
      assert.deepEqual(
        [singleStreamRun.result.whole, singleStreamRun.result.archives.map(({ stream }) => stream)],
        [true, ['ORDERS']],
      );
    });

    const damages: [name: string, damage: (set: string) => void, problems: string[]][] = [
      [
        'a byte changed in an archive',
        (copy) => editFile(join(copy, 'data/ORDERS', archive), corruptFirstChecksum),
        [`data/ORDERS/${archive}: archiveDamaged`],
      ],
      [
        'a truncated archive',
        (copy) => truncateSync(join(copy, 'data/ORDERS', archive), 1000),
        [`data/ORDERS/${archive}: archiveTruncated`],
      ],
      [
        'an archive replaced by another intact archive',
        (copy) => cpSync(join(copy, 'data/EVENTS', archive), join(copy, 'data/ORDERS', archive)),
        [`data/ORDERS/${archive}: archiveTruncated`],
      ],
      [
        'an archive removed',
        (copy) => rmSync(join(copy, 'data/ORDERS', archive)),
        [`data/ORDERS/${archive}: fileAccess`],
      ],
      [
        'a second archive',
        (copy) => cpSync(join(copy, 'data/ORDERS', archive), join(copy, 'data/ORDERS', otherFormatArchive)),
        ['data/ORDERS: notABackup'],
      ],
      [
        'backup.json edited',
        (copy) => replaceInFile(join(copy, 'data/ORDERS/backup.json'), 'orders.>', 'offers.>'),
        ['data/ORDERS/backup.json: archiveMismatch'],
      ],
      [
        'a configuration file edited',
        (copy) => replaceInFile(join(copy, 'config/stream_ORDERS.json'), 'orders.>', 'offers.>'),
        ['config/stream_ORDERS.json: archiveMismatch'],
      ],
      [
        'a configuration file removed',
        (copy) => rmSync(join(copy, 'config/stream_ORDERS_consumer_NEW.json')),
        ['config/stream_ORDERS_consumer_NEW.json: fileAccess'],
      ],
      [
        'a message count edited in the manifest',
        (copy) => replaceInFile(join(copy, 'manifest.json'), '"messages": 500', '"messages": 501'),
        ['manifest.json: archiveMismatch'],
      ],
      [
        'a file removed from the manifest',
        (copy) => replaceInFile(join(copy, 'manifest.json'), /\{\s*"path": "config\/stream_ORDERS.json"[^}]*\},/, ''),
        ['manifest.json: archiveMismatch'],
      ],
      [
        'a configuration file removed from both the disk and the manifest',
        (copy) => {
          rmSync(join(copy, 'config/stream_ORDERS_consumer_NEW.json'));
          const manifestEntryPattern = /\{\s*"path": "config\/stream_ORDERS_consumer_NEW.json"[^}]*\},/;
          replaceInFile(join(copy, 'manifest.json'), manifestEntryPattern, '');
        },
        ['manifest.json: archiveMismatch'],
      ],
      [
        'a stream removed from the manifest',
        (copy) => replaceInFile(join(copy, 'manifest.json'), '"outcome": "backedUp"', '"outcome": "failed"'),
        ['data/EVENTS: archiveMismatch'],
      ],
      [
        'a manifest that is not valid JSON',
        (copy) => editFile(join(copy, 'manifest.json'), (bytes) => bytes.subarray(1)),
        ['manifest.json: archiveDamaged'],
      ],
      [
        'a folder that is not a stream backup',
        (copy) => {
          mkdirSync(join(copy, 'data/notes'));
          writeFileSync(join(copy, 'data/notes/todo.txt'), 'x');
        },
        ['data/notes: notABackup'],
      ],
    ];
    for (const [name, damage, problems] of damages) {
      it(`detects ${name}`, async () => {
        const copy = copyBackupFolder(set);
        damage(copy);
        const { result, events } = await verify(copy);
        assert.equal(result.whole, false);
        assert.deepEqual(problemsOf(result), problems);
        const errors = events.filter((event) => event.kind === 'message' && event.level === 'error');
        assert.equal(errors.length, problems.length, 'each problem must be reported');
      });
    }

    it('lists the archives that were not verified because of a cancellation', async () => {
      const { result } = await verify(set, AbortSignal.abort());
      assert.equal(result.whole, false);
      const expected = ['EVENTS', 'KV_settings', 'ORDERS'].map((stream) => `data/${stream}/${archive}: cancelled`);
      assert.deepEqual(problemsOf(result), [...expected, '.: cancelled']);
    });
  });

  describe('of NATS CLI backups', () => {
    it('reports an account backup and a stream backup as intact @quick', async () => {
      for (const folder of ['account', 'orders']) {
        const { result } = await verify(fixtureDir(folder));
        assert.deepEqual(problemsOf(result), []);
        assert.deepEqual(result.notBackedUp, []);
        const orders = result.archives.find(({ stream }) => stream === 'ORDERS');
        assert.deepEqual([orders?.messages, orders?.lastSeq, orders?.consumers], [500, '500', 2]);
      }
    });

    const damages: [name: string, damage: (account: string) => void, problems: string[]][] = [
      [
        'a byte changed in an archive',
        (copy) => editFile(join(copy, 'ORDERS', archive), corruptFirstChecksum),
        [`ORDERS/${archive}: archiveDamaged`],
      ],
      [
        'a truncated archive',
        (copy) => editFile(join(copy, 'ORDERS', archive), (bytes) => bytes.subarray(0, bytes.length - 5)),
        [`ORDERS/${archive}: archiveTruncated`],
      ],
      [
        'the backup.json of another stream',
        (copy) => cpSync(join(copy, 'ORDERS/backup.json'), join(copy, 'EVENTS/backup.json')),
        // Both folders claim the same stream name, so both are rejected.
        ['EVENTS: notABackup', 'ORDERS: notABackup'],
      ],
      [
        'the backup.json of a stream that is not in the backup',
        (copy) => {
          cpSync(join(copy, 'KV_settings/backup.json'), join(copy, 'ORDERS/backup.json'));
          rmSync(join(copy, 'KV_settings'), { recursive: true });
        },
        // A V1 archive contains its stream name. For V2, the stream state reveals the mismatch.
        [hasArchiveV2(version) ? 'ORDERS/backup.json: archiveMismatch' : `ORDERS/${archive}: archiveMismatch`],
      ],
      [
        'an archive without its backup.json',
        (copy) => rmSync(join(copy, 'ORDERS/backup.json')),
        ['ORDERS: notABackup'],
      ],
      [
        'an empty backup.json left by a killed NATS CLI',
        (copy) => truncateSync(join(copy, 'ORDERS/backup.json')),
        ['ORDERS/backup.json: archiveDamaged'],
      ],
      ['an empty folder', (copy) => mkdirSync(join(copy, 'MEMORY')), ['MEMORY: notABackup']],
      [
        'the same stream twice',
        (copy) => cpSync(join(copy, 'ORDERS'), join(copy, 'ORDERS2'), { recursive: true }),
        ['ORDERS: notABackup', 'ORDERS2: notABackup'],
      ],
      [
        'the archive of another stream',
        (copy) => cpSync(join(copy, 'EVENTS', archive), join(copy, 'ORDERS', archive)),
        // A V2 archive does not contain its stream name, so only the sequences reveal the mismatch.
        [hasArchiveV2(version) ? 'ORDERS/backup.json: archiveMismatch' : `ORDERS/${archive}: archiveMismatch`],
      ],
    ];
    for (const [name, damage, problems] of damages) {
      it(`detects ${name}`, async () => {
        const copy = copyBackupFolder(fixtureDir('account'));
        damage(copy);
        const { result } = await verify(copy);
        assert.deepEqual(problemsOf(result), problems);
        assert.equal(result.whole, false);
      });
    }

    it('warns about a file that prevents the NATS CLI from restoring the account', async () => {
      const copy = copyBackupFolder(fixtureDir('account'));
      writeFileSync(join(copy, 'README.md'), 'mine');
      const { result, messages } = await verify(copy);
      assert.equal(result.whole, true);
      assert.ok(
        messages.some((text) => text.includes('README.md')),
        messages.join('\n'),
      );
    });

    it('detects the archive format from the content, not the file name', async () => {
      const copy = copyBackupFolder(fixtureDir('orders'));
      renameSync(join(copy, archive), join(copy, otherFormatArchive));
      const { result } = await verify(copy);
      assert.equal(result.whole, true);
      assert.equal(result.archives[0]?.format, hasArchiveV2(version) ? 'v2' : 'v1');
    });

    if (hasArchiveV2(version)) {
      it('verifies a backup from which the NATS CLI removed messages', async () => {
        await runNatsCliOrThrow(['backup', 'edit', fixtureDir('orders'), temp('edited'), '--first-seq', '100']);
        await runNatsCliOrThrow([
          'backup',
          'edit',
          fixtureDir('orders'),
          temp('renumbered'),
          '--last-seq',
          '100',
          '--renumber',
        ]);
        for (const [folder, count] of [
          ['edited', 401],
          ['renumbered', 100],
        ] as const) {
          const { result } = await verify(temp(folder));
          assert.deepEqual(problemsOf(result), [], folder);
          assert.equal(result.archives[0]?.messages, count);
        }
      });

      it('verifies a backup recorded by the NATS CLI', async () => {
        const args = [
          '--server',
          server().url,
          'sub',
          '--backup',
          temp('recorded'),
          '--stream',
          'EVENTS',
          '--all',
          '--count',
          '54',
        ];
        await runNatsCliOrThrow(args);
        const { result } = await verify(temp('recorded'));
        assert.deepEqual(problemsOf(result), []);
        assert.equal(result.archives[0]?.messages, 54);
      });
    }
  });

  it('rejects a folder without a backup', async () => {
    await assert.rejects(verify(temp()), { code: 'notABackup' });
  });
});
