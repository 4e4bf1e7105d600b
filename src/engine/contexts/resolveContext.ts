import { isCancelled, toBackupError, BackupError } from '../errors';
import type { ConnectionSettings, Credentials, TlsSettings } from '../model';
import { throwIfAborted } from '../util/async/abort';
import { findMisplacedKeyProblem, findSubjectFieldProblem, findTlsProblem } from './checkContextFile';
import { invalidFieldError } from './contextFieldError';
import { selectCredentialFields, type ContextFile, type CredentialField } from './contextFile';
import { classifyFieldValue, parseNscUser } from './fieldValue';
import { runNsc, type NscProfile } from './secretProgram';
import { expandFileReference, readSecret, readTextFile, type SecretOptions } from './secretReference';
import { parseServerAddresses, parseSocksProxy, type ServerAddress } from './serverAddresses';
import { parseJwt, parseSeed, parseUserCredentials } from './userCredentials';

/** The fields whose values can expire. */
const renewableFields = ['creds', 'user_jwt', 'user_seed', 'token'] as const;

interface ResolveOptions {
  /**
   * The user's explicit consent to run the programs that this context refers to (`nsc`, `op://…`, `nsc://…`). Without
   * it, such a context is rejected with `notSupported` and `option` "allowPrograms".
   */
  allowPrograms?: boolean;
  /** Whether a secret or a certificate may come from a pipe, which can be read only once. */
  allowPipes?: boolean;
  /** Whether a path may be relative to the working directory, as in the NATS CLI. */
  allowRelativePaths?: boolean;
  /** If set, `creds` is optional, and this receives the error if it cannot be used. */
  onUnusableCreds?: (error: BackupError) => void;
  /** Environment variables. Default: `process.env`. */
  env?: NodeJS.ProcessEnv;
  /** Folder that `~` expands to. Default: the user's home folder. */
  home?: string;
  signal?: AbortSignal;
  /** Receives a warning for each setting that is not used. */
  warn?: (text: string) => void;
}

/**
 * Resolves a context file to connection settings. Secrets and certificates are read here, so that a thread can connect
 * without file access. Ignores the `NATS_…` environment variables, which belong to the NATS CLI.
 *
 * @throws BackupError `invalidContext` if the file is inconsistent or refers to something unreadable; `notSupported`
 * for the Windows certificate store, or for running a program without consent; `cancelled`
 */
export async function resolveContext(
  context: string,
  saved: ContextFile,
  options: ResolveOptions = {},
): Promise<ConnectionSettings> {
  throwIfAborted(options.signal, `Reading context "${context}"`);
  const secretOptions = { ...options, env: options.env ?? process.env };
  // The NATS CLI saves a certificate without its key, or the reverse, and then ignores it.
  const file = saved.cert && saved.key ? saved : { ...saved, cert: '', key: '' };
  rejectUnsupported(context, file);
  const problem = findMisplacedKeyProblem(saved) ?? findTlsProblem(file) ?? findSubjectFieldProblem(file);
  if (problem !== undefined) throw invalidFieldError(context, ...problem);
  const nsc = await lookUpNsc(context, file, secretOptions);
  const addresses = parseServerAddresses(file.url || (nsc?.service ?? []).join(','), context);
  const socksProxy = file.socks_proxy ? parseSocksProxy(file.socks_proxy, context) : undefined;
  const withNsc = { ...file, ...nscCredsOverride(file, nsc) };
  const fileCredentials = await readCredentials(context, withNsc, secretOptions);
  const tls = await readTls(context, file, addresses, secretOptions);
  const usable = selectAddressesWithSameCredentials(addresses);
  // The hosts are not named, because a password with a comma is parsed as several addresses.
  const unused = addresses.flatMap((address, index) => (usable.includes(address) ? [] : index + 1));
  if (unused.length > 0)
    options.warn?.(
      `Some addresses of "${context}" are not used (number ${unused.join(', ')}), because their credentials differ. Put the same credentials in all addresses or in none.`,
    );
  if (!saved.cert !== !saved.key)
    options.warn?.(`Context "${context}" sends no client certificate, because that needs both "cert" and "key".`);
  const credentials = withUrlCredentials(fileCredentials, usable);
  const credentialFiles = findCredentialFiles(withNsc, secretOptions);
  if (credentials.token !== fileCredentials.token) delete credentialFiles.token;
  if (credentials.jwt === undefined) delete credentialFiles.creds;
  return {
    context,
    ...listServers(usable),
    ...(socksProxy === undefined ? {} : { socksProxy }),
    credentials,
    ...(Object.keys(credentialFiles).length > 0 && { credentialFiles }),
    ...(tls === undefined ? {} : { tls }),
    ...(file.inbox_prefix ? { inboxPrefix: file.inbox_prefix } : {}),
    apiPrefix: apiPrefixOf(file),
  };
}

