import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { suggestFolder } from '../../../src/extension/commands/configurationFiles/suggestFolder';
import { useTempDir } from '../../support/disk/tempDir';

describe('suggestFolder', () => {
  const folder = useTempDir();
  const cases: [files: [string, ...string[]], expected: string | undefined][] = [
    [['nats/prod/a.json', 'nats/staging/a.json'], 'nats/prod'],
    [['nats/consumers/ORDERS/a.json'], 'nats'],
    [['prod/nats/streams/a.json'], 'prod/nats'],
    [['prod/orders/consumers/a.json', 'prod/events/stream.json'], 'prod'],
    [['nats/staging/a.json'], undefined],
    [['nats/common.json', 'nats/staging/a.json'], undefined],
    [['nats/orders.tgz'], undefined],
  ];
  for (const [files, expected] of cases) {
    it(`suggests ${expected ?? 'nothing'} for prod, given ${files.join(' next to ')}`, async () => {
      for (const [index, file] of files.entries()) {
        mkdirSync(dirname(folder(file)), { recursive: true });
        writeFileSync(folder(file), JSON.stringify({ name: `S${index}`, subjects: [`s${index}`] }));
      }
      assert.equal(await suggestFolder(folder(files[0]), folder(), 'prod', ['staging']), expected && folder(expected));
    });
  }
});
