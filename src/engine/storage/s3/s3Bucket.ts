import { S3Client } from '@aws-sdk/client-s3';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent, type AgentOptions } from 'node:https';
import { rootCertificates } from 'node:tls';
import { omitExpiredFromBundle } from '../../disk/authorities/certificates';
import {
  getSystemAuthorities,
  reloadSystemAuthorities,
  trustsSystemIntermediates,
} from '../../disk/authorities/systemAuthorities';
import { readSmallFile } from '../../disk/readJson';
import { BackupError, isBackupError, messageOf } from '../../errors';
import { raceWithAbort, throwIfAborted } from '../../util/async/abort';
import { retry } from '../../util/async/retry';
import { Semaphore } from '../../util/async/semaphore';
import { createClientTlsContext } from '../../util/createClientTlsContext';
import type { S3Settings } from '../s3Settings';
import { readProxySetting } from '../proxySetting';
import { isStorageFailure, type StoredFile } from '../storage';
import { omitOperationId } from './commandHeaders';
import { diagnoseFailure, ProxyError, toStorageError, type S3Action } from './diagnoseFailure';
import { HttpTransport, StallError } from './httpTransport';
import type { ProxyTransport } from './proxyTransport';
import { readEnvironment, resolveCredentials, withProfiles } from './resolveCredentials';
import type { RunPatience } from './runPatience';

/** The object or prefix that a call of the storage concerns. */
export interface S3Call {
  bucket: S3Bucket;
  key: string;
  /** The address, for error messages. */
  path: string;
  signal: AbortSignal;
  /** Present if the call belongs to a run. */
  patience?: RunPatience | undefined;
  /** The version to read instead of the current one, and its entry in the listing. */
  version?: { id: string; file: StoredFile };
}

/** Attempts for one request, unless its run waits for the end of an outage. */
const maxAttempts = 7;
/** Attempts for a service that has never replied, whose address is probably wrong. */
const minAttempts = 2;
/**
 * Attempts that may stall. Each has already waited long, so a stalled upload can take about 16 minutes to fail. No limit
 * depends on how long a transfer takes.
 */
const maxStalledAttempts = 3;
const firstRetryDelayMs = 100;
const maxRetryDelayMs = 3200;

const requestSlots = new Semaphore(64);

/** A bucket and the client that reaches it. Retries here instead of in the SDK, which does not retry a failed body. */
export class S3Bucket {
  /** Whether listings request the restore status: `needed` after an archived object was listed, unless `rejected`. */
  restoreStatus: 'unneeded' | 'needed' | 'rejected' = 'unneeded';
  /** Whether the service has required the encryption headers in every request of an upload in parts. */
  repeatsEncryption = false;
  private connection: Promise<Connection> | undefined;
  /** The region that the service redirected to. */
  private region: string | undefined;
  private hasReplied = false;

  constructor(
    readonly name: string,
    readonly settings: S3Settings,
    private readonly approveProgram: (command: string) => Promise<void>,
  ) {}

