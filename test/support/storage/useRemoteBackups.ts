import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { createBackup } from '../disk/backupSetFixtures';
import { useTempDir } from '../disk/tempDir';
import { finishRun } from '../engine/engineRun';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { natsServerVersions } from '../servers/tools';
import { createSampleStreams } from '../streams/sampleStreams';
import { useFaultyProxy, type ProxiedRequest } from './faultyProxy';
import { useS3Server } from './s3Server';

/** Returns whether a request downloads an archive. */
export function isArchiveDownload({ method, key }: ProxiedRequest): boolean {
  return method === 'GET' && /\.s2(\.age)?$/.test(key);
}

/**
 * Provides a NATS server with the sample streams, and an S3 server that the engine reaches through a faulty proxy. Each
 * test has its own temporary folder for downloads. Call this inside a `describe`.
 */
export function useRemoteBackups(version = natsServerVersions.at(-1) ?? '') {
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  const temp = useTempDir();
  const originalTmpdir = process.env['TMPDIR'];
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version });
    await createSampleStreams(server.url);
  });
  beforeEach(() => {
    mkdirSync(temp('tmp'));
    process.env['TMPDIR'] = temp('tmp');
    s3.useSettings({ endpoint: proxy().endpoint });
  });
  afterEach(() => {
    if (originalTmpdir === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = originalTmpdir;
  });
  after(() => server.stop());
  const downloaded = () => proxy().requests.filter(isArchiveDownload);
  const listScratchFolders = () => readdirSync(temp('tmp')).filter((name) => name.includes('download'));
  return {
    s3,
    proxy,
    temp,
    listScratchFolders,
    url: () => server.url,
    /** Backs up all streams of the context `test`, resets the proxy, and returns the set. */
    backUp: async (location?: string) => {
      const set = await createBackup(server.url, 'test', location ?? (await s3.newLocation()));
      proxy().inject();
      return set;
    },
    archiveOf: async (set: string, stream: string) => {
      const name = (await s3.keys(`${set}/data/${stream}`)).find((key) => key.startsWith('stream.'));
      assert.ok(name);
      return `${set}/data/${stream}/${name}`;
    },
    /** Returns the stream of each archive download since the proxy was reset, sorted. */
    downloadedStreams: () =>
      downloaded()
        .map(({ key }) => key.split('/').at(-2))
        .sort(),
    /** Copies a local folder into the bucket, as another tool would. */
    copyIn: async (folder: string, target: string) => {
      for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
        const file = join(entry.parentPath, entry.name);
        if (entry.isFile())
          await s3.put(`${target}/${relative(folder, file).replaceAll(sep, '/')}`, readFileSync(file));
      }
    },
    /** Replaces an object with one that differs in one bit. A second call repairs it. */
    flipBit: async (path: string) => {
      const bytes = await s3.get(path);
      bytes.writeUInt8(bytes.readUInt8(bytes.length >> 1) ^ 1, bytes.length >> 1);
      await s3.put(path, bytes);
    },
    /** Deletes a set in the order of a prune. */
    deleteSet: async (set: string) => {
      await s3.delete(`${set}/manifest.json`);
      for (const key of await s3.keys(set)) await s3.delete(`${set}/${key}`);
    },
    verify: (source: string, parallel = 2, signal: AbortSignal = new AbortController().signal) =>
      finishRun((ctx) => verifyBackup({ source, parallel }, ctx), signal),
  };
}
