import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, PutBucketVersioningCommand } from '@aws-sdk/client-s3';
import type { S3Credentials } from '../../../src/engine/storage/s3Settings';
import { eventually } from '../eventually';
import { scriptModule } from '../scriptModule';
import {
  createPlainClient,
  runAdminProgram,
  startOnFreePorts,
  startStoreProcess,
  testBucket,
  type ObjectStore,
} from './storeProcess';

/** A real MinIO. Its `credentials` are those of the root user. */
export interface Minio extends ObjectStore {
  /** Creates a bucket, by default with a random name, and returns the name. */
  createBucket(options?: { name?: string; isVersioned?: boolean }): Promise<string>;
  /**
   * Sets a hard quota. MinIO rejects an object that alone reaches the quota, but counts the stored objects only after
   * its next scan. A quota of 1 byte therefore rejects every write that is not empty.
   */
  setQuota(bucket: string, bytes: number): Promise<void>;
  /** Creates a user who has only this IAM policy. */
  createUser(policy: object): Promise<S3Credentials>;
}

/** Name of the key in the server's built-in key management service. */
export const minioKmsKey = 'backup-key';

const credentials = { accessKeyId: 'root-key', secretAccessKey: 'root-s3cr3t-0f-the-test' };
const randomName = (kind: string) => `${kind}-${randomBytes(6).toString('hex')}`;

/** Starts a server, and resolves when its bucket accepts objects. */
export async function startMinio(): Promise<Minio> {
  const tools = await scriptModule<Record<'getMinio' | 'getMinioClient', () => Promise<string>>>('tools/s3Servers.mjs');
  const [program, adminProgram] = await Promise.all([tools.getMinio(), tools.getMinioClient()]);
  return await startOnFreePorts(1, ([port]) => start(program, adminProgram, `127.0.0.1:${port}`));
}

async function start(program: string, adminProgram: string, address: string): Promise<Minio> {
  const folder = mkdtempSync(join(tmpdir(), 'minio-'));
  const endpoint = `http://${address}`;
  const client = createPlainClient(endpoint, credentials);
  const env = {
    HOME: folder,
    MINIO_ROOT_USER: credentials.accessKeyId,
    MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
    MINIO_KMS_SECRET_KEY: `${minioKmsKey}:${randomBytes(32).toString('base64')}`,
    // The console would listen on every interface, and the update check would contact MinIO's site.
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
  };
  const administer = (...args: string[]) =>
    runAdminProgram(adminProgram, ['--quiet', '--config-dir', join(folder, 'mc'), ...args], {
      HOME: folder,
      // The client calls `getent` to find the home folder.
      PATH: process.env['PATH'],
      MC_HOST_test: `http://${credentials.accessKeyId}:${credentials.secretAccessKey}@${address}`,
    });
  const createBucket: Minio['createBucket'] = async ({ name = randomName('bucket'), isVersioned = false } = {}) => {
    await client.send(new CreateBucketCommand({ Bucket: name }));
    const versioning = { Bucket: name, VersioningConfiguration: { Status: 'Enabled' as const } };
    if (isVersioned) await client.send(new PutBucketVersioningCommand(versioning));
    return name;
  };
  const args = ['server', '--address', address, 'data'];
  const stop = await startStoreProcess({ program, args, env, folder, readyText: `API: ${endpoint}` }, () =>
    eventually(() => createBucket({ name: testBucket })),
  );
  return {
    endpoint,
    credentials,
    client,
    createBucket,
    setQuota: async (bucket, bytes) => void (await administer('quota', 'set', `test/${bucket}`, '--size', `${bytes}`)),
    async createUser(policy) {
      const name = randomName('user');
      const secretAccessKey = randomName('s3cr3t');
      writeFileSync(join(folder, name), JSON.stringify(policy));
      await administer('admin', 'user', 'add', 'test', name, secretAccessKey);
      await administer('admin', 'policy', 'create', 'test', name, join(folder, name));
      await administer('admin', 'policy', 'attach', 'test', name, '--user', name);
      return { accessKeyId: name, secretAccessKey };
    },
    stop: () => (client.destroy(), stop()),
  };
}
