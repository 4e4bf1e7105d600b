import { join, relative, sep } from 'node:path';
import { hasArchiveV2 } from './servers/tools';

/** One test of a file in `test/server`. */
export interface MatrixTest {
  /** Path of the file under `test/server`, without the extension. */
  file: string;
  fullTitle: string;
}

/** Folders and files in which every case runs on every server version that it is defined for. */
const everyVersionAreas = [
  // The promises to users, and one whole cycle on each version.
  'compatibility',
  'automation/intermediateServers',
  'backup/backupRestore',
  'backup/exchange',
  // These compare our rules for each version with what that version does.
  'connection/documentedPermissions',
  'connection/requestErrors',
  'restore/foresees/predictedRejections',
  'restore/inUse/laterEnd',
  'verdicts',
  // These work around faults of older servers.
  'configuration/serverCrashes',
  'consumers/aheadOfStream',
  'increments/deliveredSubjects',
  'restore/foresees/adaptedConsumers',
  'restore/reappearingMessages',
  // These read or write the store of each version.
  'extract',
  'salvage/exactStores',
  // Each version has its own seeds.
  'catalog/trueHistories',
];

/** Folders and files whose cases handle archives, and therefore run once for each archive format. */
const archiveAreas = [
  'archives',
  'backup',
  'buckets',
  'consumers',
  'drill',
  'encryption/encryptedBackup',
  'increments',
  'merge',
  'messages/backupMessages',
  'restore',
  'salvage',
];

/** Folders and files that the quick tier also runs on the newest server with archive V1. */
const quickV1Areas = ['compatibility', 'backup/backupRestore'];

const versionPattern = /\b2\.\d+\.\d+\b/g;

/** Returns the tests of each case, newest server first. They differ only in the server version and the tags of their titles. */
export function groupByCase<Test extends MatrixTest>(tests: readonly Test[]): Test[][] {
  const cases = new Map<string, Test[]>();
  for (const test of tests) {
    const { file, fullTitle } = test;
    // A title with several versions describes a move between servers, so each combination is a case of its own.
    const title = versionsOf(test).size === 1 ? fullTitle.replace(versionPattern, '').replace(/ @\w+/g, '') : fullTitle;
    const key = `${file} ${title}`;
    cases.set(key, [...(cases.get(key) ?? []), test]);
  }
  const newestFirst = (a: Test, b: Test) => versionOf(b).localeCompare(versionOf(a), 'en', { numeric: true });
  return [...cases.values()].map((each) => each.sort(newestFirst));
}

/**
 * Returns the tests of a case that only the whole matrix runs.
 *
 * @param tests One group of {@link groupByCase}.
 */
export function findRepeats<Test extends MatrixTest>(tests: readonly Test[]): Test[] {
  const versions = tests.map(versionOf);
  const newestWithArchiveV1 = versions.find((version) => !hasArchiveV2(version));
  const hasReason = (test: Test) =>
    versionOf(test) === versions[0] ||
    (versionOf(test) === newestWithArchiveV1 && isInAreas(test, archiveAreas)) ||
    isInAreas(test, everyVersionAreas) ||
    test.fullTitle.includes('@versions') ||
    isTaggedQuick(test);
  return tests.filter((test) => test.fullTitle.includes('@matrix') || !hasReason(test));
}

/**
 * Returns the tests of a case that the quick tier leaves to the full tier, despite their tag.
 *
 * @param tests One group of {@link groupByCase}, of the tests that are tagged quick.
 */
export function findQuickRepeats<Test extends MatrixTest>(tests: readonly Test[]): Test[] {
  const versions = tests.map(versionOf);
  const newestWithArchiveV1 = versions.find((version) => !hasArchiveV2(version));
  const hasReason = (test: Test) =>
    versionOf(test) === versions[0] || (versionOf(test) === newestWithArchiveV1 && isInAreas(test, quickV1Areas));
  return tests.filter((test) => !hasReason(test));
}

/** @param path Absolute path of a compiled test file. */
export function serverFileNameOf(path: string): string {
  return relative(join(__dirname, '..', 'server'), path)
    .replace(/\.test\.js$/, '')
    .replaceAll(sep, '/');
}

export function isTaggedQuick({ fullTitle }: MatrixTest): boolean {
  return fullTitle.includes('@quick') && !fullTitle.includes('@full');
}

function isInAreas({ file }: MatrixTest, areas: readonly string[]): boolean {
  return areas.some((area) => `${file}/`.startsWith(`${area}/`));
}

function versionsOf({ fullTitle }: MatrixTest): Set<string> {
  return new Set(fullTitle.match(versionPattern));
}

function versionOf(test: MatrixTest): string {
  return [...versionsOf(test)].join();
}
