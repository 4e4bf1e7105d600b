import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Disposables } from '../../../src/extension/services/disposables';
import { createSampleSet } from '../../support/disk/backupSetFixtures';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { createTestBackupsTree } from '../../support/vscode/trees/backupsTree';
import { readRows, row, tooltipOf, readRowTexts, withoutTime } from '../../support/vscode/trees/rowText';

describe('the context groups among the rows of the Backups view', () => {
  let disposables: Disposables;
  beforeEach(() => (disposables = new Disposables()));
  afterEach(() => disposables.dispose());
  const temp = useTempDir();

  it('contain the configuration folder of the context, with its undo folders as children', async () => {
    const context = temp('location', 'prod%3Aeu');
    const write = (folder: string, ...names: string[]) => {
      mkdirSync(join(context, folder), { recursive: true });
      for (const name of names) writeFileSync(join(context, folder, name), '{"name":"A"}');
    };
    await createSampleSet(temp('location'), ['ORDERS']);
    write('config', 'stream_A_consumer_C.json', 'stream_A.json', 'stream_B.json', 'README.md');
    write(join('undo', '2026-11-23T12-00-00Z'), 'stream_A.json');
    const { tree } = await createTestBackupsTree(disposables, temp('location'));
    const read = (...path: RegExp[]) => readRowTexts(tree, /^location/, ...path);
    assert.deepEqual(await read(), ['local | 1 backup', 'prod:eu']);
    assert.deepEqual(await read(/^prod/), ['Exported files | 2 streams']);
    const files = row(await readRows(tree, /^location/, /^prod/), /^Exported files/);
    assert.match(tooltipOf(files), /Contents: 2 streams, 1 consumer/);
    assert.match(tooltipOf(row(await tree.getChildren(files), /^stream_A/)), /Size: 12 B/);
    assert.deepEqual(await read(/^prod/, /^Exported files/), [
      'Previous configurations | 1',
      'stream_A.json',
      'stream_A_consumer_C.json',
      'stream_B.json',
    ]);
    const undoPath = [/^prod/, /^Exported files/, /^Previous configurations/];
    assert.match((await read(...undoPath)).join(), /^Before 2026-11-2\d \d\d:\d\d:00$/);
    assert.deepEqual(await read(...undoPath, /^Before/), ['stream_A.json']);
    writeFileSync(join(context, 'config', 'payments.json'), '{"name":"PAYMENTS","subjects":["payments"]}');
    await eventually(async () => assert.deepEqual(await read(/^prod/), ['Exported files | 3 streams']));
    assert.ok((await read(/^prod/, /^Exported files/)).includes('payments.json'));
    rmSync(join(context, 'config'), { recursive: true });
    await eventually(async () => assert.deepEqual(await read(/^prod/), ['Previous configurations | 1']));
  });

  it('are omitted for an opened set, whose row names the context instead', async () => {
    const { tree } = await createTestBackupsTree(disposables, await createSampleSet(temp(), ['ORDERS']));
    assert.equal((await readRowTexts(tree)).map(withoutTime).at(-1), 'TIME | local');
  });
});
