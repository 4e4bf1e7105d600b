import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as ListTests from '../../../scripts/testRun/listTests.mjs';
import { scriptModule } from '../../support/scriptModule';
import { repositoryRoot } from '../../support/servers/tools';

const command = /`npm test -- --(unit|server) --grep "([^"`]+)"`/;

describe('docs/known-faults.md', () => {
  const text = readFileSync(join(repositoryRoot, 'docs', 'known-faults.md'), 'utf8');
  const rows = text.split('\n').filter((line) => line.startsWith('|') && !/^\| (Fault|-+) +\|/.test(line));

  it('has a command in every row that matches an existing test', async () => {
    const { listTests } = await scriptModule<typeof ListTests>('testRun/listTests.mjs');
    const [unit, server] = await Promise.all([listTests('unit'), listTests('server')]);
    const titles = { unit, server };
    assert.ok(rows.length > 0);
    const rowsWithoutTest = rows.filter((row) => {
      const [, kind = '', grep = ''] = command.exec(row) ?? [];
      const known = titles[kind as keyof typeof titles] ?? [];
      return !known.some(({ fullTitle }) => new RegExp(grep).test(fullTitle));
    });
    assert.deepEqual(rowsWithoutTest, []);
  });
});
