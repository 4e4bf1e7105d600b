import assert from 'node:assert/strict';
import { checkEarlierUpload } from '../../../../src/engine/jobs/restore/plan/partialStreams';
import type { PlannedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { toStreamState } from '../../../../src/engine/nats/api/replies';
import { buildStreamState, type FakeStream } from '../../catalog/catalogSets';

const config = { name: 'ORDERS' };
const backedUp = { first: 1, last: 30 };

/** Returns the action for a repeated restore that finds `uploaded`. `archived` is the part of the backup that it restores. */
async function planAction(uploaded: FakeStream, archived: FakeStream = backedUp): Promise<string> {
  const reply = Buffer.from(JSON.stringify({ config, state: buildStreamState(uploaded) }));
  const api = { connection: { apiSubject: () => '', request: () => Promise.resolve(reply) } };
  const upload = {
    config,
    summary: toStreamState(buildStreamState(archived)),
    source: { state: buildStreamState(backedUp) },
  };
  const planned = { name: 'ORDERS', action: 'restore', warnings: [], upload };
  return (await checkEarlierUpload(api as unknown as JetStreamApi, planned as unknown as PlannedStream)).action;
}

describe('the upload that a repeated restore finds', () => {
  it('is discarded if the archive has all of its messages', async () => {
    assert.deepEqual([await planAction(backedUp), await planAction({ first: 1, last: 12 })], ['restore', 'restore']);
  });

  it('is kept if the repetition restores only a part of the backup', async () => {
    assert.equal(await planAction(backedUp, { first: 1, last: 5 }), 'refused');
  });

  it('is kept if it has sequences after those of the backup', async () => {
    assert.equal(await planAction({ first: 11, last: 31 }), 'refused');
  });

  it('is kept if it has other messages at the same sequences', async () => {
    assert.equal(await planAction({ ...backedUp, created: Date.UTC(2025, 0, 1) }), 'refused');
  });
});
