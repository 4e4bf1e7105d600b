import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { removeUpload, type Cleanup } from '../../../../src/engine/jobs/restore/upload/attempts/removeUpload';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { toStreamState } from '../../../../src/engine/nats/api/replies';
import { createContext } from '../../../support/engine/engineRun';
import { buildStreamState, type FakeStream } from '../../catalog/catalogSets';

const config = { name: 'ORDERS', num_replicas: 3 };
const cluster = { name: 'east', replicas: [{ name: 'n2' }] };
const archived = buildStreamState({ first: 1, last: 30 });

/** Removes a leftover that does not reply to the first request, and returns whether it was deleted. */
async function removeLateLeftover(leftover: FakeStream | 'silent'): Promise<boolean> {
  const replies = leftover === 'silent' ? [] : [undefined, { config, state: buildStreamState(leftover), cluster }];
  let isDeleted = false;
  const request = () => {
    const reply = replies.shift();
    return reply ? Promise.resolve(Buffer.from(JSON.stringify(reply))) : Promise.reject(new BackupError('timeout', ''));
  };
  const api = {
    connection: { apiSubject: () => '', request },
    findStream: () => Promise.resolve({ config }),
    deleteStream: () => Promise.resolve((isDeleted = true)),
  };
  const upload = { config, summary: { ...toStreamState(archived), consumers: [] }, source: { state: archived } };
  const cleanup = { isConfirmed: true, assertOwner: () => Promise.resolve(), ctx: createContext() };
  const isRemoved = await removeUpload(
    api as unknown as JetStreamApi,
    upload as unknown as PlannedUpload,
    cleanup as unknown as Cleanup,
  );
  assert.equal(isRemoved, isDeleted);
  return isDeleted;
}

describe('the leftover of an upload that replies late', () => {
  it('is deleted if it has only messages of the archive', async () => {
    assert.equal(await removeLateLeftover({ first: 1, last: 12 }), true);
  });

  it('is kept if it has newer messages', async () => {
    assert.equal(await removeLateLeftover({ first: 1, last: 31 }), false);
  });

  it('is kept if it exists but its state cannot be read', async () => {
    assert.equal(await removeLateLeftover('silent'), false);
  });
});
