import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { incidentsFolderName, storedFolderName } from '../../releases/fixtureRecord';

/**
 * Gives a `describe` its own copy of a fixture's stored items, because reading a set creates a lock next to it. The
 * returned function resolves a path in the copy.
 */
export function useFixtureCopy(folder: string): (...parts: string[]) => string {
  let copy = '';
  before(() => {
    copy = realpathSync(mkdtempSync(join(tmpdir(), 'jetstream-backup-')));
    const stored = join(folder, storedFolderName);
    cpSync(stored, copy, { recursive: true, filter: (path) => path !== join(stored, incidentsFolderName) });
  });
  after(() => rmSync(copy, { recursive: true, force: true }));
  return (...parts) => join(copy, ...parts);
}
