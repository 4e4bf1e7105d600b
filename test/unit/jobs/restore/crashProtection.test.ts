import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { protectRestoredStream } from '../../../../src/engine/jobs/server/crashProtection';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

const restored = { name: 'ORDERS', max_msgs: -1 };

/** Returns the changes that a server receives. It denies them all. */
async function listChanges(version: string, { clustered = true, config = restored } = {}): Promise<string[]> {
  const changes: string[] = [];
  const deny = (change: string) => () => {
    changes.push(change);
    return Promise.reject(new BackupError('permissionDenied', 'Denied.'));
  };
  const rules = serverRules(version);
  const streamInfo = () => Promise.resolve({ config });
  const api = { clustered, rules, streamInfo, createStream: deny('create'), updateStream: deny('update') };
  await protectRestoredStream(api as unknown as JetStreamApi, restored, rules.archiveFormat);
  return changes;
}

describe('the protection of a restored stream from a crash', () => {
  it('does not fail if its update is denied', async () => {
    for (const version of ['2.10.29', '2.12.3', '2.15.0']) assert.deepEqual(await listChanges(version), ['update']);
  });

  it('sends no update to a server that would forget the stream', async () => {
    for (const version of ['2.11.0', '2.12.2']) assert.deepEqual(await listChanges(version), ['create']);
  });

  it('does not apply a configuration that may belong to the previous stream', async () => {
    assert.deepEqual(await listChanges('2.14.9', { config: { ...restored, max_msgs: 1 } }), []);
  });

  it('sends no change to a server without the fault', async () => {
    assert.deepEqual(await listChanges('2.15.1'), []);
    assert.deepEqual(await listChanges('2.14.9', { clustered: false }), []);
  });
});
