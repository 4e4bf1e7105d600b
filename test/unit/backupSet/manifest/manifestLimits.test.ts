import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readManifest, writeManifest } from '../../../../src/engine/backupSet/manifest/manifestFile';
import { assertFilesFitManifest } from '../../../../src/engine/backupSet/manifest/manifestLimits';
import { assessVerification } from '../../../../src/engine/jobs/sets/verify/assessVerification';
import { readLocation } from '../../../../src/engine/catalog/readLocation';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { planPruning } from '../../../../src/engine/jobs/sets/prune/planPruning';
import { readStatus } from '../../../../src/engine/jobs/unattended/status/readStatus';
import { reportStatus } from '../../../../src/engine/jobs/unattended/status/reportStatus';
import { createSampleSet } from '../../../support/disk/backupSetFixtures';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { finishRun } from '../../../support/engine/engineRun';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildManifestContent, startSampleSet, writeStreamData } from '../sampleSet';

describe('the limits of a manifest @full', () => {
  const temp = useTempDir();
  const content = buildManifestContent(['A'], { A: 'configurationOnly' });

  /** Writes a valid manifest with one additional property, which a reader ignores. */
  async function writeManifestWith(value: string): Promise<void> {
    await writeManifest(temp(), { ...content, files: [] });
    const text = readFileSync(temp('manifest.json'), 'utf8');
    writeFileSync(temp('manifest.json'), `{"extra":${value},${text.slice(1)}`);
  }

  const listOf = (length: number, element = '0') => `[${`${element},`.repeat(length - 1)}${element}]`;
  const excessiveValues: [title: string, build: () => string, reason: string][] = [
    ['a long list in a 40 MB file', () => listOf(4_000_000, '123456789'), 'a list with more than 750,000 entries'],
    ['a long list', () => listOf(750_001), 'a list with more than 750,000 entries'],
    ['a long string', () => `"${'x'.repeat(4 * 1024 * 1024 + 1)}"`, 'a string of more than 4,194,304 bytes'],
    ['too many values @full', () => listOf(15, listOf(700_000, '1234')), 'more than 10,000,000 values'],
  ];
  for (const [title, build, reason] of excessiveValues) {
    it(`reject ${title}`, async () => {
      await writeManifestWith(build());
      const message = `${temp('manifest.json')} exceeds a limit for this kind of file: it has ${reason}.`;
      await assert.rejects(readManifest(temp()), { code: 'limitExceeded', message });
    });
  }

  for (const digits of [1001, 30_000_000]) {
    it(`reject a number with ${digits} digits`, async () => {
      await writeManifestWith('9'.repeat(digits));
      const message = /is damaged: it has a number with more than 1,000 digits\.$/;
      await assert.rejects(readManifest(temp()), { code: 'archiveDamaged', message });
    });
  }

  it('make a verification fail without calling the set damaged', async () => {
    await writeManifestWith(listOf(750_001));
    const run = (ctx: OperationContext) => verifyBackup({ source: temp(), parallel: 1 }, ctx);
    const { status, details } = assessVerification((await finishRun(run)).result);
    assert.equal(status, 'failed');
    assert.match(details.join(), /exceeds a limit/);
  });

  it('do not make the status damaged, and prune keeps the set', async () => {
    const set = await createSampleSet(temp('backups'), ['A']);
    await createSampleSet(temp('backups'), ['B']);
    const text = readFileSync(join(set, 'manifest.json'), 'utf8');
    writeFileSync(join(set, 'manifest.json'), `{"extra":${listOf(750_001)},${text.slice(1)}`);
    const pruned = await planPruning({ folders: [temp('backups')], rule: { keepLast: 1 } });
    assert.ok(pruned.length === 1 && pruned[0]?.directory !== set);
    const { unreadableSets } = await readLocation(temp('backups'), 'local', {});
    const status = await readStatus({ location: temp('backups'), context: 'local' });
    assert.match(
      reportStatus({ ...status, unreadableSets }).summary,
      /\(1 backup set with a manifest that exceeds a limit\)/,
    );
  });

  it('accept values that are exactly at a limit', async () => {
    await writeManifestWith(`[${'9'.repeat(1000)},${listOf(750_000)},"${'x'.repeat(4 * 1024 * 1024)}"]`);
    assert.equal((await readManifest(temp())).context, 'local');
  });

  it('allow a backup of 10,000 streams with 70 consumers each', () => {
    assertFilesFitManifest({ streams: 10_000, consumers: 700_000, archives: 10_000 });
  });

  it('reject a backup that would have too many files', () => {
    assert.throws(() => assertFilesFitManifest({ streams: 10_000, consumers: 720_001, archives: 10_000 }), {
      code: 'limitExceeded',
      message: /would have 750,001 files .* at most 750,000\. Select fewer streams/,
    });
  });

  it('fail a backup whose manifest could not be opened again', async () => {
    const set = await startSampleSet(temp('backups'), ['A']);
    await writeStreamData(set, 'A');
    await assert.rejects(set.finish({ ...buildManifestContent(['A']), mayLackStreams: 'x'.repeat(5_000_000) }), {
      code: 'limitExceeded',
      message: /^No backup was created, because its manifest could not be read back: .* a string of more than/,
    });
    await set.discard();
    assert.ok(!existsSync(temp('backups')) || readdirSync(temp('backups')).length === 0);
  });
});
