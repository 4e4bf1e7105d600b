// The lint rules that need no type information, which makes ESLint's cache safe. The rules that need types are in
// .oxlintrc.json, and the allowed imports between modules are in scripts/arrows.txt.
import js from '@eslint/js';
import tseslint from 'typescript-eslint';

const noDefaultExport = {
  selector: 'ExportDefaultDeclaration',
  message: 'Use named exports, so that each thing has one name.',
};
const noEnum = { selector: 'TSEnumDeclaration', message: 'Use a string union or a const object.' };

const names =
  'Servers ignore the case of property names and use the last duplicate. util/json/losslessJson rejects both.';
const otherJson = [
  { selector: 'CallExpression[callee.object.name="JSON"][callee.property.name="parse"]', message: names },
  { selector: 'ImportDeclaration[source.value="lossless-json"]', message: names },
  {
    selector: 'ImportDeclaration[source.value="jsonc-parser"] > ImportSpecifier[imported.name="parse"]',
    message: names,
  },
];
const replyJson = {
  selector: 'ImportSpecifier[imported.name="parseReplyJson"]',
  message: 'Only server replies may be parsed without checking for duplicate properties.',
};
/**
 * Rule against casts to Subject. Only `engine/nats/connection/subject.ts` may create one, from validated tokens,
 * because an unvalidated subject could terminate a protocol line.
 */
const noCastToSubject = {
  selector:
    ':matches(TSAsExpression, TSTypeAssertion, TSTypePredicate) TSTypeReference[typeName.name="Subject"], ' +
    'CallExpression[callee.property.name=/^(publish|publishInPlace|request|subscribe|subscribeBelow)$/] TSNeverKeyword',
  message: 'Create a Subject from tokens with engine/nats/connection/subject.ts.',
};
const noHiddenNats = {
  selector:
    ':matches(ImportExpression[source.value=/^nats(\\u002F|$)/], CallExpression[callee.name="require"][arguments.0.value=/^nats(\\u002F|$)/])',
  message: 'The nats package is imported only in src/engine/nats/connection, with static named imports.',
};
const noLocale = {
  selector: 'CallExpression[callee.property.name="toLocaleString"]',
  message: 'The first call blocks the thread for 20 to 70 ms. Use groupDigits.',
};
const noCompression = [
  {
    selector:
      'VariableDeclarator[id.type="ArrayPattern"][init.type="ArrayExpression"]:not([init.elements.0.type="SpreadElement"])',
    message: 'Write one declaration per statement.',
  },
  {
    selector: 'ObjectExpression > SpreadElement > ObjectExpression',
    message: "List the object's properties directly.",
  },
];
const syntax = [noDefaultExport, noEnum, noCastToSubject, noHiddenNats, noLocale, ...noCompression];
/** Rules that route all displayed content through src/extension/ui, which redacts secrets. */
const shownElsewhere = [
  "CallExpression[callee.object.name='window'][callee.property.name=/^(show(?!TextDocument$)|create|set|with)/]",
  "CallExpression[callee.property.name='registerTextDocumentContentProvider']",
  "NewExpression[callee.name='MarkdownString']",
].map((selector) => ({ selector, message: 'Display text through src/extension/ui, which redacts secrets.' }));

/** Builds an import restriction for `files`. `patterns` lists the forbidden import paths, each with its reason. */
function forbid(files, patterns, ignores = []) {
  return { files, ignores, rules: { 'no-restricted-imports': ['error', { patterns }] } };
}

const vscode = { regex: '^vscode$', message: 'vscode is imported only under src/extension.' };
const nats = {
  regex: '^nats(/|$)',
  message:
    'The nats package is imported only in src/engine/nats/connection, so that replacing the client affects one module.',
};
const files = {
  regex: '^(node:)?fs(/promises)?$',
  message: 'This module must not open files. Use disk, backupSet, serverStore or contexts.',
};
const engineInside = {
  regex: '/engine/(?!(index|helpers|startup)$)',
  message: 'Front ends import only engine/index, engine/helpers and engine/startup.',
};
const outsideWebview = {
  regex: '/(engine|extension|cli)(/|$)',
  message: 'A page runs in a browser and only renders the views that the extension sends.',
};
const rows = {
  regex: '/ids$',
  importNames: ['CommandTarget'],
  message: 'A command reads what is selected from its Selection, which keeps backups and contexts apart.',
};

