import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  PutBucketPolicyCommand,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { eventually } from '../eventually';
import { scriptModule } from '../scriptModule';
import { createPlainClient, startOnFreePorts, testBucket } from './storeProcess';

/** A real SeaweedFS on 127.0.0.1, with one bucket. */
export interface SeaweedFs {
  readonly endpoint: string;
  readonly pid: number | undefined;
  /** A plain client with every permission, for ground truth. */
  readonly client: S3Client;
  stop(): Promise<void>;
}

const keysOf = (name: string) => ({ accessKeyId: `${name}-key`, secretAccessKey: `${name}-s3cr3t/0f+the+test` });
export const identities = {
  admin: keysOf('admin'),
  /** Reads, writes and deletes, but cannot create buckets. */
  user: keysOf('user'),
  /** Reads and writes, but cannot delete. */
  appender: keysOf('appender'),
};

const denyDeletion = {
  Effect: 'Deny',
  Principal: 'arn:aws:iam::*:user/appender',
  Action: 's3:DeleteObject',
  Resource: `arn:aws:s3:::${testBucket}/*`,
};
const bucketPolicy = {
  Bucket: testBucket,
  Policy: JSON.stringify({ Version: '2012-10-17', Statement: [denyDeletion] }),
};

const credentialsOf = (name: keyof typeof identities) => [
  { accessKey: identities[name].accessKeyId, secretKey: identities[name].secretAccessKey },
];
const configuration = {
  identities: [
    { name: 'admin', credentials: credentialsOf('admin'), actions: ['Admin', 'Read', 'Write', 'List'] },
    { name: 'user', credentials: credentialsOf('user'), actions: ['Read', 'Write', 'List'] },
    { name: 'appender', credentials: credentialsOf('appender'), actions: ['Read', 'Write', 'List'] },
  ],
};

const parts = ['master', 'volume', 'filer', 's3'];
const portFlags = parts.flatMap((part) => [`-${part}.port`, `-${part}.port.grpc`]);

/** Starts a server, and resolves when its bucket accepts objects. */
export async function startSeaweedFs(): Promise<SeaweedFs> {
  const { getSeaweedFs } = await scriptModule<{ getSeaweedFs: () => Promise<string> }>('tools/seaweedfs.mjs');
  const program = await getSeaweedFs();
  return await startOnFreePorts(portFlags.length, (ports) => start(program, ports));
}

async function start(program: string, ports: number[]): Promise<SeaweedFs> {
  const folder = mkdtempSync(join(tmpdir(), 'seaweedfs-'));
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 's3.json'), JSON.stringify(configuration));
  const args = [
    ...['server', '-dir=data', '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.peers=none'],
    ...portFlags.map((flag, index) => `${flag}=${ports[index]}`),
    ...['-s3', '-s3.port.iceberg=0', '-s3.config=s3.json', '-filer.localSocket=f.sock', '-s3.localSocket=s.sock'],
    ...['-master.volumeSizeLimitMB=30000', '-volume.max=64', '-volume.preStopSeconds=0', '-volume.minFreeSpace=0'],
  ];
  const env = { HOME: folder, AWS_EC2_METADATA_DISABLED: 'true', WEED_MASTER_VOLUME_GROWTH_COPY_1: '1' };
  const child = spawn(program, args, { cwd: folder, env, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (bytes: Buffer) => (log = (log + bytes.toString()).slice(-100_000)));
  const kill = () => {
    child.kill('SIGKILL');
    // No option moves these sockets.
    for (const [index, part] of parts.entries())
      rmSync(`/tmp/seaweedfs-${part}-grpc-${ports[2 * index + 1]}.sock`, { force: true });
  };
  // The server must end before the runner's listener removes the temporary folder that it writes to.
  process.prependOnceListener('exit', kill);
  const closed = once(child, 'close').finally(() => process.off('exit', kill));
  const endpoint = `http://127.0.0.1:${ports[portFlags.indexOf('-s3.port')]}`;
  const client = createPlainClient(endpoint, identities.admin);
  const stop = async () => {
    client.destroy();
    kill();
    await closed;
    rmSync(folder, { recursive: true, force: true });
  };
  const hasExited = () => child.exitCode !== null || child.signalCode !== null;
  const send = (request: () => Promise<unknown>) => eventually(async () => hasExited() || (await request()));
  try {
    const probe = { Bucket: testBucket, Key: 'probe' };
    await eventually(() => {
      if (!hasExited() && !log.includes('Start Seaweed S3 API Server')) throw new Error('it is not listening');
    });
    await send(() => client.send(new CreateBucketCommand({ Bucket: testBucket })));
    await send(() => client.send(new PutBucketPolicyCommand(bucketPolicy)));
    // After its first object, version 4.18 blocks uploads until it has run for 15 seconds (seaweedfs#8777).
    for (const Body of ['first', 'second']) await send(() => client.send(new PutObjectCommand({ ...probe, Body })));
    await send(() => client.send(new DeleteObjectCommand(probe)));
    if (hasExited()) throw new Error('it exited');
    return { endpoint, pid: child.pid, client, stop };
  } catch (error) {
    await stop();
    throw new Error(`SeaweedFS did not start: ${String(error)}\n${log}`, { cause: error });
  }
}
