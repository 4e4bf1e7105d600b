import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSync, extractSync } from 'tar';
import { repositoryRoot } from '../support/servers/tools';

export const releasesFolder = join(repositoryRoot, 'test', 'fixtures', 'releases');

/** The commits that have fixtures, oldest first. */
export const releaseCommits: readonly string[] = [
  '066f190',
  'fcc6d35',
  '8ed28ea',
  '60beff8',
  'fe4dc63',
  'fb52ec9',
  '20c65a5',
  'eed0a13',
  'becf9bb',
  'f2fa8e2',
  '306c0ab',
  'd0f7e96',
  '21d618f',
  'f40548a',
  '623722f',
  '4eae597',
];

export function archivePathOf(commit: string): string {
  return join(releasesFolder, `${commit}.tar.gz`);
}

/** Stores the contents of a folder as the archive of a release, without owners and times. */
export function packRelease(commit: string, folder: string): void {
  const file = archivePathOf(commit);
  createSync({ file, cwd: folder, gzip: { level: 9 }, portable: true, noMtime: true }, readdirSync(folder));
}

/** Returns the folder with a release's files. All processes of a test run share it, so tests must work on copies. */
export function unpackRelease(commit: string): string {
  const file = archivePathOf(commit);
  const hash = createHash('sha256').update(readFileSync(file)).digest('hex');
  const folder = join(tmpdir(), `release-${hash.slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  const partial = mkdtempSync(`${folder}-`);
  try {
    extractSync({ file, cwd: partial, strict: true });
    renameSync(partial, folder);
  } catch (error) {
    rmSync(partial, { recursive: true, force: true });
    // Another process may have finished first.
    if (!existsSync(folder)) throw error;
  }
  return folder;
}