/**
 * Reads the credential files of resolved settings again. Never runs a program or reads a pipe.
 *
 * @throws BackupError `invalidContext`
 */
export async function readCredentialFiles({ context, credentialFiles }: ConnectionSettings): Promise<Credentials> {
  const credentials: Credentials = {};
  for (const field of renewableFields) {
    const path = credentialFiles?.[field];
    if (path === undefined) continue;
    const text = await readSecret(`file://${path}`, { context, field }, { env: {}, allowRelativePaths: true });
    // A file is empty for a moment while it is being rewritten.
    if (text !== '') Object.assign(credentials, parseCredentials(context, field, text));
  }
  return credentials;
}

function findCredentialFiles(file: ContextFile, options: SecretOptions) {
  const paths: ConnectionSettings['credentialFiles'] = {};
  for (const field of renewableFields.filter((each) => selectCredentialFields(file).includes(each))) {
    const source = classifyFieldValue(field, file[field] ?? '', options);
    if (source.kind === 'file') paths[field] = expandFileReference(source.path, options);
  }
  return paths;
}

function rejectUnsupported(context: string, file: ContextFile): void {
  if (!file.windows_cert_store) return;
  const message = `Context "${context}" uses the Windows certificate store ("windows_cert_store"), which is not supported.`;
  throw new BackupError('notSupported', `${message} The NATS CLI can connect with this context.`, { context });
}

/** Returns the distinct addresses. Behind a reverse proxy, several servers may differ only in their path. */
function listServers(addresses: ServerAddress[]): Pick<ConnectionSettings, 'servers' | 'webSocketPaths'> {
  const distinct = [
    ...new Map(addresses.map((each) => [`${each.host}:${each.port}${each.path ?? ''}`, each])).values(),
  ];
  const paths = distinct.flatMap(({ path }) => path ?? []);
  return {
    servers: distinct.map(({ host, port }) => `${host}:${port}`),
    ...(paths.length === 0 ? {} : { webSocketPaths: paths }),
  };
}

/** Runs `nsc` to get the credentials and, if `url` is empty, the servers. Does not run it if neither is needed. */
async function lookUpNsc(
  context: string,
  file: ContextFile,
  secretOptions: SecretOptions,
): Promise<NscProfile | undefined> {
  if (!file.nsc || (file.url && (file.user || file.creds))) return undefined;
  const found = parseNscUser(file.nsc);
  if (found.kind !== 'nsc') throw invalidFieldError(context, 'nsc', 'must have the format operator/account/user');
  return runNsc(found.user, { context, field: 'nsc' }, secretOptions);
}

/**
 * Returns a `creds` override with the credentials file that nsc reported, unless the context sets `creds` itself. The
 * `file://` prefix prevents nsc's output from triggering a program that the user did not approve.
 */
function nscCredsOverride(file: ContextFile, nsc: NscProfile | undefined): ContextFile {
  return file.creds || nsc?.userCreds === undefined ? {} : { creds: `file://${nsc.userCreds}` };
}

