import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Creates a temporary folder for each test and deletes it afterward. The returned function resolves paths in that
 * folder. Call this inside a `describe`.
 */
export function useTempDir(): (...parts: string[]) => string {
  let folder = '';
  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'jetstream-backup-')));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));
  return (...parts) => join(folder, ...parts);
}

/**
 * Immediately creates a temporary folder that all tests of a suite share, and deletes it after the last test. Call this
 * inside a `describe`.
 */
export function useSuiteTempDir(): (...parts: string[]) => string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'jetstream-backup-')));
  after(() => rmSync(folder, { recursive: true, force: true }));
  return (...parts) => join(folder, ...parts);
}
