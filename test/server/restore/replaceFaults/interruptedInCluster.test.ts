import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { renameSync, rmSync } from 'node:fs';
import { planResolution } from '../../../../src/engine/jobs/recovery/interrupted/planResolution';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { resolveOperation } from '../../../../src/engine/jobs/recovery/interrupted/resolveOperation';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import { setKeys, testKey, useKeys } from '../../../support/encryption/testKeys';
import { finishRun } from '../../../support/engine/engineRun';
import {
  backUpStream,
  buildDeleteStreamRequest,
  killDuring,
  planReplace,
  readPayloads,
  runReplace,
  markerOf,
} from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { startRelay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';

eachCluster('an interrupted replace of a replicated stream', (cluster) => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  useKeys([], []);
  const publish = (name: string, body: string) => withClient(cluster().url, (nc) => nc.jetstream().publish(name, body));
  const createReplicatedStream = (name: string) =>
    withClient(cluster().url, (_, jsm) => jsm.streams.add({ name, subjects: [name], num_replicas: 3 }));

  it('can be rolled back, but not finished without the key, after it is killed during the upload', async () => {
    const { url } = cluster();
    const relay = cleanUp(await startRelay({ target: new URL(url).host, bytesPerSecond: 4e6 }), (each) => each.cut());
    await createReplicatedStream('KILLED');
    for (let count = 0; count < 40; count += 1) await publish('KILLED', randomBytes(150_000).toString('base64'));
    const source = await backUpStream(url, 'KILLED', temp('sets'));
    setKeys([testKey], []);
    const encryptedSource = await backUpStream(url, 'KILLED', temp('encrypted'));
    setKeys([], []);
    await withClient(url, (_, jsm) => jsm.streams.purge('KILLED'));
    await publish('KILLED', 'only on the server');
    const planned = await planReplace(relay.url, 'KILLED', { source, safetyFolder: temp('safe') });
    await killDuring(planned, relay.waitForBytes(relay.sent + relay.received + 3_000_000));

    const [operation] = (await findOperations(temp('safe'))).operations;
    assert.ok(operation?.isDeleted);
    const request = {
      ...buildDeleteStreamRequest(url, 'KILLED', temp('safe')),
      folder: operation.folder,
      resolution: 'rollBack' as const,
      confirmed: ['KILLED'],
    };
    // The killed process had no keys, so its source becomes an encrypted one only now.
    rmSync(source, { recursive: true });
    renameSync(encryptedSource, source);
    const finish = (ctx: OperationContext) => planResolution({ ...request, resolution: 'finish' }, ctx);
    await assert.rejects(finishRun(finish), { code: 'keyRequired' });
    const plan = (await finishRun((ctx) => planResolution(request, ctx))).result;
    const { result } = await finishRun((ctx) => resolveOperation(request, plan, ctx));
    assert.ok(result.isResolved, JSON.stringify(result));
    assert.deepEqual(await readPayloads(url, 'KILLED'), ['only on the server']);
  });

  it("restores the stream's subjects if the leader crashes while the placeholder subject is set", async () => {
    const { cluster: group } = await createReplicatedStream('CRASH');
    await publish('CRASH', 'first');
    const leader = cluster().servers.find((_, index) => `n${index + 1}` === group?.leader);
    const { url } = cluster().servers.find((server) => server !== leader) ?? cluster();
    let isSwapped = false;
    let isArmed = false;
    const killLeaderAfterSubjectSwap = (bytes: Buffer) => {
      isSwapped ||= isArmed && bytes.includes(markerOf('UPDATE', 'CRASH'));
      if (!isSwapped || !isArmed || !bytes.includes('CONSUMER.LIST.CRASH')) return 0;
      isArmed = false;
      leader?.signal('SIGKILL');
      return 100;
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, late: killLeaderAfterSubjectSwap }), (each) =>
      each.cut(),
    );
    const source = await backUpStream(url, 'CRASH', temp('sets'));
    const planned = await planReplace(relay.url, 'CRASH', { source, safetyFolder: temp('safe') });
    isArmed = true;
    const result = await runReplace(planned);
    assert.deepEqual([isArmed, result.replaced?.now], [false, 'asItWas'], JSON.stringify(result));
    assert.deepEqual((await findOperations(temp('safe'))).operations, []);
    await eventually(() => withClient(url, (nc) => nc.jetstream().publish('CRASH', 'next')));
  });
});