async function readCredentials(
  context: string,
  file: ContextFile,
  options: ResolveOptions & SecretOptions,
): Promise<Credentials> {
  const credentials: Credentials = file.user ? { user: file.user } : {};
  for (const field of selectCredentialFields(file)) {
    try {
      const text = await readSecret(file[field] ?? '', { context, field }, options);
      Object.assign(credentials, parseCredentials(context, field, text));
    } catch (error) {
      if (field !== 'creds' || !options.onUnusableCreds || isCancelled(error)) throw error;
      options.onUnusableCreds(toBackupError(error));
    }
  }
  return credentials;
}

/** Parses the credentials in the text that a field contains or refers to. */
function parseCredentials(context: string, field: CredentialField, text: string): Credentials {
  switch (field) {
    case 'password':
    case 'token':
      return { [field]: text };
    case 'creds': {
      const user = parseUserCredentials(text);
      if (user === undefined)
        throw invalidFieldError(context, 'creds', 'does not refer to a credentials file with a JWT and a seed');
      return { ...user };
    }
    case 'nkey':
    case 'user_seed': {
      const seed = parseSeed(text);
      if (seed !== undefined) return { seed };
      const problem = field === 'nkey' ? 'does not refer to a file with an NKEY seed' : 'is not an NKEY seed';
      throw invalidFieldError(context, field, problem);
    }
    case 'user_jwt': {
      const jwt = parseJwt(text);
      if (jwt === undefined) throw invalidFieldError(context, 'user_jwt', 'is not a JWT');
      return { jwt };
    }
  }
}

/**
 * Returns the addresses that have the first credentials in the URL. The official clients apply credentials per address,
 * but here all addresses share one set, and no server may receive another server's secret.
 */
function selectAddressesWithSameCredentials(addresses: ServerAddress[]): ServerAddress[] {
  const first = addresses.find(({ user, token }) => (user ?? token) !== undefined);
  return addresses.filter(
    ({ user, password, token }) => user === first?.user && password === first?.password && token === first?.token,
  );
}

/** Applies credentials embedded in the URL. As in the official clients, they replace all others except a JWT. */
function withUrlCredentials(fileCredentials: Credentials, addresses: ServerAddress[]): Credentials {
  const { user, password, token } = addresses[0] ?? {};
  const jwt =
    fileCredentials.jwt === undefined
      ? {}
      : { jwt: fileCredentials.jwt, ...(fileCredentials.seed === undefined ? {} : { seed: fileCredentials.seed }) };
  if (token !== undefined) return { token, ...jwt };
  if (user !== undefined) return { user, password: password ?? '', ...jwt };
  return fileCredentials;
}

/**
 * Reads the TLS settings. Returns undefined if the context does not request TLS, although the server may still require
 * it.
 */
async function readTls(
  context: string,
  file: ContextFile,
  addresses: ServerAddress[],
  secretOptions: SecretOptions,
): Promise<TlsSettings | undefined> {
  const hasTlsScheme = addresses.some(({ scheme }) => scheme === 'tls' || scheme === 'wss');
  if (!hasTlsScheme && !file.tls_first && !file.ca && !file.cert) return undefined;
  const tls: TlsSettings = { handshakeFirst: file.tls_first === true };
  for (const field of ['ca', 'cert', 'key'] as const) {
    const path = file[field];
    if (!path) continue;
    const text = await readTextFile(path, { context, field }, secretOptions);
    if (!text.includes('-----BEGIN ')) throw invalidFieldError(context, field, 'does not refer to a PEM file');
    tls[field] = text;
  }
  if (tls.key !== undefined && /-----BEGIN ENCRYPTED |Proc-Type: 4,ENCRYPTED/.test(tls.key)) {
    throw invalidFieldError(context, 'key', 'refers to a passphrase-protected key, which is not supported');
  }
  return tls;
}

function apiPrefixOf(file: ContextFile): string {
  if (file.jetstream_api_prefix) return file.jetstream_api_prefix.replace(/\.$/, '');
  return file.jetstream_domain ? `$JS.${file.jetstream_domain.replace(/\.$/, '')}.API` : '$JS.API';
}
