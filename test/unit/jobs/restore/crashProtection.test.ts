import assert from 'node:assert/strict';
import { BackupError, type ErrorCode } from '../../../../src/engine/errors';
import { assessRestore } from '../../../../src/engine/jobs/restore/assessRestore';
import {
  protectRestoredStream,
  protectScaledStream,
  protectUpdatedStream,
} from '../../../../src/engine/jobs/server/crashProtection';
import type { ArchiveSummary } from '../../../../src/engine/model';
import { emptyStatistics } from '../../../../src/engine/jobs/sets/verify/archiveStatistics';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';

const restored = { name: 'ORDERS', max_msgs: -1 };

/** Returns the changes that a server receives. They all fail with `code`. */
async function listChanges(
  version: string,
  {
    clustered = true,
    config = restored,
    code = 'permissionDenied',
    format = serverRules(version).archiveFormat,
  }: { clustered?: boolean; config?: object; code?: ErrorCode; format?: ArchiveSummary['format'] } = {},
): Promise<string[]> {
  const changes: string[] = [];
  const reject = (change: string) => () => {
    changes.push(change);
    return Promise.reject(new BackupError(code, 'Failed.'));
  };
  const rules = serverRules(version);
  const streamInfo = () => Promise.resolve({ config });
  const api = { clustered, rules, streamInfo, createStream: reject('create'), updateStream: reject('update') };
  const isProtected = await protectRestoredStream(api as unknown as JetStreamApi, restored, format);
  assert.equal(isProtected, changes.length === 0, 'a failed request must be reported, and nothing else');
  return changes;
}

describe('the protection of a restored stream from a crash', () => {
  it('does not fail if its update is denied', async () => {
    for (const version of ['2.10.29', '2.12.3', '2.15.0']) assert.deepEqual(await listChanges(version), ['update']);
  });

  it('does not fail if a repeated update receives no reply either', async () => {
    assert.deepEqual(await listChanges('2.14.9', { code: 'timeout' }), ['update', 'update']);
  });

  it('does not repeat an update that the account does not import', async () => {
    assert.deepEqual(await listChanges('2.14.9', { code: 'jetStreamNotEnabled' }), ['update']);
  });

  it('sends no update to a server that would forget the stream', async () => {
    for (const version of ['2.11.0', '2.12.2']) assert.deepEqual(await listChanges(version), ['create']);
  });

  it('does not apply a configuration that may belong to the previous stream', async () => {
    assert.deepEqual(await listChanges('2.14.9', { config: { ...restored, max_msgs: 1 } }), []);
  });

  it('updates a stream to which the server has only added defaults', async () => {
    assert.deepEqual(
      await listChanges('2.14.9', { config: { ...restored, compression: 'none', consumer_limits: {} } }),
      ['update'],
    );
  });

  it('reports that the declaration of a scaled stream was denied', async () => {
    const api = {
      streamInfo: () => Promise.resolve({ config: restored }),
      createStream: () => Promise.reject(new BackupError('permissionDenied', 'Denied.')),
    };
    assert.equal(await protectScaledStream(api as unknown as JetStreamApi, 'ORDERS'), false);
  });

  it('warns if a stream has disappeared since it was opened', async () => {
    const streamInfo = () => Promise.reject(new BackupError('streamNotFound', 'Not found.'));
    const api = { clustered: true, rules: serverRules('2.11.17'), streamInfo };
    const events: unknown[] = [];
    await protectUpdatedStream(api as unknown as JetStreamApi, 'ORDERS', (event) => events.push(event));
    assert.match(JSON.stringify(events), /ORDERS may be lost.*"affectsResult":true/);
  });

  it('updates a stream from a V1 archive even on a server that does not repeat its last change', async () => {
    assert.deepEqual(await listChanges('2.15.2', { format: 'v1' }), ['update']);
  });

  it('warns once for all streams that it could not protect, and is incomplete', () => {
    const streams = ['A', 'B', 'C'].map((name): StreamRestoreResult => ({
      name,
      restoredAs: name,
      outcome: 'restored',
      expected: emptyStatistics,
      compared: 'equal',
      differences: [],
      explained: [],
      leftBehind: 'nothing',
      ...(name !== 'C' && { mayBeLostInCrash: true }),
    }));
    const { status, findings } = assessRestore('prod', { streams, seconds: 1 });
    assert.deepEqual([status, findings.map(({ severity }) => severity)], ['incomplete', ['warning']]);
    assert.match(findings[0]?.text ?? '', /^Wait two minutes before you publish to A and B,/);
  });

  it('sends no change to a server without the fault', async () => {
    assert.deepEqual(await listChanges('2.15.1'), []);
    assert.deepEqual(await listChanges('2.14.9', { clustered: false }), []);
  });
});
