import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { repositoryRoot } from '../../support/servers/tools';
import { skipUnderWine } from '../../support/skipUnderWine';

/** The project's own restrictions: a folder, code that is forbidden there, and a part of the expected message. */
const restrictions = [
  ['src/engine', 'export default 1;', 'Use named exports'],
  ['test/unit', 'enum E {}', 'Use a string union'],
  ['src/engine', 'JSON.parse(a);', 'use the last duplicate'],
  ['src/engine/nats', 'JSON.parse(a);', 'use the last duplicate'],
  ['src/cli', "import 'lossless-json';", 'use the last duplicate'],
  ['src/extension', "import { parse } from 'jsonc-parser';", 'use the last duplicate'],
  ['src/engine/jobs', "import { parseReplyJson } from './a';", 'Only server replies'],
  ['src/engine/nats', 'a as Subject;', 'Create a Subject from tokens'],
  ['src/engine/jobs', 'a.publish(b as never);', 'Create a Subject from tokens'],
  ['src/engine', "import('nats');", 'with static named imports'],
  ['src/engine', "require('nats/lib');", 'with static named imports'],
  ['src/extension', 'a.toLocaleString();', 'Use groupDigits'],
  ['src/engine', 'const [a, b] = [1, 2];', 'one declaration per statement'],
  ['src/engine', 'a = { ...{ b } };', 'properties directly'],
  ['src/extension/commands', 'window.showErrorMessage(a);', 'which redacts secrets'],
  ['src/extension/editors', 'workspace.registerTextDocumentContentProvider(a);', 'which redacts secrets'],
  ['src/extension/views', 'new MarkdownString(a);', 'which redacts secrets'],
  ...['src/engine', 'src/engine/nats/connection', 'src/cli', 'src/webview', 'test/unit', 'test/server'].map(
    (folder) => [folder, "import 'vscode';", 'only under src/extension'] as const,
  ),
  ...['src/engine', 'src/engine/nats/api', 'src/cli', 'src/webview', 'src/extension', 'src/extension/commands'].map(
    (folder) => [folder, "import 'nats';", 'replacing the client affects one module'] as const,
  ),
  ...['archive', 'config', 'nats', 'nats/connection'].map(
    (folder) => [`src/engine/${folder}`, "import 'node:fs/promises';", 'must not open files'] as const,
  ),
  ...['src/cli', 'src/extension', 'src/extension/commands'].map(
    (folder) => [folder, "import '../engine/errors';", 'Front ends import only'] as const,
  ),
  ['src/webview', "import '../engine/index';", 'A page runs in a browser'],
  ['src/extension/commands', "import { CommandTarget } from '../ids';", 'from its Selection'],
  ['src/engine/jobs', "import { isRemote } from '../storage/address';", 'Do not test the address'],
  ['src/extension', 'commands.registerCommand(a);', 'registered by commands/register.ts'],
  ['test/clicks', 'before(a);', 'Click tests share no state'],
  ['test/clicks', 'after(a);', 'Click tests share no state'],
  ['src/cli', 'console.log(a);', 'Unexpected console statement'],
  ['src/engine', "import { A } from './a'; export type B = A;", 'Use `import type`'],
  ['src/engine', 'let a: any;', 'Unexpected any'],
  ['src/engine', 'oneOf401Lines();\n'.repeat(401), 'too many lines'],
] as const;

/** A violation of each rule that needs type information. `untyped` has the type `any`. */
const typedViolations = {
  'await-thenable': 'async () => await 1;',
  'no-array-delete': 'delete [1][0];',
  'no-base-to-string': 'String({});',
  'no-duplicate-type-constituents': 'type A = string | string;',
  'no-floating-promises': 'Promise.resolve();',
  'no-for-in-array': 'for (const a in [1]);',
  'no-implied-eval': "new Function('');",
  'no-misused-promises': '[1].forEach(() => Promise.resolve());',
  'no-redundant-type-constituents': 'type A = string | unknown;',
  'no-unnecessary-type-assertion': '(a: string) => a as string;',
  'no-unsafe-argument': 'Math.abs(untyped);',
  'no-unsafe-assignment': 'const a: number = untyped;',
  'no-unsafe-call': 'untyped();',
  'no-unsafe-enum-comparison': 'enum E { a } (a: E, b: number) => a === b;',
  'no-unsafe-member-access': 'untyped.a;',
  'no-unsafe-return': '(): number => untyped;',
  'no-unsafe-unary-minus': '(a: string) => -a;',
  'only-throw-error': "throw 'text';",
  'prefer-promise-reject-errors': "Promise.reject('text');",
  'require-await': 'async () => 1;',
  'restrict-plus-operands': '1n + 1;',
  'restrict-template-expressions': '`${[1]}`;',
  'switch-exhaustiveness-check': '(a: 1 | 2) => { switch (a) { case 1: } };',
  'unbound-method': 'class A { b() {} } const b = new A().b;',
};

