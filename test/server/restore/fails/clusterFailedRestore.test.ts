import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ErrorCode } from '../../../../src/engine/errors';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { RunEvent } from '../../../../src/engine/progress';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import { usePublishers } from '../../../support/application/usePublishers';
import { readPayloads } from '../../../support/engine/replaceRun';
import { createBigStream } from '../../../support/streams/bigStream';
import { eachCluster } from '../../../support/servers/cluster';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';
import { natsServerVersions } from '../../../support/servers/tools';

const slowBytesPerSecond = 4 * 1024 * 1024;
const megabytes = 8;
const bytesBeforeFault = 2 * 1024 * 1024;
/** Transfer rate at which one chunk takes longer than the server's 5 s restore timeout. */
const tooSlowBytesPerSecond = 20 * 1024;

/**
 * A cluster keeps the name of a stream whose restore failed. INFO first returns 404 (V1) or the partial stream (V2).
 * Seconds later, the stream exists with all its replicas but is empty (observed on 2.9.10, 2.14.9 and 2.15.2).
 */
eachCluster('a restore that fails', (cluster, version) => {
  let folder: string;
  let set: string;
  let relay: Relay | undefined;
  /** The kinds of stream requests that have passed the relay, such as `DELETE`. */
  let requests: string[] = [];
  const startPublishers = usePublishers();

  const withClusterClient = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(cluster().url, body);
  const listStreamNames = () => withClusterClient(async (_, jsm) => await jsm.streams.names().next());
  /**
   * Deletes stream BIG, with retries. After a failure, 2.9.10 sometimes stops responding for tens of seconds, and a
   * delete that got no reply may still take effect.
   */
  const deleteBigStream = () =>
    eventually(async () => {
      if ((await listStreamNames()).includes('BIG')) await withClusterClient((_, jsm) => jsm.streams.delete('BIG'));
    });
  const request = (overrides: Partial<RestoreRequest> = {}) =>
    restoreRequest(plainSettings(cluster().url), set, overrides);

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'jetstream-backup-original-'));
    await createBigStream(cluster().url, { name: 'BIG', megabytes, replicas: 3 });
    const { result } = await runBackup(backupRequest(plainSettings(cluster().url), folder));
    assert.equal(result.streams[0]?.outcome, 'backedUp', result.streams[0]?.error?.message);
    set = result.directory ?? '';
    await withClusterClient((_, jsm) => jsm.streams.delete('BIG'));
  });
  after(() => rmSync(folder, { recursive: true, force: true }));
  afterEach(async () => {
    await relay?.cut();
    await deleteBigStream();
  });

  /**
   * Starts a throttled relay to the first server, so that a restore can be canceled, stalled or disconnected midway.
   */
  async function startThrottledRelay(bytesPerSecond: number): Promise<Relay> {
    requests = [];
    const hold = (bytes: Buffer) =>
      void requests.push(...(bytes.toString('latin1').match(/(?<=PUB \$JS\.API\.STREAM\.)[A-Z]+/g) ?? []));
    return (relay = await startRelay({ target: new URL(cluster().url).host, bytesPerSecond, hold }));
  }

  async function cancelMidUpload(confirmedDeletions: string[]): Promise<RestoreResult> {
    const slowRelay = await startThrottledRelay(slowBytesPerSecond);
    const cancel = new AbortController();
    void slowRelay.waitForBytes(bytesBeforeFault).then(() => cancel.abort());
    return (
      await runRestore({ ...request({ confirmedDeletions }), settings: plainSettings(slowRelay.url) }, cancel.signal)
    ).result;
  }

  /** Cancels the restore while its request is in flight, before the server has accepted it. */
  async function cancelImmediately(confirmedDeletions: string[]): Promise<RestoreResult> {
    const cancel = new AbortController();
    const options = request({ confirmedDeletions });
    const plan = (await finishRun((ctx) => planRestore(options, ctx), cancel.signal)).result;
    const cancelAtFirstProgress = ({ kind }: RunEvent) => kind === 'progress' && cancel.abort();
    return (await finishRun((ctx) => restore(options, plan, ctx), cancel.signal, cancelAtFirstProgress)).result;
  }

  async function stallUpload(confirmedDeletions: string[]): Promise<RestoreResult> {
    const { url } = await startThrottledRelay(tooSlowBytesPerSecond);
    return (await runRestore({ ...request({ confirmedDeletions, idleTimeoutMs: 8000 }), settings: plainSettings(url) }))
      .result;
  }

  /** Cuts the connection midway. The other servers stay reachable, so that the client can check for leftovers. */
  async function disconnectMidUpload(confirmedDeletions: string[]): Promise<RestoreResult> {
    const slowRelay = await startThrottledRelay(slowBytesPerSecond);
    void slowRelay.waitForBytes(bytesBeforeFault).then(() => slowRelay.cut());
    const settings = plainSettings(slowRelay.url);
    const clusterHosts = cluster().servers.map((server) => new URL(server.url).host);
    const settingsWithAllServers = { ...settings, servers: [...settings.servers, ...clusterHosts] };
    return (await runRestore({ ...request({ confirmedDeletions }), settings: settingsWithAllServers })).result;
  }

  type FailingRestore = (confirmedDeletions: string[]) => Promise<RestoreResult>;

  async function assertCleanedUp(
    runFailingRestore: FailingRestore,
    code: ErrorCode,
    confirmed = ['BIG'],
  ): Promise<void> {
    const [stream] = (await runFailingRestore(confirmed)).streams;
    assert.equal(stream?.error?.code, code, stream?.error?.message);
    assert.equal(stream.leftBehind, 'nothing');
    assert.deepEqual(await listStreamNames(), []);
    await assertRestoreSucceeds();
  }

  it('because it was canceled reports its leftovers and can be repeated after a delete', async () => {
    const [stream] = (await cancelMidUpload([])).streams;
    assert.equal(stream?.error?.code, 'cancelled', stream?.error?.message);
    // The election of the leftover's leader can outlast the grace period of a cancellation.
    if (stream.leftBehind === 'nothing') assert.deepEqual(await listStreamNames(), []);
    await deleteBigStream();
    await assertRestoreSucceeds();
  });

  it('because it was canceled is cleaned up if requested @quick', () =>
    assertCleanedUp(async (confirmed) => {
      const result = await cancelMidUpload(confirmed);
      // A listing waits 4 s for the leftover, in which its other replicas can start to accept messages.
      assert.doesNotMatch(requests.join(' '), /RESTORE.*LIST.*DELETE/);
      return result;
    }, 'cancelled'));

  it('because it was canceled before the server replied is cleaned up if requested', () =>
    assertCleanedUp(cancelImmediately, 'cancelled'));

  // 2.9.10 sometimes stops responding for tens of seconds after these failures.
  if (version !== natsServerVersions[0]) {
    it('because it stalled is cleaned up without a confirmation', () => assertCleanedUp(stallUpload, 'stalled', []));

    for (const confirmed of [[], ['BIG']])
      it(`because the connection was lost is repeated on another server ${confirmed.length > 0 ? 'with' : 'without'} a confirmation`, async () => {
        const [stream] = (await disconnectMidUpload(confirmed)).streams;
        assert.deepEqual(
          [stream?.error, stream?.outcome, stream?.compared, stream?.leftBehind],
          [undefined, 'restored', 'equal', 'nothing'],
        );
      });

    for (const confirmed of [[], ['BIG']])
      it(`because the connection was lost keeps the messages that its other replicas accept ${confirmed.length > 0 ? 'with a confirmation' : 'without a confirmation'}`, async () => {
        const publishers = await startPublishers(cluster().url, ['big']);
        await disconnectMidUpload(confirmed);
        const acknowledged = (await publishers.finish()).get('big') ?? [];
        const stored = new Set(await readPayloads(cluster().url, 'BIG'));
        assert.deepEqual(
          acknowledged.filter((payload) => !stored.has(payload)),
          [],
        );
      });
  }

  /**
   * Asserts that a complete restore succeeds. On a busy machine, the cluster can exceed its own 5 s timeout, so a
   * restore that stalls or times out is cleaned up and retried.
   */
  async function assertRestoreSucceeds(attempts = 3): Promise<void> {
    const [stream] = (await runRestore(request({ confirmedDeletions: ['BIG'] }))).result.streams;
    if (attempts > 1 && /stalled|timeout/.test(`${stream?.error?.code} ${stream?.error?.message}`)) {
      return await assertRestoreSucceeds(attempts - 1);
    }
    assert.equal(stream?.outcome, 'restored', stream?.error?.message);
    assert.deepEqual(stream.differences, []);
  }
});
