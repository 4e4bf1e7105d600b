import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../eventually';
import { scriptModule } from '../scriptModule';
import {
  createPlainClient,
  runAdminProgram,
  startOnFreePorts,
  startStoreProcess,
  testBucket,
  testRegion,
  type ObjectStore,
} from './storeProcess';

/** A real Garage with one node. Garage has neither versioning nor policies. */
export interface Garage extends ObjectStore {
  /** Creates a bucket, by default with a random name, and returns the name. */
  createBucket(name?: string): Promise<string>;
  setQuota(bucket: string, quota: { bytes: number } | { objects: number }): Promise<void>;
}

const randomHex = (bytes: number) => randomBytes(bytes).toString('hex');

/** Starts a server, and resolves when its bucket accepts objects. */
export async function startGarage(): Promise<Garage> {
  const { getGarage } = await scriptModule<{ getGarage: () => Promise<string> }>('tools/s3Servers.mjs');
  const program = await getGarage();
  return await startOnFreePorts(2, (ports) => start(program, ports));
}

async function start(program: string, [s3Port, rpcPort]: number[]): Promise<Garage> {
  const folder = mkdtempSync(join(tmpdir(), 'garage-'));
  const env = { HOME: folder, GARAGE_CONFIG_FILE: join(folder, 'garage.toml') };
  const configuration = [
    `metadata_dir = ${JSON.stringify(join(folder, 'meta'))}`,
    `data_dir = ${JSON.stringify(join(folder, 'data'))}`,
    'replication_factor = 1',
    `rpc_bind_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_public_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_secret = "${randomHex(32)}"`,
    '[s3_api]',
    `s3_region = "${testRegion}"`,
    `api_bind_addr = "127.0.0.1:${s3Port}"`,
  ];
  writeFileSync(env.GARAGE_CONFIG_FILE, configuration.join('\n'));
  const credentials = { accessKeyId: `GK${randomHex(12)}`, secretAccessKey: randomHex(32) };
  const administer = (...args: string[]) => runAdminProgram(program, args, env);
  const createBucket = async (name = `bucket-${randomHex(6)}`) => {
    await administer('bucket', 'create', name);
    await administer('bucket', 'allow', name, '--read', '--write', '--owner', '--key', credentials.accessKeyId);
    return name;
  };
  const readyText = 'S3 API server listening';
  const stop = await startStoreProcess({ program, args: ['server'], env, folder, readyText }, async () => {
    const [node = ''] = (await administer('node', 'id', '--quiet')).split('@');
    await eventually(() => administer('layout', 'assign', node, '--zone', 'test', '--capacity', '10G'));
    await administer('layout', 'apply', '--version', '1');
    await administer('key', 'import', '--yes', credentials.accessKeyId, credentials.secretAccessKey);
    await createBucket(testBucket);
  });
  const endpoint = `http://127.0.0.1:${s3Port}`;
  const client = createPlainClient(endpoint, credentials);
  return {
    endpoint,
    credentials,
    client,
    createBucket,
    async setQuota(bucket, quota) {
      const limit = 'bytes' in quota ? `--max-size=${quota.bytes}` : `--max-objects=${quota.objects}`;
      await administer('bucket', 'set-quotas', bucket, limit);
    },
    stop: () => (client.destroy(), stop()),
  };
}
