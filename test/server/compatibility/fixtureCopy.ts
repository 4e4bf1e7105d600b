import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { mock } from 'node:test';
import { checkStatus, planPruning } from '../../../src/engine';
import { incidentContext as context, incidentsFolderName, storedFolderName } from '../../releases/fixtureRecord';
import { useTempDir } from '../../support/disk/tempDir';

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

/** Gives each test a copy of a stored location, and reads it as of the time at which it was written. */
export function useLocation(fixture: string, { path, recordedAt }: { path: string; recordedAt: number }) {
  const temp = useTempDir();
  beforeEach(() => cpSync(join(fixture, storedFolderName, path), temp(), { recursive: true }));
  return {
    pathOf: (...names: string[]) => temp(context, ...names),
    readStatus: async (acceptResets?: string[]) => {
      const now = mock.method(Date, 'now', () => recordedAt);
      const outcome = await checkStatus({ location: temp(), context, acceptResets }).finally(() => now.mock.restore());
      assert.ok('result' in outcome, outcome.summary);
      return { status: outcome.status, ...outcome.result };
    },
    /** Returns the sets that a prune keeps, each followed by its remaining streams if it is reduced. */
    listKeptSets: async () => {
      const planned = await planPruning({ folders: [temp(context)], rule: { keepLast: 1 }, now: recordedAt });
      const kept = planned.filter(({ action }) => action !== 'remove').reverse();
      return kept.map(({ directory, keptStreams = [] }) => [basename(directory), ...keptStreams].join(' '));
    },
  };
}
