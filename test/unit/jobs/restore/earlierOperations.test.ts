import assert from 'node:assert/strict';
import { RecordedOperation } from '../../../../src/engine/jobs/journal/recordedOperation';
import { EarlierOperations } from '../../../../src/engine/jobs/restore/plan/effects/earlierOperations';
import type { RestorePlan, RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { KnownServer } from '../../../../src/engine/jobs/server/knownServer';
import { useTempDir } from '../../../support/disk/tempDir';
import { plainSettings, restoreRequest } from '../../../support/engine/engineRun';

describe('the plan for a stream that a killed replace has deleted', () => {
  const temp = useTempDir();
  const settings = plainSettings('nats://127.0.0.1:1');
  const server: KnownServer = { addresses: [], apiPrefix: '$JS.API', serverId: 'N1', created: new Map() };

  beforeEach(async () => {
    const record = await RecordedOperation.begin(temp('safe'), {
      kind: 'replace',
      context: settings.context,
      stream: 'ORDERS',
      server,
      replacement: { source: temp('set'), stream: 'ORDERS', overrides: {} },
    });
    await record.interrupt();
  });

  /** Returns whether running the plan removes the record of the replace. */
  async function isFinishedBy(existing: RestoreRequest['existing'], source: string): Promise<boolean> {
    const request = { ...restoreRequest(settings, source), existing, safetyFolder: temp('safe') };
    const upload = { source: { archivePath: `${source}/data/ORDERS/archive` } };
    const streams = [{ name: 'ORDERS', action: 'restore', warnings: [], upload }];
    const plan = { source, server, backups: [], streams } as unknown as RestorePlan;
    const listing = { streams: [], missing: [], offline: [] };
    const { repeated = [] } = (await EarlierOperations.read(request, server, listing, ['ORDERS'])).addTo(plan);
    return repeated.length > 0;
  }

  it('finishes the replace if it repeats it', async () => {
    assert.equal(await isFinishedBy('replace', temp('set')), true);
  });

  it('keeps the record if it restores another backup', async () => {
    assert.equal(await isFinishedBy('replace', temp('later')), false);
  });

  it('keeps the record if it merges the same backup', async () => {
    assert.equal(await isFinishedBy('merge', temp('set')), false);
  });
});
