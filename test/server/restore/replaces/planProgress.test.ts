import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { Emit, RunProgress } from '../../../../src/engine/progress';
import { createBackup } from '../../../support/disk/backupSetFixtures';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext, plainSettings, restoreRequest } from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { createSampleStreams, deleteStream } from '../../../support/streams/sampleStreams';

describe('the progress of a restore that replaces streams', () => {
  const temp = useTempDir();

  it('advances once through the whole plan', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      await createSampleStreams(url);
      const source = await createBackup(url, 'test', temp('sets'));
      await deleteStream(url, 'KV_settings');
      const request = {
        ...restoreRequest(plainSettings(url), source, {
          existing: 'replace',
          confirmedDeletions: ['EVENTS', 'ORDERS'],
        }),
        safetyFolder: temp('safety'),
        toolVersion: 'test',
      };
      const reports: RunProgress[] = [];
      const emit: Emit = (event) => void (event.kind === 'progress' && reports.push(event.progress));
      await restore(request, await planRestore(request, createContext()), { ...createContext(), emit });

      const counts = reports.map(({ streamsDone, streamsTotal }) => `${streamsDone}/${streamsTotal}`);
      assert.deepEqual(
        counts.filter((count, index) => count !== counts[index - 1]),
        ['0/3', '1/3', '2/3', '3/3'],
      );
      const fractions = reports.map(({ fraction = NaN }) => fraction);
      assert.deepEqual(
        fractions,
        fractions.toSorted((a, b) => a - b),
      );
      const afterFirst = fractions[counts.indexOf('1/3')] ?? NaN;
      assert.ok(afterFirst > 0.2 && afterFirst < 0.5, `${afterFirst} after the first of three small streams`);
    });
  });
});