  /**
   * Calls `attempt` until it succeeds, fails permanently, or has used up its retries. `attempt` must be repeatable, and
   * must consume the response body.
   *
   * @param hasProgressed Returns whether the failed attempt achieved enough to restart the count of attempts.
   * @throws BackupError `storageDenied`, `storageUnavailable`, `cancelled`, or the BackupError of `attempt`.
   */
  async request<T>(
    { path, signal, patience }: S3Call,
    action: S3Action,
    attempt: (client: S3Client, options: { abortSignal: AbortSignal }) => Promise<T>,
    hasProgressed = () => false,
  ): Promise<T> {
    const what = `Accessing ${path}`;
    throwIfAborted(signal, what);
    const silence = patience?.findRecentSilence();
    if (silence !== undefined) throw toStorageError(silence.error, action, path, silence.service);
    let failures = 0;
    let renewals = 0;
    let stalls = 0;
    let firstFailureTime = 0;
    let connecting: Promise<Connection> | undefined;
    let connection: Connection | undefined;
    const tryOnce = async () => {
      throwIfAborted(signal, what);
      connection = undefined;
      const { client } = (connection = await (connecting = this.connect()));
      // Credentials are resolved separately, because a signal cannot interrupt that, and a prompt may be open.
      await raceWithAbort(client.config.credentials(), signal, what);
      const result = await requestSlots.run(() => attempt(client, { abortSignal: signal }));
      this.hasReplied = true;
      patience?.recordSuccess();
      return result;
    };
    const shouldRetry = async (error: unknown) => {
      if (signal.aborted) return false;
      // An error such as that of a missing file shows a working service.
      if (isBackupError(error) && !isStorageFailure(error)) patience?.recordSuccess();
      const diagnosis = diagnoseFailure(error, action);
      const { region, recovery } = diagnosis;
      const isMoved = region !== undefined && region !== connection?.region;
      if (isMoved) this.region = region;
      if (recovery === 'trust' && renewals === 0) await reloadSystemAuthorities();
      const isRenewable = isMoved || recovery === 'renew' || recovery === 'trust';
      // The next client reads the AWS files again, which the user may have corrected.
      const isStale = isRenewable || isCredentialFailure(error) || connection === undefined;
      if (isStale && this.connection === connecting) this.connection = undefined;
      if (isRenewable) return ++renewals <= (isMoved ? 2 : 1);
      if (recovery === 'none') return false;
      if (hasProgressed()) {
        failures = stalls = 0;
        patience?.recordSuccess();
      }
      if (++failures === 1) firstFailureTime = performance.now();
      if (error instanceof StallError && error.wasConnected) stalls++;
      const limit = recovery === 'reconnect' && !this.hasReplied ? minAttempts : maxAttempts;
      const shouldWait = patience?.shouldWait(diagnosis, firstFailureTime) ?? false;
      return (failures < limit || shouldWait) && stalls < maxStalledAttempts;
    };
    const delayMs = () =>
      Math.min(firstRetryDelayMs * 2 ** (failures - 1), maxRetryDelayMs) * (0.5 + Math.random() / 2);
    try {
      return await retry(tryOnce, { shouldRetry, delayMs, abort: { signal, what } });
    } catch (error) {
      throwIfAborted(signal, what);
      // Any other error is about this request alone, even if a concurrent request found the proxy silent.
      if (connection?.proxy?.isSilent && (error instanceof ProxyError || isCredentialFailure(error)))
        patience?.recordSilentProxy({ error, service: connection.service });
      throw toStorageError(error, action, path, connection?.service);
    }
  }

  /** Returns whether TLS protects the replies of the service. */
  async usesTls(): Promise<boolean> {
    return !(await this.connect()).service.startsWith('http:');
  }

  private connect(): Promise<Connection> {
    const settings = { ...this.settings, region: this.region ?? this.settings.region };
    return (this.connection ??= createClient(settings, this.approveProgram));
  }
}

function isCredentialFailure(error: unknown): boolean {
  return isBackupError(error) && error.code === 'storageDenied';
}

interface Connection {
  client: S3Client;
  region: string;
  /** Origin of a custom endpoint, or "Amazon S3". */
  service: string;
  /** Undefined if no proxy is set. */
  proxy: ProxyTransport | undefined;
}

/** Timeout in milliseconds for connecting to STS or SSO. */
const connectionTimeoutMs = 5000;
const defaultStallTimeoutMs = 15_000;
const maxAuthoritiesBytes = 16 * 1024 * 1024;
/** `timeout` closes idle connections. */
const agentOptions = { keepAlive: true, timeout: 60_000 };

