import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { connect } from 'nats';
import { planResolution } from '../../../../src/engine/jobs/recovery/interrupted/planResolution';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { RecordedOperation } from '../../../../src/engine/jobs/journal/recordedOperation';
import { resolveOperation } from '../../../../src/engine/jobs/recovery/interrupted/resolveOperation';
import { describeLeftover } from '../../../../src/engine/jobs/recovery/interrupted/uploadLeftover';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import { identifyServer } from '../../../../src/engine/jobs/server/knownServer';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { flipBit } from '../../../support/disk/flipBit';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext, finishRun } from '../../../support/engine/engineRun';
import { buildDeleteStreamRequest } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { createInterruptedRestores } from '../../../support/streams/interruptedRestores';
import { withClient } from '../../../support/streams/sampleStreams';

const { signal } = new AbortController();

eachCluster('finishing a replace whose upload left something in the cluster', (cluster) => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  it('deletes the leftover only if the backup is intact', async () => {
    const { url } = cluster();
    await createInterruptedRestores(
      url,
      cleanUp(await connect({ servers: url }), (nc) => nc.close()),
      temp('sets'),
    );
    const source = temp('sets', 'shop', readdirSync(temp('sets', 'shop')).find((name) => !name.startsWith('.')) ?? '');
    const target = buildDeleteStreamRequest(url, 'SAVED', temp('safe'));
    const hasLeftover = async () => (await describeLeftover(target, 'SAVED', createContext(signal))) !== undefined;
    await eventually(async () => assert.ok(await hasLeftover()));
    const server = await withApi(target, signal, async (api) => identifyServer(api, [await api.streamInfo('ORDERS')]));
    const recorded = await RecordedOperation.begin(temp('safe'), {
      kind: 'replace',
      context: target.settings.context,
      stream: 'SAVED',
      server,
      replacement: { source, stream: 'SAVED', overrides: {} },
    });
    await recorded.markDeleted();
    await recorded.interrupt();
    const folder = (await findOperations(temp('safe'))).operations[0]?.folder ?? '';
    const request = { ...target, folder, resolution: 'finish' as const, confirmed: ['SAVED'] };
    const finish = async () => {
      const plan = (await finishRun((ctx) => planResolution(request, ctx), signal)).result;
      return (await finishRun((ctx) => resolveOperation(request, plan, ctx), signal)).result;
    };

    flipBit(source, 'SAVED');
    const failure = await finish().catch((error: unknown) => error);
    assert.ok(await hasLeftover(), 'the leftover was deleted');
    assert.match(String(failure), /is damaged|SHA-256/);

    flipBit(source, 'SAVED');
    assert.ok((await finish()).isResolved);
    assert.equal(await withClient(url, async (_, jsm) => (await jsm.streams.info('SAVED')).state.messages), 60);
  });
});
