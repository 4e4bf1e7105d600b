import { S3Client } from '@aws-sdk/client-s3';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { rootCertificates } from 'node:tls';
import { readSmallFile } from '../../disk/readJson';
import { getSystemAuthorities } from '../../disk/authorities/systemAuthorities';
import { BackupError, messageOf } from '../../errors';
import { createClientTlsContext } from '../../util/createClientTlsContext';
import type { S3Settings } from '../s3Settings';
import { readEnvironment, withProfiles } from './awsProfiles';
import { HttpTransport } from './httpTransport';
import { resolveCredentials } from './resolveCredentials';

export interface Connection {
  client: S3Client;
  region: string;
  /** Origin of a custom endpoint, or "Amazon S3". */
  service: string;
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
  const requestHandler = { ...agents, connectionTimeout: connectionTimeoutMs, socketTimeout: stallTimeoutMs };
  const client = new S3Client({
    ...common,
    requestHandler: new HttpTransport(agents, stallTimeoutMs),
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
  return { client, region, service };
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
    return createClientTlsContext({ ca: [...rootCertificates, ...(await getSystemAuthorities()).certificates] });
  }
  const ca = await readSmallFile(authoritiesFile, maxAuthoritiesBytes).catch((error: unknown) => {
    throw new BackupError('storageUnavailable', `the AWS CA bundle is not readable. ${messageOf(error)}`);
  });
  return createClientTlsContext({ ca });
}
