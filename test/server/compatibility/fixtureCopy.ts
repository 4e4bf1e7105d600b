import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { storedFolderName } from '../../releases/fixtureRecord';

/**
 * Gives a `describe` its own copy of a fixture's stored folder, because reading a set creates a lock next to it. The
 * returned function resolves a path in the copy.
 */
export function useFixtureCopy(folder: string): (...parts: string[]) => string {
  let copy = '';
  before(() => {
    copy = realpathSync(mkdtempSync(join(tmpdir(), 'jetstream-backup-')));
    cpSync(join(folder, storedFolderName), copy, { recursive: true });
  });
  after(() => rmSync(copy, { recursive: true, force: true }));
  return (...parts) => join(copy, ...parts);
}
