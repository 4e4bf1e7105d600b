import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { Emit, RunProgress } from '../../../../src/engine/progress';
import { createBackup } from '../../../support/disk/backupSetFixtures';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext, plainSettings, restoreRequest } from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { createSampleStreams, deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe('the progress of a restore that replaces streams', () => {
  const temp = useTempDir();

  it('gives most of a merge to writing the archive, if the stream has few messages left', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      const source = await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORDERS' });
        for (let count = 0; count < 100; count += 1) await nc.jetstream().publish('ORDERS', 'x'.repeat(50_000));
        const set = await createBackup(url, 'test', temp('sets'));
        await jsm.streams.purge('ORDERS', { keep: 1 });
        return set;
      });
      const request = {
        ...restoreRequest(plainSettings(url), source, { existing: 'merge', confirmedDeletions: ['ORDERS'] }),
        safetyFolder: temp('safety'),
        toolVersion: 'test',
      };
      const reports: RunProgress[] = [];
      const emit: Emit = (event) => void (event.kind === 'progress' && reports.push(event.progress));
      const plan = await planRestore(request, createContext());
      // An unchanged stream needs no second archive.
      await withClient(url, (nc) => nc.jetstream().publish('ORDERS', 'later'));
      await restore(request, plan, { ...createContext(), emit });

      const endOf = (phase: RunProgress['phase']) => reports.findLast((each) => each.phase === phase)?.fraction ?? NaN;
      assert.ok(endOf('verify') < 0.1, `${endOf('verify')} after the safety backup`);
      assert.ok(endOf('merge') > 0.5 && endOf('merge') < 0.8, `${endOf('merge')} before the upload`);
    });
  });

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
      // The second replace runs concurrently.
      assert.ok(afterFirst > 0.2 && afterFirst < 0.7, `${afterFirst} after the first of three small streams`);
    });
  });
});
