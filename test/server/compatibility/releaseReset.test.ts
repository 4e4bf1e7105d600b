import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { planPruning } from '../../../src/engine/jobs/sets/prune/planPruning';
import { checkStatus } from '../../../src/engine/jobs/unattended/status/checkStatus';
import { readFixtures, storedFolderName } from '../../releases/fixtureRecord';
import { useTempDir } from '../../support/disk/tempDir';

const fixtures = readFixtures();

describe('release fixtures @quick', () => {
  it('include an accepted reset', () => assert.ok(fixtures.some(({ record }) => record.reset !== undefined)));
});

for (const { folder, record } of fixtures) {
  if (record.reset === undefined) continue;
  const { context, stream, recordedAt } = record.reset;
  const sets = record.items.map(({ path }) => path).filter((path) => path.startsWith(`${context}/`));

  describe(`a reset accepted with ${record.commit} on nats-server ${record.serverVersion} @quick`, () => {
    const pathInCopy = useTempDir();
    beforeEach(() => cpSync(join(folder, storedFolderName, context), pathInCopy(context), { recursive: true }));
    const readStatus = () => checkStatus({ location: pathInCopy(), context });
    /** Returns what a prune does with the set from before the reset, and with the set from after it. */
    const planPrune = async (): Promise<(string | undefined)[]> => {
      const planned = await planPruning({ folders: [pathInCopy(context)], rule: { keepLast: 1 } });
      return sets.map((path) => planned.find(({ directory }) => directory === pathInCopy(path))?.action);
    };
    // A set with a future timestamp is ignored, so the tests must not depend on the real clock.
    beforeEach(() => void mock.method(Date, 'now', () => recordedAt));
    afterEach(() => mock.restoreAll());

    it('is not reported by status', async () => {
      const outcome = await readStatus();
      assert.ok('result' in outcome, outcome.summary);
      const { streams, jobs } = outcome.result;
      assert.deepEqual(
        streams.map(({ name, state, hasOpenReset, directory }) => [name, state, hasOpenReset, directory]),
        [[stream, 'ok', false, pathInCopy(sets[1] ?? '')]],
      );
      assert.deepEqual([outcome.status, jobs.map(({ lastSet }) => lastSet?.streams)], ['ok', [[stream]]]);
    });

    it('lets a prune remove the set from before it', async () => {
      assert.deepEqual(await planPrune(), ['remove', 'keep']);
    });

    it('is open again if the acceptance is deleted', async () => {
      rmSync(pathInCopy(context, '.catalog', 'history'), { recursive: true });
      assert.deepEqual([(await readStatus()).status, await planPrune()], ['reset', ['keep', 'keep']]);
    });
  });
}
