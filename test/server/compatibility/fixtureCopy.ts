import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { storedFolderName } from '../../releases/fixtureRecord';
import { useTempDir } from '../../support/disk/tempDir';

/**
 * Gives each test of a `describe` its own copy of a fixture's stored folder, because reading a set creates a lock next
 * to it. The returned function resolves a path in the copy.
 */
export function useFixtureCopy(folder: string): (...parts: string[]) => string {
  const temp = useTempDir();
  beforeEach(() => cpSync(join(folder, storedFolderName), temp(), { recursive: true }));
  return temp;
}
