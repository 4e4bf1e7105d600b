import assert from 'node:assert/strict';
import type { ConfigurationPlan } from '../../../../src/engine/jobs/configuration/plan/plan';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { useRecreationSite } from '../../../support/application/useRecreationSite';
import { backlog, history } from '../../../support/application/useSwapSite';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { readPayloads } from '../../../support/engine/replaceRun';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe('a planned recreation @quick', () => {
  const site = useRecreationSite(newestVersion, 1);
  let relay: Relay;
  let hold: ((traffic: string) => Promise<unknown> | undefined) | undefined;
  let plan: ConfigurationPlan;
  beforeEach(async () => {
    hold = undefined;
    relay = await startRelay({ target: new URL(site.url()).host, hold: (bytes) => hold?.(bytes.toString('latin1')) });
    await site.createBacklog();
    // This edit deletes no message, so only the recreation itself needs a confirmation.
    await site.edit({ consumer: { ack_policy: 'none' } });
    const request = { settings: plainSettings(relay.url), source: site.files(), updateStreams: true, recreate: true };
    plan = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  });
  afterEach(() => relay.cut());

  async function apply(confirmed: string[]) {
    const safety = { safetyFolder: site.tool.folder('sets'), parallel: 1, toolVersion: 'test' };
    const request = { settings: plainSettings(relay.url), confirmed, safety, undoFolder: site.tool.folder('undo') };
    return (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
  }

  it('changes nothing unless the name of its stream is confirmed', async () => {
    const { failed } = await apply(['OTHER']);
    assert.equal(failed[0]?.error.code, 'confirmationRequired');
    assert.equal((await site.readWorker()).config.ack_policy, 'explicit');
  });

  it('keeps its safety backup if a client deletes the stream, even if it would be refused by then', async () => {
    await withClient(site.url(), (nc) => nc.jetstream().pull('ORDERS', 'worker'));
    // The first listing plans the rollback of the safety backup, and the second one plans the recreation.
    let listings = 0;
    hold = (traffic) =>
      traffic.includes('STREAM.LIST') && ++listings === 2 ? deleteStream(site.url(), 'ORDERS') : undefined;
    const { failed, recreated } = await apply(['ORDERS']);
    const savedIn = recreated?.[0]?.savedIn ?? assert.fail('The safety backup was discarded.');
    assert.match(failed[0]?.error.message ?? '', /was deleted after it was read/);
    await runRestore(restoreRequest(plainSettings(site.url()), savedIn));
    assert.deepEqual(await readPayloads(site.url(), 'ORDERS'), [...history, ...backlog]);
  });
});
