import assert from 'node:assert/strict';
import type { JetStreamManager, NatsConnection } from 'nats';
import { restore, type BackupRequest, type RestoreRequest } from '../../../src/engine';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { readObservedStream } from '../../model/observedStream';
import { PlainClient } from '../../model/plainClient';
import { useTempDir } from '../disk/tempDir';
import { deleteStream, withClient } from '../streams/sampleStreams';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from './engineRun';

/**
 * Provides helpers for incremental backups of the stream LOG, which has 100 messages at the start of each test. All
 * streams are deleted after each test. Call this inside a `describe`.
 */
export function useChain(url: () => string) {
  const folder = useTempDir();
  const withServer = <T>(body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>) => withClient(url(), body);
  const withPlainClient = async <T>(body: (client: PlainClient) => Promise<T>) => {
    const client = await PlainClient.connect(url());
    return await body(client).finally(() => client.close());
  };
  const request = (subject: string, body?: object) => withPlainClient((client) => client.requestOrThrow(subject, body));
  const publish = (count: number, subject = 'log.a') =>
    withServer(async (nc) => {
      const js = nc.jetstream();
      await Promise.all(Array.from({ length: count }, () => js.publish(subject, crypto.randomUUID())));
    });
  const create = (name: string, config: object = {}) =>
    withServer((_, jsm) =>
      jsm.streams.add({ name, ...('mirror' in config ? {} : { subjects: [`${name.toLowerCase()}.>`] }), ...config }),
    );
  beforeEach(async () => {
    await create('LOG');
    await publish(100);
  });
  afterEach(async () => {
    for (const name of await withServer((_, jsm) => jsm.streams.names().next())) await deleteStream(url(), name);
  });

  /** Runs an incremental backup. `stream` is the result of the first stream. */
  async function backUp(extra: Partial<BackupRequest> = {}) {
    const options = { incremental: true, ...extra };
    const { result } = await runBackup(backupRequest(plainSettings(url()), folder('sets'), options));
    const [stream] = result.streams;
    assert.ok(result.directory !== undefined && stream !== undefined, stream?.error?.message);
    return { set: result.directory, stream, streams: result.streams };
  }

  /** Publishes a message to LOG, and returns the set of the resulting increment. */
  async function addIncrement(extra: Partial<BackupRequest> = {}): Promise<string> {
    await publish(1);
    const { set, streams } = await backUp(extra);
    const log = streams.find(({ name }) => name === 'LOG');
    assert.deepEqual(log?.increment, { messages: 1 }, log?.fullBecause);
    return set;
  }

  /** Reads a stream with a client that shares no code with the engine. */
  async function observe(name = 'LOG') {
    const stream = await withPlainClient((client) => readObservedStream(client, name));
    const { config, firstSeq, lastSeq, messages, consumers } = stream ?? assert.fail(`${name} does not exist`);
    return { config, firstSeq, lastSeq, messages, consumers };
  }

  const plan = async (source: string, extra: Partial<RestoreRequest> = {}) =>
    (await finishRun((ctx) => planRestore(restoreRequest(plainSettings(url()), source, extra), ctx))).result;

  /** Deletes a stream, restores it, and returns its new state. */
  async function replaceFrom(
    source: string,
    name = 'LOG',
    extra: Partial<RestoreRequest> = {},
    afterPlan?: () => Promise<void>,
  ) {
    await deleteStream(url(), name);
    const options = { streams: [name], ...extra };
    const base = restoreRequest(plainSettings(url()), source, options);
    const planned = await plan(source, options);
    await afterPlan?.();
    const run = (ctx: OperationContext) =>
      restore({ ...base, toolVersion: '0.0.0', safetyFolder: folder('safety') }, planned, ctx);
    const [result] = (await finishRun(run)).result.streams;
    assert.deepEqual([result?.outcome, result?.differences], ['restored', []], result?.error?.message);
    return await observe(name);
  }

  const verify = async (source: string) =>
    (await finishRun((ctx) => verifyBackup({ source, parallel: 2 }, ctx))).result;

  return { folder, withServer, request, create, publish, backUp, addIncrement, observe, plan, replaceFrom, verify };
}
