import assert from 'node:assert/strict';
import { BackupError, type ErrorCode } from '../../../../src/engine/errors';
import { findFenceObstacle } from '../../../../src/engine/jobs/safety/swapObstacles';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

describe('the test whether a fence can be deleted', () => {
  /** Returns the obstacle on a server that fails the first deletions with these errors, and rejects every other request. */
  function findObstacle(...failures: ErrorCode[]): Promise<string | undefined> {
    const request = (subject: string) => {
      const code = subject.startsWith('STREAM.DELETE.') ? failures.shift() : undefined;
      if (code !== undefined) return Promise.reject(new BackupError(code, 'No reply.'));
      return Promise.resolve(Buffer.from('{"error":{"err_code":10059}}'));
    };
    const api = {
      connection: { settings: {}, apiSubject: (...tokens: string[]) => tokens.join('.'), request },
      rules: serverRules('2.14.11'),
      accountInfo: () => Promise.resolve({ streams: 0, limits: { maxStreams: -1, maxStorage: -1 } }),
      findStream: () => Promise.resolve(undefined),
    } as unknown as JetStreamApi;
    return findFenceObstacle(api, { name: 'ORDERS', subjects: ['orders'] }, { isMissing: true });
  }

  it('takes "no responders" for a denial', async () => {
    assert.match((await findObstacle('jetStreamNotEnabled')) ?? '', /may not manage/);
  });

  it('keeps the fence after one timeout, as during an election', async () => {
    assert.equal(await findObstacle('timeout'), undefined);
  });

  it('takes a repeated timeout for a denial', async () => {
    assert.match((await findObstacle('timeout', 'timeout')) ?? '', /may not manage/);
  });

  it('fails if the connection is lost', () =>
    assert.rejects(findObstacle('connectionLost'), { code: 'connectionLost' }));
});
