import assert from 'node:assert/strict';
import { awaitReplicas } from '../../../../src/engine/jobs/recovery/peers/scaleReplicas';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';

describe('awaitReplicas', () => {
  it('reports the streams as waiting instead of failing if they cannot be checked', async () => {
    const settings = plainSettings('nats://127.0.0.1:1');
    const { result } = await finishRun(
      (ctx) => awaitReplicas({ settings, streams: ['A', 'B'] }, ctx),
      AbortSignal.abort(),
    );
    assert.deepEqual(
      result.streams.map(({ name, outcome }) => `${name} ${outcome}`),
      ['A waiting', 'B waiting'],
    );
    assert.match(result.streams[0]?.why ?? '', /^The stream could not be checked\. ./);
  });
});