describe('the static checks @full', () => {
  const inTemp = useSuiteTempDir();

  before(function () {
    skipUnderWine(this, 'the Windows builds of the linters');
  });

  /** Writes files into a new project, runs a program of the repository there, and returns its output. It must fail. */
  function check(project: string, files: Record<string, string>, program: string, ...args: string[]) {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(inTemp(project, name)), { recursive: true });
      writeFileSync(inTemp(project, name), text);
    }
    for (const name of ['.oxlintrc.json', '.oxfmtrc.json'])
      copyFileSync(join(repositoryRoot, name), inTemp(project, name));
    const options = { cwd: inTemp(project), encoding: 'utf8' as const };
    const { status, stdout, stderr } = spawnSync(process.execPath, [join(repositoryRoot, program), ...args], options);
    assert.equal(status, 1, stdout + stderr);
    return { stdout, stderr };
  }

  describe('ESLint', () => {
    let results: { filePath: string; messages: { message: string; severity: number }[] }[];

    before(() => {
      const files = Object.fromEntries(restrictions.map(([folder, code], i) => [`${folder}/planted${i}.ts`, code]));
      const args = ['--config', join(repositoryRoot, 'eslint.config.mjs'), '--format', 'json', '.'];
      results = JSON.parse(
        check('eslint', files, 'node_modules/eslint/bin/eslint.js', ...args).stdout,
      ) as typeof results;
    });

    for (const [index, [folder, code, expected]] of restrictions.entries()) {
      it(`reports "${code.split('\n')[0]}" in ${folder}`, () => {
        const { messages = [] } = results.find(({ filePath }) => filePath.endsWith(`planted${index}.ts`)) ?? {};
        assert.ok(
          messages.some(({ message, severity }) => severity === 2 && message.includes(expected)),
          JSON.stringify(messages),
        );
      });
    }
  });

  describe('oxlint', () => {
    let report: { diagnostics: { filename: string; code: string; severity: string }[] };

    before(() => {
      const files: Record<string, string> = { 'tsconfig.json': '{ "compilerOptions": { "lib": ["es2023"] } }' };
      for (const [rule, code] of Object.entries(typedViolations))
        for (const folder of ['src', 'test'])
          files[`${folder}/${rule}.ts`] = `export declare const untyped: any;\n${code}`;
      report = JSON.parse(
        check('oxlint', files, 'node_modules/oxlint/bin/oxlint', '--format', 'json').stdout,
      ) as typeof report;
    });

    for (const rule of Object.keys(typedViolations)) {
      it(`reports ${rule} in the source and in the tests`, () => {
        const found = report.diagnostics.filter(({ filename, code }) => filename.includes(rule) && code.includes(rule));
        assert.deepEqual(
          found.map(({ severity }) => severity),
          ['error', 'error'],
        );
      });
    }
  });

  it('report a file that is not formatted', () => {
    const files = { 'tidy.ts': "f('a');\n", 'planted.ts': 'f("a");\n' };
    assert.equal(check('oxfmt', files, 'node_modules/oxfmt/bin/oxfmt', '--list-different').stdout.trim(), 'planted.ts');
  });

  it('report each import against the arrows, each cycle and each unlisted module', () => {
    const files = {
      'scripts/arrows.txt': 'src\n  top -> middle -> bottom\n',
      'src/top/index.ts': '',
      'src/top/allowed.ts': "import '../bottom/a';",
      'src/middle/dynamic.ts': "void import('../top/index.js');",
      'src/middle/exported.ts': "export * from '../top';",
      'src/middle/typed.ts': "import type { A } from '../top/allowed';",
      'src/bottom/a.ts': "import './b';",
      'src/bottom/b.ts': "import type { A } from './a';",
      'src/unlisted/a.ts': '',
    };
    assert.deepEqual(check('arrows', files, 'scripts/arrows.mjs', '.').stderr.trim().split('\n').sort(), [
      'Circular import: src/bottom/a.ts -> src/bottom/b.ts -> src/bottom/a.ts',
      'scripts/arrows.txt does not allow src/middle/dynamic.ts to import src/top/index.ts',
      'scripts/arrows.txt does not allow src/middle/exported.ts to import src/top/index.ts',
      'scripts/arrows.txt does not allow src/middle/typed.ts to import src/top/allowed.ts',
      'src/unlisted is missing from scripts/arrows.txt',
    ]);
  });

  it('report sibling folders that import each other through a subfolder, although the arrows allow it', () => {
    const files = {
      'scripts/arrows.txt': 'src\n  a -> b -> a/shared\n',
      'src/a/index.ts': "import '../b';",
      'src/b/index.ts': "import '../a/shared';",
      'src/a/shared/index.ts': '',
    };
    const { stderr } = check('siblings', files, 'scripts/arrows.mjs', '.');
    assert.equal(stderr.trim(), 'Circular import: src/a -> src/b -> src/a');
  });
});
