import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type * as GeneratedPages from '../../../scripts/docs/generatedPages.mjs';
import { scriptModule } from '../../support/scriptModule';
import { skipUnderWine } from '../../support/skipUnderWine';

describe('the tables of commands, flags and settings', () => {
  it('are up to date', async function () {
    skipUnderWine(this, 'the Windows build of esbuild');
    const { renderGeneratedPages } = await scriptModule<typeof GeneratedPages>('docs/generatedPages.mjs');
    const pages = await renderGeneratedPages();
    assert.ok(pages.length > 0);
    for (const { path, text } of pages) {
      assert.equal(readFileSync(path, 'utf8'), text, `${path} is out of date. Run "npm run docs".`);
    }
  });
});
