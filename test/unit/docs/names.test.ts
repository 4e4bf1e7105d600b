import assert from 'node:assert/strict';
import { flags } from '../../../src/cli/flags';
import { listAllPages, readPage, readProse } from '../../support/manual';

const readJson = <T>(path: string) => JSON.parse(readPage(path)) as T;

/** Emphasized names that are not texts of the extension. */
const otherNames = [
  // Commands of VS Code
  'Welcome: Open Walkthrough…',
  'Tasks: Run Task',
  // Rows of the table in permissions.md
  'Apply configuration',
  'Back up',
  'Back up incrementally',
  'Delete and purge',
  'Browse and assess',
];

describe('the names in the documentation', () => {
  // The changelog names the titles that were replaced, and the other pages are for developers.
  const pages = listAllPages().filter((page) => !/^(CHANGELOG|CONTRIBUTING|ARCHITECTURE|docs\/development)/.test(page));

  it('include only commands, menus and buttons that exist', () => {
    const texts = [
      ...Object.values(readJson<Record<string, string>>('package.nls.json')),
      ...Object.keys(readJson<object>('l10n/bundle.l10n.json')),
    ];
    const knownNames = new Set([
      ...otherNames,
      ...texts,
      // A name can omit the variable end of its text, as in "Apply to {0}" and "Update Existing Streams: On".
      ...texts.map((text) => text.replace(/( \{0\}|: (On|Off) .*)$/, '')),
      // Welcome views have links in their texts.
      ...texts.flatMap((text) => [...text.matchAll(/\[([^\]]+)\]\(command:/g)].map(([, label]) => label)),
    ]);
    // The manual writes the names of the interface in italics. They start with a capital letter, and new terms do not.
    const names = pages.flatMap((page) =>
      [
        ...readProse(page)
          .replaceAll(/`[^`]*`/g, '')
          .matchAll(/(?<!\w)_([A-Z][^_]*)_(?!\w)/g),
      ].map(([, name = '']) => ({ page, name: name.replaceAll(/\s+/g, ' ') })),
    );
    assert.ok(names.some(({ name }) => name === 'Restore Lost Streams…'));
    assert.deepEqual(
      names.filter(({ name }) => !knownNames.has(name)),
      [],
    );
  });

  it('include only flags that the tool accepts', () => {
    const lines = pages.flatMap((page) =>
      [
        ...readPage(page)
          .replaceAll('\\\n', '')
          .matchAll(/(?<=\bjetstream-backup )[a-z]+ [^`\n)]*|(?<=`)(?:[a-z]+ )?--[^`\n]*/g),
      ].map(([line]) => line),
    );
    const usedFlags = new Set(
      lines
        .filter((line) => !line.startsWith('age '))
        .flatMap((line) => [...line.replace(/<\(.*/, '').matchAll(/--([\w-]+)/g)].map(([, name = '']) => name)),
    );
    const flagsOfOtherPrograms = ['prefix'];
    assert.ok(usedFlags.has('existing'));
    assert.deepEqual(
      [...usedFlags].filter((name) => !Object.hasOwn(flags, name) && !flagsOfOtherPrograms.includes(name)),
      [],
    );
  });
});
