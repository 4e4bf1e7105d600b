import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../support/servers/tools';

const read = (path: string) => readFileSync(join(repositoryRoot, path), 'utf8');

describe('docs/reference/error-codes.md', () => {
  it('has a row for every error code', () => {
    const [union = ''] = /export type ErrorCode =[^]*?';/.exec(read('src/engine/errors.ts')) ?? [];
    const codes = [...union.matchAll(/\| '(\w+)'/g)].map(([, code = '']) => code);
    const page = read('docs/reference/error-codes.md');
    assert.ok(codes.includes('invalidOption'));
    assert.deepEqual(
      codes.filter((code) => !page.includes(`| \`${code}\``)),
      [],
    );
  });
});