/**
 * Creates a client from the settings, the standard AWS variables and the profile, in that order. Sends no request.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function createClient(
  settings: S3Settings,
  approveProgram: (command: string) => Promise<void>,
): Promise<Connection> {
  const { profile, all } = await withProfiles(settings, (profiles) => Promise.resolve(profiles));
  const ignoresEndpoints =
    readEnvironment('AWS_IGNORE_CONFIGURED_ENDPOINT_URLS') ?? profile['ignore_configured_endpoint_urls'];
  const configuredEndpoint =
    readEnvironment('AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL') ??
    all[`services.${profile['services']}`]?.['s3.endpoint_url'] ??
    profile['endpoint_url'];
  // Keys that were saved for Amazon S3 must not follow a variable to another service.
  const usesConfiguredEndpoint = ignoresEndpoints !== 'true' && settings.credentials === undefined;
  const endpoint = settings.endpoint ?? (usesConfiguredEndpoint ? configuredEndpoint : undefined);
  const service = endpoint === undefined ? 'Amazon S3' : parseOrigin(endpoint);
  const region =
    settings.region ?? readEnvironment('AWS_REGION', 'AWS_DEFAULT_REGION') ?? profile['region'] ?? 'us-east-1';
  const authoritiesFile = readEnvironment('AWS_CA_BUNDLE') ?? profile['ca_bundle'];
  const tls = service.startsWith('http:') ? {} : { secureContext: await createTlsContext(authoritiesFile) };
  const agents = { httpAgent: new HttpAgent(agentOptions), httpsAgent: new HttpsAgent({ ...agentOptions, ...tls }) };
  const stallTimeoutMs = settings.stallTimeoutMs ?? defaultStallTimeoutMs;
  // Without a region and a mode, the SDK would ask the instance metadata service for them.
  const common = { region, defaultsMode: 'standard' as const };
  const direct = new HttpTransport(agents, stallTimeoutMs);
  const proxy = await createProxyTransport(settings, direct, { ...agentOptions, ...tls }, stallTimeoutMs);
  // For STS and SSO. The providers of instance and container credentials have their own, direct connections.
  const requestHandler = proxy ?? {
    ...agents,
    connectionTimeout: connectionTimeoutMs,
    socketTimeout: stallTimeoutMs,
  };
  const client = new S3Client({
    ...common,
    requestHandler: proxy ?? direct,
    ...(endpoint !== undefined && { endpoint }),
    ...(settings.profile !== undefined && { profile: settings.profile }),
    ignoreConfiguredEndpointUrls: true,
    forcePathStyle: settings.pathStyle ?? endpoint !== undefined,
    credentials: () => resolveCredentials(settings, { ...common, requestHandler }, approveProgram),
    maxAttempts: 1,
    // Many S3-compatible services reject the SDK's default checksums. Uploads carry Content-MD5 instead.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
    // Sets are named and retained by this computer's clock, so a wrong clock must be reported instead of compensated.
    disableClockSkewCorrection: true,
  });
  omitOperationId(client);
  return { client, region, service, proxy };
}

/** Returns undefined, and loads no code, if no proxy is set. */
async function createProxyTransport(
  settings: S3Settings,
  direct: HttpTransport,
  options: AgentOptions,
  stallTimeoutMs: number,
): Promise<ProxyTransport | undefined> {
  const setting = readProxySetting(settings);
  if (setting === undefined) return undefined;
  const { ProxyTransport } = await import('./proxyTransport.js');
  return new ProxyTransport(setting, direct, options, stallTimeoutMs);
}

function parseOrigin(endpoint: string): string {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && url.username + url.password === '') return url.origin;
  // The endpoint is not quoted, because it may contain credentials.
  const text = 'the endpoint is not valid. Write it as https://host or https://host:port, without credentials.';
  throw new BackupError('storageUnavailable', text);
}

async function createTlsContext(authoritiesFile: string | undefined) {
  if (authoritiesFile === undefined) {
    const ca = [...rootCertificates, ...(await getSystemAuthorities()).certificates];
    return createClientTlsContext({ ca, allowPartialTrustChain: trustsSystemIntermediates() });
  }
  const ca = await readSmallFile(authoritiesFile, maxAuthoritiesBytes).catch((error: unknown) => {
    throw new BackupError('storageUnavailable', `the AWS CA bundle is not readable. ${messageOf(error)}`);
  });
  return createClientTlsContext({ ca: await omitExpiredFromBundle(String(ca)), allowPartialTrustChain: true });
}
