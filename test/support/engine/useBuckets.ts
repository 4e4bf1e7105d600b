import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  BucketClient,
  type Bucket,
  type BucketPlace,
  type EntryQuery,
  type EntryRestorePlan,
  type EntryToRestore,
} from '../../../src/engine';
import { streamNameOf } from '../../../src/engine/helpers';
import type { EntryRestoreRequest } from '../../../src/engine/jobs/entries/bucketRequests';
import { useTempDir } from '../disk/tempDir';
import { runNatsCliOrThrow } from '../servers/natsCli';
import { backupRequest, finishRun, plainSettings, runBackup } from './engineRun';

let bucketCount = 0;

/**
 * Provides a `BucketClient` and a folder for each test, and creates and reads buckets with the NATS CLI. Call this
 * inside a `describe`.
 */
export function useBuckets(url: () => string, replicas = 1) {
  const folder = useTempDir();
  const client = new BucketClient();
  const signal: AbortSignal = new AbortController().signal;
  afterEach(() => client.dispose());
  const settings = () => plainSettings(url());
  const nats = (...args: string[]) => runNatsCliOrThrow(['--server', url(), ...args]);
  const plan = async (
    source: string,
    bucket: Bucket,
    entries: (string | EntryToRestore)[],
    extra: Partial<EntryRestoreRequest> = {},
  ) => {
    const selected = entries.map((entry) => (typeof entry === 'string' ? { name: entry } : entry));
    return (
      await finishRun(
        (ctx) => client.planRestore({ settings: settings(), source, bucket, entries: selected, ...extra }, ctx),
        signal,
      )
    ).result;
  };
  const restore = async (planned: EntryRestorePlan, safetyFolder = folder('backups')) =>
    (await finishRun((ctx) => client.restore(planned, { safetyFolder }, ctx), signal)).result;
  return {
    folder,
    client,
    signal,
    settings,
    nats,
    plan,
    restore,
    live: (bucket: Bucket) => ({ settings: settings(), bucket }),
    create: async (kind: Bucket['kind'], ...flags: string[]): Promise<Bucket> => {
      const name = `B${++bucketCount}`;
      await nats(kind, 'add', name, `--replicas=${replicas}`, ...flags);
      return { kind, name };
    },
    putObject: async ({ name: bucket }: Bucket, name: string, content: Uint8Array | string, ...flags: string[]) => {
      writeFileSync(folder('upload'), content);
      await nats('object', 'put', bucket, folder('upload'), `--name=${name}`, '--force', '--no-progress', ...flags);
    },
    getObject: async ({ name: bucket }: Bucket, name: string) => {
      await nats('object', 'get', bucket, name, `--output=${folder('download')}`, '--force', '--no-progress');
      return readFileSync(folder('download'));
    },
    getKey: ({ name: bucket }: Bucket, key: string) => nats('kv', 'get', bucket, key, '--raw'),
    backUp: async (...buckets: Bucket[]) => {
      const request = backupRequest(settings(), join(folder(), 'backups'), { streams: buckets.map(streamNameOf) });
      const { directory } = (await runBackup(request)).result;
      assert.ok(directory);
      return directory;
    },
    list: async (location: BucketPlace, query: Partial<EntryQuery> = {}) =>
      (await finishRun((ctx) => client.list(location, { limit: 100, ...query }, ctx), signal)).result,
    read: async (location: BucketPlace, name: string, revision?: bigint) => {
      const selector = { name, ...(revision !== undefined && { revision }) };
      return Buffer.from((await finishRun((ctx) => client.read(location, selector, ctx), signal)).result.value);
    },
  };
}
