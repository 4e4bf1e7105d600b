import assert from 'node:assert/strict';
import { mock } from 'node:test';
import timers, { setImmediate } from 'node:timers/promises';
import { BackupError } from '../../../../src/engine/errors';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { deleteIfUnavailable } from '../../../../src/engine/jobs/restore/replace/rollBackReplacement';
import { cleanUpFailedRestore } from '../../../../src/engine/jobs/restore/upload/attempts/cleanUpFailedRestore';
import { outlastFailedServer } from '../../../../src/engine/jobs/restore/upload/attempts/hiddenReplicas';
import { removeUpload, type Cleanup } from '../../../../src/engine/jobs/restore/upload/attempts/removeUpload';
import type { SwapGuard } from '../../../../src/engine/jobs/safety/swapGuard';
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

  it('is kept if its first message is another one, even if the clock of its server is behind', async () => {
    const state = { first_ts: archived['last_ts'], last_ts: archived['last_ts'] };
    assert.equal(await removeLateLeftover({ first: 1, last: 3, state }), false);
  });

  it('is kept if it exists but its state cannot be read', async () => {
    assert.equal(await removeLateLeftover('silent'), false);
  });
});

describe('the part that the server of a failed upload reports while other replicas may accept messages', () => {
  /** Returns whether the stream is deleted. After the first reply, a new leader replies, which has a publisher's message. */
  async function removePart(millisecondsSinceFailure: number, replicas = 3): Promise<boolean> {
    const part = {
      config: { ...config, num_replicas: replicas },
      state: buildStreamState({ first: 1, last: 12 }),
      cluster: { name: 'east', leader: 'n1' },
    };
    const live = { config, state: buildStreamState({ first: 1, last: 31 }), cluster: { ...cluster, leader: 'n3' } };
    const replies = [part];
    const request = () => Promise.resolve(Buffer.from(JSON.stringify(replies.shift() ?? live)));
    const api = {
      clustered: true,
      rules: {},
      connection: { apiSubject: () => '', request },
      deleteStream: () => Promise.resolve(),
    };
    const summary = { ...toStreamState(archived), consumers: [], format: 'v2' };
    const failureTime = performance.now() - millisecondsSinceFailure;
    return await removeUpload(
      api as unknown as JetStreamApi,
      { config, summary, source: { state: archived } } as unknown as PlannedUpload,
      {
        failureTime,
        isConfirmed: true,
        assertOwner: () => Promise.resolve(),
        ctx: createContext(),
      } as unknown as Cleanup,
    );
  }

  it('is deleted before an election can end', async () => assert.equal(await removePart(0), true));

  it('is not trusted later', async () => assert.equal(await removePart(9990), false));

  it("is not mistaken for a client's stream with one replica", async () => assert.equal(await removePart(0, 1), false));

  it('causes no wait with two replicas, which cannot elect a leader', async () => {
    const upload = { config: { ...config, num_replicas: 2 }, summary: { format: 'v2' } } as PlannedUpload;
    const wait = outlastFailedServer({ clustered: true } as JetStreamApi, upload, performance.now());
    assert.equal(await Promise.race([wait, setImmediate('waiting')]), undefined);
  });

  for (const hiding of ['its part', '"not found"'])
    it(`is outlasted by the cleanup after a lost connection, if that server replies with ${hiding}`, async () => {
      let now = 0;
      let isDeleted = false;
      mock.method(performance, 'now', () => now);
      mock.method(timers, 'setTimeout', (milliseconds: number) => setImmediate(void (now += milliseconds)));
      const part = { config, state: buildStreamState({ first: 1, last: 12 }), cluster: { name: 'east', leader: 'n1' } };
      const live = { config, state: buildStreamState({ first: 1, last: 31 }), cluster: { ...cluster, leader: 'n3' } };
      const notFound = { error: { code: 404, err_code: 10059, description: 'stream not found' } };
      const reply = () => (now >= 10_000 ? live : hiding === 'its part' ? part : notFound);
      const api = {
        clustered: true,
        rules: { failedRestoreLeavesPartialStream: true },
        connection: { apiSubject: () => '', request: () => Promise.resolve(Buffer.from(JSON.stringify(reply()))) },
        findStream: (_: string, found = reply()) =>
          Promise.resolve('state' in found ? { ...found, state: toStreamState(found.state) } : undefined),
        listStreams: () => Promise.resolve({ missing: [config.name] }),
        streamNames: () => Promise.resolve([config.name]),
        deleteStream: () => Promise.resolve((isDeleted = true)),
      };
      const summary = { ...toStreamState(archived), consumers: [], format: 'v2' };
      const ctx = createContext();
      const leftBehind = await cleanUpFailedRestore(
        api as unknown as JetStreamApi,
        { config, summary, source: { state: archived } } as unknown as PlannedUpload,
        { step: 'made', error: { code: 'connectionLost', message: '' } },
        { isConfirmed: true, assertOwner: () => Promise.resolve(), ctx } as unknown as Cleanup,
        ctx.signal,
      ).finally(() => mock.restoreAll());
      assert.deepEqual([leftBehind, isDeleted], ['unknown', false]);
    });

  it('is not trusted by a rollback', async () => {
    const failureTime = performance.now() - 9800;
    const part = { config, state: buildStreamState({ first: 1, last: 12 }), cluster: { name: 'east', leader: 'n1' } };
    const live = { config, state: buildStreamState({ first: 1, last: 31 }), cluster: { ...cluster, leader: 'n3' } };
    const reply = () => (performance.now() - failureTime < 9990 ? part : live);
    const api = {
      clustered: true,
      rules: { failedRestoreLeavesPartialStream: true },
      connection: { apiSubject: () => '', request: () => Promise.resolve(Buffer.from(JSON.stringify(reply()))) },
      listStreams: () => Promise.resolve({ missing: [config.name] }),
      readConsumerListing: () => Promise.resolve({ consumers: [], missing: [] }),
      streamInfo: () => Promise.resolve(live),
      deleteStream: () => Promise.resolve(),
    };
    const summary = { ...toStreamState(archived), consumers: [], format: 'v2' };
    const found = await deleteIfUnavailable(
      api as unknown as JetStreamApi,
      { assertOwner: () => Promise.resolve() } as unknown as SwapGuard,
      { config, summary, source: { state: archived } } as unknown as PlannedUpload,
      failureTime,
      createContext(),
    );
    assert.equal(found?.info, live);
  });
});
