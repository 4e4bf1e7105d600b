import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { IntakePause } from '../../../../src/engine/jobs/safety/intakePause';
import type { StreamConfig } from '../../../../src/engine/model';
import { serverCodes } from '../../../../src/engine/nats/api/apiRequest';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';

describe('the pause of a stream behind a fence in a cluster', () => {
  const original: StreamConfig = { name: 'ORDERS', subjects: ['orders.*'] };
  let live: StreamConfig;
  let rejection: BackupError | undefined;
  beforeEach(() => {
    live = original;
    rejection = undefined;
  });
  const api = {
    clustered: true,
    streamInfo: () => Promise.resolve({ config: live }),
    updateStream: (config: StreamConfig) => (rejection ? Promise.reject(rejection) : Promise.resolve((live = config))),
  } as unknown as JetStreamApi;

  it("starts again if a client's update takes effect after the fence was raised", async () => {
    const pause = new IntakePause(original);
    let raiseCount = 0;
    pause.raiseFence = async (_, swap) => {
      await swap?.();
      if ((raiseCount += 1) === 1) setImmediate(() => (live = original));
      return true;
    };
    await pause.start(api);
    assert.deepEqual(live.subjects, [pause.subject]);
  });

  it("starts again if only the meta leader has applied a client's update, and then rejects the fence", async () => {
    const pause = new IntakePause(original);
    let swapCount = 0;
    pause.raiseFence = async (_, swap) => {
      if (swap === undefined) return swapCount > 1;
      await swap();
      swapCount += 1;
      return true;
    };
    await pause.start(api);
    assert.equal(swapCount, 2);
  });

  it('still has to be undone if the cluster rejects its repetition', async () => {
    const pause = new IntakePause(original);
    pause.raiseFence = async (_, swap) => {
      await swap?.();
      rejection = new BackupError('serverError', 'No meta leader.', { serverCode: serverCodes.noMetaLeader });
      return false;
    };
    await assert.rejects(pause.start(api), { serverCode: serverCodes.noMetaLeader });
    assert.deepEqual([pause.state, live.subjects], ['paused', [pause.subject]]);
  });
});
