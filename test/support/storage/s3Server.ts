import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListMultipartUploadsCommand,
  paginateListObjectsV2,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { BackupError } from '../../../src/engine/errors';
import { parseS3Address } from '../../../src/engine/storage/address';
import type { S3Credentials, S3Settings, StorageAccess } from '../../../src/engine/storage/s3Settings';
import { configureStorage } from '../../../src/engine/storage/storageOf';
import { workerFile } from '../engine/engineRun';
import { repositoryRoot } from '../servers/tools';
import { identities } from './seaweedFs';
import { openSeaweedFs } from './sharedSeaweedFs';
import { testBucket, testRegion, type ObjectStore } from './storeProcess';

/** A real S3 server. Its `client` and the methods that access objects bypass the engine, and give ground truth. */
export interface S3Server<Store extends ObjectStore = ObjectStore> {
  /** The running server. */
  readonly store: Store;
  readonly endpoint: string;
  readonly credentials: S3Credentials;
  /** Keys that can list, read and write, but not delete. Only SeaweedFS has them. */
  readonly credentialsWithoutDelete: S3Credentials;
  /** Environment variables that direct a child process to this server, and away from the developer's AWS files. */
  readonly env: Record<string, string>;
  readonly client: S3Client;
  /** Returns {@link env} with another endpoint, such as that of a proxy, or with other keys. */
  envWith(changes: Pick<S3Settings, 'endpoint' | 'credentials'>): Record<string, string>;
  /** Changes the settings of the engine in this process until the test ends. */
  useSettings(changes: S3Settings): void;
  /** Returns an unused `s3://bucket/prefix`, by default in the bucket that every server has. */
  newLocation(bucket?: string): Promise<string>;
  /** Returns the keys below a folder, relative to it. */
  keys(folder: string): Promise<string[]>;
  /** Returns the whole keys of the unfinished multipart uploads below a folder. */
  unfinishedUploads(folder: string): Promise<string[]>;
  get(path: string): Promise<Buffer>;
  put(path: string, content: string | Buffer): Promise<void>;
  delete(path: string): Promise<void>;
}

/** Directs the engine in this process to SeaweedFS during the suite. Call this inside a `describe`. */
export function useS3Server(): S3Server {
  const s3 = useObjectStore(async () => ({ ...(await openSeaweedFs()), credentials: identities.user }));
  // These keys are constant, so a suite can use them before the server has started.
  return Object.defineProperty(s3, 'credentials', { value: identities.user });
}

/**
 * Starts a server for the suite, such as `startMinio` or `startGarage`, and directs the engine in this process to it.
 * Call this inside a `describe`.
 */
export function useObjectStore<Store extends ObjectStore>(start: () => Promise<Store>): S3Server<Store> {
  let running: Store | undefined;
  let changedSettings: S3Settings = {};
  const server = () => running ?? assertStarted();
  const access: StorageAccess = {
    workerFile,
    settingsOf: () =>
      Promise.resolve({
        endpoint: server().endpoint,
        region: testRegion,
        credentials: server().credentials,
        ...changedSettings,
      }),
    approveProgram: (command) => Promise.reject(new BackupError('storageDenied', `${command} is not allowed.`)),
  };
  before(async () => {
    running = await start();
    configureStorage(access);
  });
  afterEach(() => void (changedSettings = {}));
  after(async () => {
    configureStorage(undefined);
    await running?.stop();
  });
  const envWith: S3Server['envWith'] = ({ endpoint = server().endpoint, credentials = server().credentials }) =>
    buildS3Env(endpoint, credentials);
  return {
    get endpoint() {
      return server().endpoint;
    },
    get env() {
      return envWith({});
    },
    get client() {
      return server().client;
    },
    get store() {
      return server();
    },
    get credentials() {
      return server().credentials;
    },
    credentialsWithoutDelete: identities.appender,
    envWith,
    useSettings: (changes) => void (changedSettings = changes),
    newLocation: (bucket = testBucket) => Promise.resolve(`s3://${bucket}/test-${randomBytes(6).toString('hex')}`),
    async keys(folder) {
      const { Bucket, Key } = objectOf(folder);
      const keys: string[] = [];
      for await (const { Contents = [] } of paginateListObjectsV2(
        { client: server().client },
        { Bucket, Prefix: `${Key}/` },
      )) {
        keys.push(...Contents.map((each) => (each.Key ?? '').slice(Key.length + 1)));
      }
      return keys.sort();
    },
    async unfinishedUploads(folder) {
      const { Bucket, Key } = objectOf(folder);
      const { Uploads = [] } = await server().client.send(
        new ListMultipartUploadsCommand({ Bucket, Prefix: `${Key}/` }),
      );
      return Uploads.map((each) => each.Key ?? '');
    },
    async get(path) {
      const { Body } = await server().client.send(new GetObjectCommand(objectOf(path)));
      return Buffer.from((await Body?.transformToByteArray()) ?? []);
    },
    put: async (path, Body) => void (await server().client.send(new PutObjectCommand({ ...objectOf(path), Body }))),
    delete: async (path) => void (await server().client.send(new DeleteObjectCommand(objectOf(path)))),
  };
}

/** Returns the variables that direct a child process to a server, and away from the developer's AWS files. */
export function buildS3Env(endpoint: string, credentials: S3Credentials): Record<string, string> {
  return {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'false',
    AWS_REGION: testRegion,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_SESSION_TOKEN: '',
    AWS_PROFILE: '',
    AWS_CONFIG_FILE: join(repositoryRoot, 'out', 'no-aws-config'),
    AWS_SHARED_CREDENTIALS_FILE: join(repositoryRoot, 'out', 'no-aws-credentials'),
    AWS_EC2_METADATA_DISABLED: 'true',
  };
}

export function objectOf(path: string): { Bucket: string; Key: string } {
  const { bucket, key } = parseS3Address(path);
  return { Bucket: bucket, Key: key };
}

function assertStarted(): never {
  throw new Error('The S3 server is available only in hooks and tests.');
}
