import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve, sep } from 'node:path';
import { readConfigurationFile } from '../../../src/engine/backupSet/configuration/readConfigurationFile';
import { readManifest, writeManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { summarizeManifest } from '../../../src/engine/backupSet/manifest/summarizeManifest';
import { toBackupError } from '../../../src/engine/errors';
import { parseJson, stringifyJson } from '../../../src/engine/util/json/losslessJson';
import { useTempDir } from '../../support/disk/tempDir';
import { mutateJson } from '../../support/mutation/mutateJson';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { buildManifestContent } from './sampleSet';

/** Number of inputs for each parser. Input N always has the seed N. */
const inputCount = Number(process.env['JETSTREAM_TEST_FUZZ_INPUTS'] ?? 400);

const stream = {
  name: 'ORDERS',
  subjects: ['orders.*'],
  retention: 'limits',
  max_age: 86_400_000_000_000,
  max_bytes: 9223372036854775807n,
  placement: { cluster: 'east', tags: ['ssd'] },
  sources: [{ name: 'OLD', subject_transforms: [{ src: 'a.*', dest: 'b.*' }] }],
  consumer_limits: { inactive_threshold: 1_000_000_000 },
  metadata: { team: 'shop' },
};
const consumer = { durable_name: 'NEW', ack_policy: 'explicit', backoff: [1_000_000_000], filter_subjects: ['a'] };
const configurations = [stream, consumer, { config: stream, state: {} }, { stream_name: 'ORDERS', config: consumer }];

describe('parsers with mutated input @full', () => {
  const temp = useTempDir();

  /**
   * Writes each mutated input to `file` and reads it. A rejection must be deliberate, name the file and be short.
   *
   * @param read Reads the file, and checks the result if the file is accepted.
   */
  async function fuzz(file: string, texts: string[], read: () => Promise<void>): Promise<void> {
    let rejected = 0;
    for (let seed = 0; seed < inputCount; seed++) {
      const random = new SeededRandom(seed);
      writeFileSync(file, mutateJson(random.pick(texts), random));
      await read().catch((thrown: unknown) => {
        const { code, message } = toBackupError(thrown);
        const label = `seed ${seed}: ${code}: ${message.slice(0, 500)}`;
        assert.ok(['archiveDamaged', 'notABackup', 'notSupported', 'limitExceeded'].includes(code), label);
        assert.ok(message.includes(file) && message.length < 2000, label);
        rejected++;
      });
    }
    assert.ok(rejected > inputCount / 2 && rejected < inputCount * 0.98, `${rejected} inputs were rejected`);
  }

  it('read a manifest or reject it with an error that names the file', async () => {
    const content = buildManifestContent(['A', 'B'], { B: 'failed' });
    const pair = { consumer: 1n, stream: 2n };
    const position = { delivered: pair, ackFloor: pair, ackPending: 0, redelivered: 0 };
    await writeManifest(temp(), {
      ...content,
      streams: [
        { ...content.streams[0]!, folder: 'A', missingConsumers: [{ name: 'NEW', config: consumer, position }] },
        content.streams[1]!,
      ],
      files: ['backup.json', 'stream.tar.s2'].map((name) => ({
        path: `data/A/${name}`,
        size: 1,
        sha256: 'a'.repeat(64),
      })),
    });
    await fuzz(temp('manifest.json'), [readFileSync(temp('manifest.json'), 'utf8')], async () => {
      const manifest = await readManifest(temp());
      const paths = [
        ...manifest.files.map(({ path }) => path),
        ...manifest.streams.flatMap((each) => each.folder ?? []),
      ];
      for (const path of paths) assert.ok(resolve(temp(), path).startsWith(temp() + sep), path);
      assert.ok(Number.isFinite(summarizeManifest(manifest).messages));
    });
  }).timeout(inputCount * 100);

  it('read a configuration or reject it with an error that names the file', async () => {
    const file = temp('stream_ORDERS.json');
    const texts = configurations.map((each) => stringifyJson(each, 2));
    await fuzz(file, texts, async () => {
      const result = await readConfigurationFile(file);
      if ('problem' in result) throw result.problem.error;
      // The text that a server would receive must parse to the same configuration again.
      const sent = stringifyJson(result.parsed.config);
      assert.equal(stringifyJson(parseJson(sent)), sent);
      assert.match(result.parsed.name, /^[^\s.*>]+$/);
    });
  }).timeout(inputCount * 100);
});
