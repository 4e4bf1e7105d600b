import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Bundle from '../../../scripts/l10n/bundle.mjs';
import type * as Reader from '../../../scripts/l10n/readTexts.mjs';
import { countOf, formatFirstNames, joinNames } from '../../../src/extension/ui/format';
import { formatUntranslated, t, setTranslator } from '../../../src/extension/ui/l10n';
import { scriptModule } from '../../support/scriptModule';
import { repositoryRoot } from '../../support/servers/tools';

const read = (path: string) => readFileSync(join(repositoryRoot, path), 'utf8');
const readStrings = (path: string) => JSON.parse(read(path)) as Record<string, string>;

function assertSameKeys(expected: readonly string[], found: readonly string[], advice: string): void {
  const difference = [
    ...expected.filter((each) => !found.includes(each)).map((each) => `missing: ${each}`),
    ...found.filter((each) => !expected.includes(each)).map((each) => `not used: ${each}`),
  ];
  assert.ok(difference.length === 0, [advice, ...difference].join('\n'));
}

describe("the extension's strings", () => {
  let source: ReturnType<typeof Bundle.bundleOfSource>;
  let readTexts: typeof Reader.readTexts;
  before(async () => {
    source = (await scriptModule<typeof Bundle>('l10n/bundle.mjs')).bundleOfSource();
    ({ readTexts } = await scriptModule<typeof Reader>('l10n/readTexts.mjs'));
  });
  afterEach(() => setTranslator(formatUntranslated));

  it('match the English bundle', () => {
    const bundle = readStrings('l10n/bundle.l10n.json');
    assertSameKeys(Object.keys(source.bundle), Object.keys(bundle), 'Run npm run l10n.');
    assert.deepEqual(bundle, source.bundle);
  });

  it('are all translatable', () => {
    assert.ok(
      source.problems.length === 0,
      ['See "Texts" in docs/development/common-changes.md.', ...source.problems].join('\n'),
    );
  });

  it('are reported with file and line if they are not translatable', () => {
    const problems = {
      "show('Remove')": "'Remove' is outside of t",
      "t('See {0}', `${name} is gone`)": '`${name} is gone` is outside of t',
      't(`Remove ${name}`)': 'the message passed to t is not a string literal',
      "t('{0} of {1}', name)": 'placeholders and values differ',
      "t('Remove {1}', name)": 'placeholders and values differ',
      "t('Remove', name)": 'placeholders and values differ',
      'countOf(2, kind)': 'the noun passed to countOf is not a string literal',
      "import { joinNames } from '../engine'": 'import joinNames from ui/format',
    };
    for (const [code, problem] of Object.entries(problems)) {
      const sourceText = `// Not translated: a folder.\nopen('My Files');\n${code}`;
      assert.deepEqual(readTexts('a.ts', sourceText).problems, [`a.ts:3: ${problem}`]);
    }
  });

  it('format counts and lists with keys that exist in the bundle', () => {
    setTranslator((message, ...values) => formatUntranslated(`«${source.bundle[message]}»`, ...values));
    assert.deepEqual(
      [countOf(1, 'entry'), countOf(2, 'entry'), countOf(2, 'day'), countOf(1200n, 'more stream')],
      ['«1 entry»', '«2 entries»', '«2 days»', '«1,200 more streams»'],
    );
    assert.deepEqual([[], ['A'], ['A', 'B'], ['A', 'B', 'C']].map(joinNames), ['', 'A', '«A and B»', '«A, B and C»']);
    assert.equal(formatFirstNames(['A', 'B', 'C'], 2), '«A, B and 1 more»');
  });

  it('insert a value unchanged even if the value looks like a placeholder', () => {
    assert.equal(t('{0} of {1}', '{1}', '$&'), '{1} of $&');
  });
});

describe('the strings in package.json', () => {
  it('match the keys of package.nls.json', () => {
    const keys = [...read('package.json').matchAll(/"%([^%"]+)%"/g)].map(([, key = '']) => key);
    assertSameKeys(keys, Object.keys(readStrings('package.nls.json')), 'package.nls.json differs from package.json.');
  });
});
