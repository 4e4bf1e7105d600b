import assert from 'node:assert/strict';
import { mock } from 'node:test';
import timers, { setImmediate } from 'node:timers/promises';
import { BackupError } from '../../../../src/engine/errors';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { awaitUploadedReplicas } from '../../../../src/engine/jobs/restore/upload/awaitUploadedReplicas';
import { awaitSettled, uploadWait, type WaitOptions } from '../../../../src/engine/jobs/steps/awaitSettled';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { neverAborted } from '../../../../src/engine/util/async/abort';

describe('the wait for replicas', () => {
  let readings = 0;
  beforeEach(() => {
    mock.method(performance, 'now', () => readings * 40_000);
    mock.method(timers, 'setTimeout', () => setImmediate());
  });
  afterEach(() => mock.restoreAll());

  const current = { current: true, lag: 0 };
  const behind = (lag: number) => ({ current: false, lag });
  const offline = { current: false, offline: true, lag: 0 };
  const toGroup = (replicas: object[]) => ({
    leader: 'n1',
    replicas: replicas.map((each, index) => ({ name: `n${index + 2}`, ...each })),
  });

  /** Takes one reading every 40 simulated seconds. Returns the obstacle and the number of readings. */
  async function follow(
    readReplicas: (reading: number) => object[],
    options: Partial<WaitOptions>,
    findConsumer?: (reading: number, name: string) => unknown,
  ) {
    readings = 0;
    const api = {
      streamInfo: () => {
        const cluster = toGroup(readReplicas(readings++));
        return Promise.resolve({
          cluster,
          config: { num_replicas: cluster.replicas.length + 1 },
          state: { bytes: 5e6 },
        });
      },
      findConsumer: async (_: string, name: string) => await findConsumer?.(readings, name),
    };
    const obstacle = await awaitSettled(api as unknown as JetStreamApi, 'S', {
      ...uploadWait,
      consumers: [],
      signal: neverAborted,
      ...options,
    });
    return { readings, obstacle: obstacle?.text };
  }
  const followLags = (lags: number[]) =>
    follow((reading) => [lags[reading % lags.length] ? behind(lags[reading % lags.length]!) : current], {
      until: 'quorum',
    });

  it('lasts longer than its timeout while a lag falls', async () => {
    assert.deepEqual(await followLags([9, 5, 0, 0]), { readings: 4, obstacle: undefined });
  });

  it('does not trust a replica that is current only before its catch-up', async () => {
    assert.match((await followLags([0, 9, 9, 9])).obstacle ?? '', /no quorum/);
  });

  it('fails if a lag rises and falls indefinitely', async () => {
    assert.match((await followLags([9, 5])).obstacle ?? '', /no quorum/);
  });

  it('lasts longer than its timeout while consumers get their replicas one after another', async () => {
    const consumers = ['1', '2', '3', '4', '5'];
    const findConsumer = (reading: number, name: string) => ({
      config: {},
      cluster: toGroup([reading >= Number(name) ? current : behind(0)]),
    });
    assert.deepEqual(await follow(() => [current], { until: 'consumers', consumers }, findConsumer), {
      readings: 5,
      obstacle: undefined,
    });
  });

  it('does not forget that a replica of a closed stream has fallen behind while a consumer was awaited', async () => {
    const findConsumer = (reading: number) => ({
      config: {},
      cluster: toGroup([current, reading > 1 ? current : behind(0)]),
    });
    const readReplicas = (reading: number) => [current, reading < 2 ? current : behind(9)];
    assert.match(
      (await follow(readReplicas, { consumers: ['C'], isClosed: true }, findConsumer)).obstacle ?? '',
      /stream.*on n3/,
    );
  });

  it('excuses an offline server only on request, and only with a quorum', async () => {
    assert.equal((await follow(() => [current, offline], {})).obstacle, undefined);
    assert.match((await follow(() => [current, offline], { excusesOffline: false })).obstacle ?? '', /on n3/);
    assert.match((await follow(() => [offline, offline], {})).obstacle ?? '', /on n3/);
  });

  it('passes over a consumer that may not be read, but not over one that does not reply', async () => {
    const wait = (code: 'permissionDenied' | 'timeout') =>
      follow(
        () => [current],
        { until: 'consumers', consumers: ['C'] },
        () => Promise.reject(new BackupError(code, '')),
      );
    assert.equal((await wait('permissionDenied')).obstacle, undefined);
    assert.match((await wait('timeout')).obstacle ?? '', /C has no leader/);
  });

  it('gives an upload a difference for a failed reading, unless the run was canceled', async () => {
    const api = { streamInfo: () => Promise.reject(new Error('The connection was lost.')) } as unknown as JetStreamApi;
    const upload = { config: { name: 'S', num_replicas: 2 } } as PlannedUpload;
    assert.equal((await awaitUploadedReplicas(api, upload, { signal: neverAborted })).differences.length, 1);
    assert.deepEqual((await awaitUploadedReplicas(api, upload, { signal: AbortSignal.abort() })).differences, []);
  });
});
