import { readdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { messageOf } from '../../errors';
import { omitExpired, splitCertificates } from './certificates';
import { hasPlatformStore, readPlatformAuthorities } from './platformAuthorities';
import { readSmallFile } from '../readJson';

/** The certificate authorities that this computer trusts in addition to those built into Node. */
interface SystemAuthorities {
  /** Certificates in PEM format. */
  certificates: string[];
  /** One sentence for each path from an environment variable that provided no certificates. */
  problems: string[];
}

/** Bundles of the Linux distributions, in the order of Go's crypto/x509. Only the first readable one is used. */
const defaultFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const defaultFolders = ['/etc/ssl/certs', '/etc/pki/tls/certs'];
const maxFileBytes = 16 * 1024 * 1024;
/** Key under which worker threads inherit the result from the thread that starts them. */
const inheritanceKey = 'jetstream-backup.systemAuthorities';

let cached: Promise<SystemAuthorities> | undefined;

/**
 * Returns the authorities that were last read. The first call reads only the system's bundle and the paths in the
 * environment, because a server may be waiting for the TLS handshake, by default for 2 seconds. Never rejects.
 */
export function getSystemAuthorities(): Promise<SystemAuthorities> {
  const inherited = getEnvironmentData(inheritanceKey) as SystemAuthorities | undefined;
  return (cached ??= inherited === undefined ? readAuthorities(false) : Promise.resolve(inherited));
}

/** Reads all sources again, including the system's folders or the store of macOS or Windows. Never rejects. */
export async function reloadSystemAuthorities(): Promise<SystemAuthorities> {
  const authorities = await readAuthorities(true);
  cached = Promise.resolve(authorities);
  return authorities;
}

/**
 * Returns whether each of the system's certificates is trusted even if it is not a root, as in the NATS CLI. The stores of
 * macOS and Windows also contain intermediate certificates that are not trusted on their own.
 */
export function trustsSystemIntermediates(): boolean {
  return !hasPlatformStore();
}

async function readAuthorities(includesSlowSources: boolean): Promise<SystemAuthorities> {
  const { SSL_CERT_FILE: file, SSL_CERT_DIR: folders, NODE_EXTRA_CA_CERTS: nodeFile } = process.env;
  const certificates: Set<string> = new Set();
  const problems: string[] = [];
  /** Adds the certificates that `read` returns. Returns whether there were any. */
  const add = async (read: (path: string) => Promise<string[]>, path: string, variable?: string) => {
    try {
      const found = await read(path);
      for (const certificate of found) certificates.add(certificate);
      if (found.length > 0) return true;
      if (variable !== undefined) problems.push(`${variable} names ${path}, which contains no PEM certificate.`);
    } catch (error) {
      if (variable !== undefined) problems.push(`${variable} was ignored: ${messageOf(error)}`);
    }
    return false;
  };
  if (file) await add(readFileCertificates, file, 'SSL_CERT_FILE');
  else if (!hasPlatformStore()) for (const path of defaultFiles) if (await add(readFileCertificates, path)) break;
  if (folders) for (const path of folders.split(delimiter)) await add(readFolderCertificates, path, 'SSL_CERT_DIR');
  else if (includesSlowSources && !hasPlatformStore())
    for (const path of defaultFolders) await add(readFolderCertificates, path);
  // Node.js can drop these certificates from a TLS context as soon as another authority is added to it.
  if (nodeFile) await add(readFileCertificates, nodeFile);
  if (includesSlowSources) for (const certificate of readPlatformAuthorities()) certificates.add(certificate);
  // Omit Node's own authorities, because parsing them again would block the thread at every connection.
  for (const certificate of rootCertificates.flatMap(splitCertificates)) certificates.delete(certificate);
  const authorities = { certificates: await omitExpired(certificates), problems };
  setEnvironmentData(inheritanceKey, authorities);
  return authorities;
}

async function readFileCertificates(path: string): Promise<string[]> {
  return splitCertificates((await readSmallFile(path, maxFileBytes)).toString('latin1'));
}

async function readFolderCertificates(folder: string): Promise<string[]> {
  const names = await readdir(folder);
  const certificates: string[][] = [];
  for (const name of names) certificates.push(await readFileCertificates(join(folder, name)).catch(() => []));
  return certificates.flat();
}