export default tseslint.config(
  // The AssemblyScript in assembly/ looks like TypeScript but has different types.
  { ignores: ['out/**', 'dist/**', 'node_modules/**', 'assembly/**'] },
  js.configs.recommended,
  ...tseslint.configs.recommended.map((config) => ({ ...config, files: ['**/*.ts'] })),
  {
    files: ['**/*.ts'],
    rules: {
      '@typescript-eslint/consistent-type-imports': 'error',
      'no-restricted-syntax': ['error', ...syntax],
      'max-lines': ['error', { max: 400, skipBlankLines: true, skipComments: true }],
      'no-console': 'error',
    },
  },
  // This file only lists the engine's exports.
  { files: ['src/engine/index.ts'], rules: { 'max-lines': 'off' } },
  {
    files: ['**/*.mjs'],
    languageOptions: {
      globals: {
        process: 'readonly',
        console: 'readonly',
        URL: 'readonly',
        fetch: 'readonly',
        setTimeout: 'readonly',
        clearTimeout: 'readonly',
        setInterval: 'readonly',
        clearInterval: 'readonly',
        Buffer: 'readonly',
        performance: 'readonly',
        AbortController: 'readonly',
        AbortSignal: 'readonly',
      },
    },
  },
  {
    files: ['**/*.cjs'],
    languageOptions: {
      sourceType: 'commonjs',
      globals: { process: 'readonly', require: 'readonly', module: 'writable' },
    },
  },
  { files: ['test/**/*.ts'], rules: { 'no-console': 'off' } },
  {
    files: ['src/**/*.ts'],
    ignores: ['src/engine/util/json/losslessJson.ts', 'src/engine/util/json/repeatedName.ts'],
    rules: { 'no-restricted-syntax': ['error', ...syntax, ...otherJson, replyJson] },
  },
  {
    files: [
      'src/engine/nats/**',
      'src/engine/backupSet/read/backupJson.ts',
      'src/engine/catalog/setIndex.ts',
      'src/engine/util/json/json*.ts',
    ],
    rules: { 'no-restricted-syntax': ['error', ...syntax, ...otherJson] },
  },
  {
    files: ['src/extension/**'],
    // rowTree.ts creates the tree views and redacts secrets from their items.
    ignores: ['src/extension/ui/**', 'src/extension/views/rowTree.ts'],
    rules: { 'no-restricted-syntax': ['error', ...syntax, ...otherJson, replyJson, ...shownElsewhere] },
  },
  forbid(['src/engine/**'], [vscode, nats]),
  forbid(['src/engine/archive/**', 'src/engine/config/**', 'src/engine/nats/**'], [vscode, nats, files]),
  forbid(['src/engine/nats/connection/**'], [vscode, files]),
  forbid(['src/cli/**'], [vscode, nats, engineInside]),
  forbid(['src/webview/**'], [vscode, nats, outsideWebview]),
  forbid(['src/extension/**'], [nats, engineInside]),
  forbid(['src/extension/commands/**'], [nats, engineInside, rows], ['src/extension/commands/options/selection.ts']),
  {
    files: ['src/**'],
    ignores: ['src/engine/storage/**', 'src/engine/backupSet/location/**'],
    rules: {
      '@typescript-eslint/no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex: '(^|/)address$',
              importNames: ['isRemote'],
              message: 'Do not test the address. Use locationOf for sets, and storageOf or traitsOf for files.',
            },
          ],
        },
      ],
    },
  },
  {
    // Command arguments from VS Code are parsed in one place.
    files: ['src/extension/**'],
    ignores: ['src/extension/commands/register.ts'],
    rules: {
      'no-restricted-properties': [
        'error',
        {
          object: 'commands',
          property: 'registerCommand',
          message: 'Commands are registered by commands/register.ts.',
        },
      ],
    },
  },
  {
    files: ['test/clicks/**'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...['before', 'after'].map((name) => ({
          name,
          message: 'Click tests share no state. Use beforeEach and afterEach.',
        })),
      ],
    },
  },
  {
    // Tests may use the nats package to create and read data the way a user's application would.
    files: ['test/unit/**', 'test/server/**'],
    rules: { 'no-restricted-imports': ['error', { patterns: [vscode] }] },
  },
);
