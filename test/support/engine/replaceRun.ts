import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import type { RemoveRequest } from '../../../src/engine/jobs/delete/removeFromStreams';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import type { RestorePlan } from '../../../src/engine/jobs/restore/plan/restorePlan';
import type { ReplaceRequest } from '../../../src/engine/jobs/restore/replace/replaceStream';
import { rollBackStream } from '../../../src/engine/jobs/restore/replace/rollback';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { SwapGuard } from '../../../src/engine/jobs/safety/swapGuard';
import { identifyServer } from '../../../src/engine/jobs/server/knownServer';
import { withApi } from '../../../src/engine/jobs/server/withApi';
import type { StreamRestoreResult } from '../../../src/engine/results/runResults';
import { fenceNameOf } from '../../../src/engine/util/fenceName';
import { withClient } from '../streams/sampleStreams';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from './engineRun';

const neverAborted = new AbortController().signal;

export interface PlannedReplace {
  request: ReplaceRequest;
  plan: RestorePlan;
}

/** Backs up one stream and returns the folder of the set. */
export async function backUpStream(url: string, stream: string, folder: string): Promise<string> {
  const { result } = await runBackup(backupRequest(plainSettings(url), folder, { streams: [stream] }));
  assert.equal(result.streams[0]?.outcome, 'backedUp', result.streams[0]?.error?.message);
  assert.ok(result.directory, result.streams[0]?.error?.message);
  return result.directory;
}

/** Plans the replacement of one stream from a backup, with the confirmation already given. */
export async function planReplace(
  url: string,
  stream: string,
  folders: { source: string; safetyFolder: string },
  extra: Partial<ReplaceRequest> = {},
): Promise<PlannedReplace> {
  const request = {
    ...restoreRequest(plainSettings(url), folders.source, { existing: 'replace', confirmedDeletions: [stream] }),
    toolVersion: '0.0.0',
    safetyFolder: folders.safetyFolder,
    ...extra,
  };
  return { request, plan: (await finishRun((ctx) => planRestore(request, ctx))).result };
}

export async function runReplace(
  { request, plan }: PlannedReplace,
  signal: AbortSignal = neverAborted,
): Promise<StreamRestoreResult> {
  const [result] = (await finishRun((ctx) => restore(request, plan, ctx), signal)).result.streams;
  assert.ok(result);
  return result;
}

/** Backs up one stream, and returns a function that plans the replacement of the stream from that backup. */
export async function backUpForReplace(url: string, stream: string, folder: string) {
  const source = await backUpStream(url, stream, join(folder, 'sets'));
  return async (extra: Partial<ReplaceRequest> = {}) => {
    const replace = await planReplace(url, stream, { source, safetyFolder: join(folder, 'safety') }, extra);
    const [planned] = replace.plan.streams;
    assert.ok(planned);
    return { planned, run: () => runReplace(replace) };
  };
}

/** Returns the request that deletes one stream after a safety backup. */
export function buildDeleteStreamRequest(url: string, stream: string, safetyFolder: string): RemoveRequest {
  const { settings, parallel } = restoreRequest(plainSettings(url), '');
  return {
    settings,
    parallel,
    safetyFolder,
    toolVersion: '0.0.0',
    streams: [stream],
    removal: { kind: 'stream' },
    backUpFirst: true,
  };
}

/** Runs a replace or delete in a child process, and kills that process with SIGKILL when `trigger` resolves. */
export async function killDuring(operation: PlannedReplace | RemoveRequest, trigger: Promise<unknown>): Promise<void> {
  const child = fork(join(__dirname, 'replaceChild.js'), { serialization: 'advanced' });
  const exited = once(child, 'exit');
  try {
    child.send('plan' in operation ? { ...operation, plan: withoutHandles(operation.plan) } : operation);
    await Promise.race([trigger, exited]);
  } finally {
    child.kill('SIGKILL');
  }
  assert.equal((await exited)[1], 'SIGKILL', 'the operation ended before it was killed');
}

/** Returns a plan that can be sent to a child process. The child opens the backup again, and removes no rewritten archive. */
function withoutHandles(plan: PlannedReplace['plan']): object {
  const streams = plan.streams.map(({ upload, ...planned }) => ({
    ...planned,
    ...(upload && {
      upload: { ...upload, ...(upload.rewritten && { rewritten: { ...upload.rewritten, remove: undefined } }) },
    }),
  }));
  return { ...plan, streams, backups: [] };
}

/** Returns the payloads of a stream, without creating a consumer. */
export async function readPayloads(url: string, stream: string): Promise<string[]> {
  return await withClient(url, async (_, jsm) => {
    const { messages } = (await jsm.streams.info(stream)).state;
    const payloads: string[] = [];
    for (const request = { seq: 1, next_by_subj: '>' }; payloads.length < messages;) {
      const message = await jsm.streams.getMessage(stream, request);
      payloads.push(message.string());
      request.seq = message.seq + 1;
    }
    return payloads;
  });
}

/** Returns the payloads in the backup of one stream, by restoring it under a temporary name. */
export async function readBackupPayloads(url: string, source: string): Promise<string[]> {
  const name = `COPY_${crypto.randomUUID().slice(0, 8)}`;
  const overrides = { config: { subjects: [name], republish: null }, replicas: 1 };
  const { result } = await runRestore(restoreRequest(plainSettings(url), source, { renameTo: name, overrides }));
  assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
  return await readPayloads(url, name);
}

/** Restores a missing stream as the rollback of a failed replace does, and returns the next steps. */
export async function runRollback(url: string, stream: string, savedIn: string): Promise<string[]> {
  const request = buildDeleteStreamRequest(url, stream, dirname(dirname(savedIn)));
  const server = await withApi(request, neverAborted, (api) => Promise.resolve(identifyServer(api, [])));
  const ctx = createContext();
  const guard = new SwapGuard({ ...request, server }, stream, ctx);
  await guard.acquireFence({ name: stream, subjects: [stream] }, 'missing');
  const failed = { upload: undefined, removeLeftover: () => assert.fail('nothing was left') };
  return await rollBackStream(guard, savedIn, failed, ctx).finally(() => guard.end());
}

/** Deletes any fence of a stream, so that a client can take the stream's subjects, as it can if no fence is possible. */
export async function deleteFence(url: string, stream: string): Promise<void> {
  await withClient(url, async (_, jsm) => {
    if ((await jsm.streams.names().next()).includes(fenceNameOf(stream))) await jsm.streams.delete(fenceNameOf(stream));
  });
}

/** Returns text that only the traffic of a request contains. For `UPDATE`, that is the pause, and not the dry run before it. */
export function markerOf(request: string, stream: string): string {
  return request === 'UPDATE'
    ? `"name":"${stream}","subjects":["_JETSTREAM_BACKUP_PAUSED_`
    : `STREAM.${request}.${stream}`;
}
