import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { inspectMirror } from '../../../../src/engine/jobs/recovery/promote/inspectMirror';
import { planRemoval } from '../../../../src/engine/jobs/delete/planRemoval';
import { promoteInPlace } from '../../../../src/engine/jobs/recovery/promote/promoteMirror';
import { removeFromStreams, type Removal } from '../../../../src/engine/jobs/delete/removeFromStreams';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { backUpStream, buildDeleteStreamRequest, planReplace, runReplace } from '../../../support/engine/replaceRun';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const version = natsServerVersions.at(-1) ?? '';

describe('an operation whose context points to a different server than it was planned for', () => {
  const folder = useSuiteTempDir();
  let plannedServer: NatsServer;
  let otherServer: NatsServer;
  const readOtherServerStreams = () =>
    withClient(otherServer.url, async (_, jsm) =>
      (await jsm.streams.list().next()).map(({ created, config, state }) => [created, config, state.messages]),
    );
  let initialOtherStreams: unknown;

  before(async () => {
    plannedServer = await startNatsServer({ version, storeDirectory: folder('store') });
    otherServer = await startNatsServer({ version });
    for (const { url } of [plannedServer, otherServer]) {
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
        await nc.jetstream().publish('orders', url);
      });
    }
  });
  beforeEach(async () => (initialOtherStreams = await readOtherServerStreams()));
  after(() => Promise.all([plannedServer.stop(), otherServer.stop()]));

  const plan = async (safetyFolder: string) =>
    planReplace(plannedServer.url, 'ORDERS', {
      source: await backUpStream(plannedServer.url, 'ORDERS', folder('sets')),
      safetyFolder,
    });

  it('does not back up or delete the stream in a replace @quick', async () => {
    const replace = await plan(folder('unused'));
    const result = await runReplace({
      ...replace,
      request: { ...replace.request, settings: plainSettings(otherServer.url) },
    });
    assert.deepEqual([result.error?.code, result.replaced], ['changedMeanwhile', { now: 'asItWas', steps: [] }]);
    assert.deepEqual(await readOtherServerStreams(), initialOtherStreams);
    assert.equal(existsSync(folder('unused')), false);
  });

  it('still succeeds if the planned server only restarted and has no other streams', async () => {
    const replace = await plan(folder('safe'));
    await plannedServer.stop();
    plannedServer = await plannedServer.restart();
    const result = await runReplace(replace);
    assert.equal(result.replaced?.now, 'replaced', result.error?.message);
  });

  for (const removal of [{ kind: 'stream' }, { kind: 'messages' }] satisfies Removal[]) {
    for (const backUpFirst of [true, false]) {
      it(`does not delete the ${removal.kind} on the other server, ${backUpFirst ? 'with' : 'without'} a safety backup @quick`, async () => {
        const request = {
          ...buildDeleteStreamRequest(plannedServer.url, 'ORDERS', folder('unused')),
          removal,
          backUpFirst,
        };
        const { server } = await withApi(request, neverAborted, (api) => planRemoval(api, request));
        const redirectedRequest = { ...request, server, settings: plainSettings(otherServer.url) };
        const [result] = (await finishRun((ctx) => removeFromStreams(redirectedRequest, ctx))).result.streams;
        assert.equal(result?.error?.code, 'changedMeanwhile');
        assert.deepEqual(await readOtherServerStreams(), initialOtherStreams);
      });
    }
  }

  it('does not promote a mirror on the other server @quick', async () => {
    for (const { url } of [plannedServer, otherServer]) {
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'MIRROR', mirror: { name: 'GONE' } }));
    }
    initialOtherStreams = await readOtherServerStreams();
    const mirror = { settings: plainSettings(plannedServer.url), stream: 'MIRROR' };
    const { server } = (await finishRun((ctx) => inspectMirror(mirror, ctx))).result;
    assert.ok(server);
    const options = { as: 'MIRROR', subjects: ['gone'], confirmed: ['MIRROR'] };
    const promotion = (ctx: OperationContext) =>
      promoteInPlace({ ...mirror, ...options, server, settings: plainSettings(otherServer.url) }, ctx);
    await assert.rejects(finishRun(promotion), { code: 'changedMeanwhile' });
    assert.deepEqual(await readOtherServerStreams(), initialOtherStreams);
  });
});
