import { utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PutObjectCommand } from '@aws-sdk/client-s3';
import { createCertificate } from '../../support/servers/network/certificates';
import { startHttpProxy, startTlsFront } from '../../support/servers/network/httpProxy';
import { startRelay } from '../../support/servers/network/relay';
import { createArchiveRules } from '../../support/storage/archiveMock';
import { startFaultyProxy } from '../../support/storage/faultyProxy';
import { startMinio } from '../../support/storage/minio';
import { buildS3Env, objectOf } from '../../support/storage/s3Server';
import { testBucket } from '../../support/storage/storeProcess';
import type { History } from './locationCases';

/** The storage of a location and its copy. */
export interface Store {
  /** The path or address below which the locations are. */
  root: string;
  /** The variables with which the tool reaches the storage. */
  env: NodeJS.ProcessEnv;
  /** Replaces the content of an existing file. */
  overwrite(path: string, content: string): Promise<void>;
  /** Moves a set to an archive storage class, if there is one. */
  archive?(set: string): void;
  /** Runs a command under the faults of the network. */
  disturb<T>(command: () => Promise<T>): Promise<T>;
  close(): Promise<void>;
}

/** Number of the request of each command at which the direct route is down for a moment. */
const interruptedRequest = 3;
const outageMs = 1000;

export function openFolder(home: string): Store {
  return {
    root: home,
    env: {},
    async overwrite(path, content) {
      await writeFile(path, content, { flag: 'r+' });
      // A change within seconds of the backup is not noticed, so the result would depend on the speed of the run.
      const later = new Date(Date.now() + 60_000);
      await utimes(path, later, later);
    },
    disturb: (command) => command(),
    close: () => Promise.resolve(),
  };
}

/** Starts MinIO behind TLS, because only `https` endpoints use a proxy. */
export async function openBucket(home: string, network: History['network']): Promise<Store> {
  const minio = await startMinio();
  const authority = createCertificate('authority');
  await writeFile(join(home, 'ca.pem'), authority.cert);
  const certificate = createCertificate('s3', { issuer: authority, names: ['127.0.0.1'] });
  const faults = await startFaultyProxy(minio.endpoint);
  const front = await startTlsFront(certificate, new URL(faults.endpoint).host);
  const link = await startRelay({ target: front.address });
  const proxy = await startHttpProxy();
  const { host } = new URL(link.url);
  proxy.routes.set(host, host);

  const { hook, archive } = createArchiveRules();
  faults.inject(hook);
  return {
    root: `s3://${testBucket}`,
    env: {
      ...buildS3Env(`https://${host}`, minio.credentials),
      AWS_CA_BUNDLE: join(home, 'ca.pem'),
      ...(network.includes('proxy') && { HTTPS_PROXY: `http://${proxy.address}`, NO_PROXY: '', no_proxy: '' }),
    },
    overwrite: async (path, Body) => void (await minio.client.send(new PutObjectCommand({ ...objectOf(path), Body }))),
    archive,
    async disturb(command) {
      let outage: Promise<void> | undefined;
      faults.inject((request) => {
        if (network !== 'a steady link' && request.number === interruptedRequest) outage = link.dropFor(outageMs);
        return hook(request);
      });
      return await command().finally(() => outage);
    },
    async close() {
      await link.cut();
      for (const each of [proxy, front, faults, minio]) await each.stop();
    },
  };
}
