import assert from 'node:assert/strict';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readManifest, writeManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import type { Manifest } from '../../../../src/engine/backupSet/manifest/manifest';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent } from '../sampleSet';

const manifest: Manifest = {
  ...buildManifestContent(['ORDERS']),
  server: { name: 'n1', version: '2.14.9', cluster: 'east' },
  streams: [
    {
      ...buildManifestContent(['ORDERS']).streams[0]!,
      folder: 'ORDERS',
      missingConsumers: [
        {
          name: 'R1',
          config: { durable_name: 'R1', max_bytes: 9223372036854775807n },
          position: {
            delivered: { consumer: 9007199254740993n, stream: 18446744073709551615n },
            ackFloor: { consumer: 1n, stream: 2n },
            ackPending: 3,
            pending: 4,
            redelivered: 0,
          },
        },
      ],
    },
    { ...buildManifestContent(['B'], { B: 'failed' }).streams[0]! },
  ],
  files: [{ path: 'data/ORDERS/backup.json', size: 12, sha256: 'ab'.repeat(32) }],
};

describe('manifest', () => {
  const temp = useTempDir();
  const file = () => temp('manifest.json');

  it('round-trips unchanged', async () => {
    await writeManifest(temp(), manifest);
    assert.deepEqual(await readManifest(temp()), manifest);
  });

  it('drops null fields from a consumer configuration', async () => {
    await writeManifest(temp(), manifest);
    const text = readFileSync(file(), 'utf8');
    writeFileSync(file(), text.replace('"durable_name": "R1"', '$&, "name": null, "deliver_subject": null'));
    assert.deepEqual(await readManifest(temp()), manifest);
  });

  it('stores sequences as decimal strings, so that any JSON parser reads them exactly', async () => {
    await writeManifest(temp(), manifest);
    const { version, streams } = JSON.parse(readFileSync(file(), 'utf8')) as typeof manifest & { version: number };
    assert.equal(version, 1);
    assert.equal(streams[0]?.lastSeq, '18446744073709551615');
    assert.deepEqual(streams[0].missingConsumers[0]?.position.delivered, {
      consumer: '9007199254740993',
      stream: '18446744073709551615',
    });
  });

  it('is reported as damaged if it is truncated at any point', async () => {
    await writeManifest(temp(), manifest);
    const original = readFileSync(file());
    // Start two bytes short, because the manifest is still valid without its trailing newline.
    for (let length = original.length - 2; length >= 0; length -= 7) {
      truncateSync(file(), length);
      await assert.rejects(readManifest(temp()), { code: 'archiveDamaged' });
    }
  });

  it('is rejected if it contains an invalid value, with an error that locates the value', async () => {
    const cases: [change: (text: string) => string, code: string, place: string][] = [
      [(text) => text.replace('"jetstream-backup-set"', '"other"'), 'notABackup', 'not the manifest of a backup set'],
      [(text) => text.replace('"version": 1,', '"version": 99,'), 'notSupported', 'Update the extension'],
      [(text) => text.replace('"context": "local"', '"context": 7'), 'archiveDamaged', 'context is not a string'],
      [(text) => text.replace('"messages": 3', '"messages": -3'), 'archiveDamaged', 'streams.0.messages'],
      [(text) => text.replace('"messages": 3', '"messages": 9007199254740993'), 'archiveDamaged', 'streams.0.messages'],
      [(text) => text.replace('18446744073709551615', '18446744073709551616'), 'archiveDamaged', 'streams.0.lastSeq'],
      [(text) => text.replace('"outcome": "failed"', '"outcome": "?"'), 'archiveDamaged', 'streams.1.outcome'],
      [(text) => text.replace('"name": "B"', '"name": "ORDERS"'), 'archiveDamaged', 'streams lists "ORDERS" twice'],
      [(text) => text.replace('abab', 'AB'), 'archiveDamaged', 'files.0.sha256'],
      [(text) => text.replace('"files"', '"filez"'), 'archiveDamaged', 'is missing "files"'],
      [() => '[]', 'archiveDamaged', 'does not contain a JSON object'],
      [() => '', 'archiveDamaged', 'it is empty'],
      [() => '['.repeat(100_000), 'archiveDamaged', 'is damaged'],
    ];
    await writeManifest(temp(), manifest);
    const original = readFileSync(file(), 'utf8');
    for (const [change, code, location] of cases) {
      assert.notEqual(change(original), original);
      writeFileSync(file(), change(original));
      await assert.rejects(readManifest(temp()), (error: Error & { code: string }) => {
        assert.equal(error.code, code, error.message);
        assert.ok(error.message.includes(location) && error.message.includes(file()), error.message);
        return true;
      });
    }
  });

  it('is rejected if it lists a path outside the set folder', async () => {
    const paths = [
      '../x',
      'data/../../x',
      '/etc/passwd',
      'data//x',
      './x',
      '',
      'C:/x',
      'C:x',
      '..\\x',
      'a/b:c',
      'a\0b',
    ];
    for (const path of paths) {
      writeFileSync(file(), JSON.stringify(buildManifestJson({ files: [{ ...manifest.files[0]!, path }] })));
      await assert.rejects(readManifest(temp()), { code: 'archiveDamaged' });
    }
    for (const folder of ['..', '.', 'a/b', '../data', '']) {
      writeFileSync(
        file(),
        JSON.stringify(buildManifestJson({ streams: [{ ...manifest.streams[1]!, outcome: 'backedUp', folder }] })),
      );
      await assert.rejects(readManifest(temp()), { code: 'archiveDamaged' });
    }
  });

  it('fails with fileAccess if the folder has no manifest file', async () => {
    await assert.rejects(readManifest(temp()), { code: 'fileAccess' });
    await assert.rejects(readManifest(join(temp(), '..')), { code: 'fileAccess' });
  });
});

function buildManifestJson(change: object): object {
  return { kind: 'jetstream-backup-set', version: 1, ...manifest, streams: [], ...change };
}
