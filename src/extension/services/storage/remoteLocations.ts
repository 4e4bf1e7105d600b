import { AsyncLocalStorage } from 'node:async_hooks';
import { workspace } from 'vscode';
import {
  BackupError,
  testLocation,
  type LocationTestResult,
  type S3Credentials,
  type S3Settings,
  type StorageAccess,
} from '../../../engine';
import { escapeInvisible, parseJson, parseS3Address, rememberSecrets } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { ProgramConsent } from '../contexts/programConsent';
import type { RefreshRequests } from '../refreshRequests';
import type { CachedSecrets } from './cachedSecrets';
import { currentRun } from './currentRun';
import {
  describeUnknownLocation,
  findLocation,
  readLocations,
  writeLocation,
  type RemoteLocation,
} from './locationSetting';

/** The stored access keys of a location, and the endpoint that they were entered for. */
interface CredentialsRecord {
  endpoint: string;
  credentials: S3Credentials;
}

/** Asks the user whether a credential program may run. */
type ConfirmProgram = (command: string) => Promise<boolean>;

/** Gives the engine access to the user's locations in object storage, and to no other bucket. */
export class RemoteLocations implements StorageAccess {
  /** The unsaved settings of a connection test. They never apply to a concurrent operation on the same location. */
  private readonly testedSettings = new AsyncLocalStorage<S3Settings>();
  /** The consent prompts of the connection tests in progress, by bucket. */
  private readonly consentPrompts = new Map<string, ConfirmProgram>();

  constructor(
    readonly workerFile: string,
    private readonly secrets: CachedSecrets,
    private readonly consent: ProgramConsent,
    private readonly requests: RefreshRequests,
  ) {}

  async settingsOf(path: string): Promise<S3Settings> {
    const tested = this.testedSettings.getStore();
    if (tested !== undefined) return tested;
    const location = requireLocation(path);
    return toS3Settings(location, await this.readCredentials(location));
  }

  currentRun(): AbortSignal | undefined {
    return currentRun.getStore();
  }

  async approveProgram(command: string, path: string): Promise<void> {
    const bucket = bucketAddressOf(path);
    if (this.consent.isAllowed(bucket, [command])) return;
    if (await this.consentPrompts.get(bucket)?.(command)) return await this.consent.allow(bucket, [command]);
    const text = t(
      'The AWS profile of {0} runs a program that you have not allowed: {1}. Run "Update Location Credentials…" to allow it.',
      bucket,
      escapeInvisible(command),
    );
    throw new BackupError('storageDenied', text);
  }

  /**
   * Tests a location that does not need to be saved.
   *
   * @throws BackupError if the location cannot be listed.
   */
  async test(
    location: RemoteLocation,
    credentials: S3Credentials | undefined,
    confirmProgram: ConfirmProgram,
    signal?: AbortSignal,
  ): Promise<LocationTestResult> {
    rememberSecrets([credentials?.secretAccessKey, credentials?.sessionToken]);
    this.consentPrompts.set(bucketAddressOf(location.url), confirmProgram);
    try {
      return await this.testedSettings.run(toS3Settings(location, credentials), () =>
        testLocation(location.url, signal),
      );
    } finally {
      this.consentPrompts.delete(bucketAddressOf(location.url));
    }
  }

  /** Saves a location with its access keys. Without `credentials`, deletes the keys that were stored for it. */
  async save(location: RemoteLocation, credentials: S3Credentials | undefined): Promise<void> {
    const record: CredentialsRecord | undefined = credentials && { endpoint: location.endpoint ?? '', credentials };
    await this.secrets.set(secretKeyOf(location.url), record && JSON.stringify(record));
    await writeLocation(location.url, location);
    this.requests.request();
  }

  /** Removes a location with its access keys and its consent to programs. Sends no request to the bucket. */
  async remove(url: string): Promise<void> {
    await writeLocation(url);
    await this.secrets.set(secretKeyOf(url), undefined);
    const bucket = bucketAddressOf(url);
    if (!readLocations().some((each) => bucketAddressOf(each.url) === bucket)) await this.consent.forget(bucket);
  }

  /** @throws BackupError `storageDenied` if the keys were entered for another endpoint. */
  private async readCredentials(location: RemoteLocation): Promise<S3Credentials | undefined> {
    const { url, endpoint = '', profile, instanceMetadata } = location;
    const stored = profile || instanceMetadata ? undefined : await this.secrets.get(secretKeyOf(url));
    if (stored === undefined) return undefined;
    const record = parseJson(stored) as unknown as CredentialsRecord;
    rememberSecrets([record.credentials.secretAccessKey, record.credentials.sessionToken]);
    if (record.endpoint === endpoint) return record.credentials;
    const text = t(
      'The access keys of {0} were not sent, because its endpoint has changed since you entered them. Run "Update Location Credentials…".',
      url,
    );
    throw new BackupError('storageDenied', text);
  }
}

function toS3Settings(location: RemoteLocation, credentials: S3Credentials | undefined): S3Settings {
  const {
    endpoint,
    region,
    pathStyle,
    profile,
    instanceMetadata: usesInstanceMetadata,
    serverSideEncryption,
    kmsKeyId,
  } = location;
  const fields = { endpoint, region, pathStyle, profile, usesInstanceMetadata, serverSideEncryption, kmsKeyId };
  return { ...fields, credentials, ...readProxySettings() };
}

/** Returns VS Code's proxy settings. VS Code applies them only to the extension host's main thread, not to workers. */
function readProxySettings(): Pick<S3Settings, 'proxy' | 'noProxy' | 'skipsProxyForLoopback'> {
  const http = workspace.getConfiguration('http');
  const proxy = http.get<unknown>('proxy');
  const noProxy = http.get<unknown>('noProxy');
  return {
    proxy: (typeof proxy === 'string' && proxy.trim()) || undefined,
    noProxy: (Array.isArray(noProxy) && noProxy.join(',')) || undefined,
    skipsProxyForLoopback: true,
  };
}

/** @throws BackupError `storageDenied`, which the engine never mistakes for a missing file or for damage. */
function requireLocation(path: string): RemoteLocation {
  const location = findLocation(path);
  if (location === undefined)
    throw new BackupError('storageDenied', describeUnknownLocation(path), { steps: [{ kind: 'addBackupLocation' }] });
  return location;
}

/** Returns `s3://bucket`. Consent applies to a bucket, because its locations share their resolved credentials. */
function bucketAddressOf(path: string): string {
  return `s3://${parseS3Address(path).bucket}`;
}

function secretKeyOf(url: string): string {
  return `location:${url}`;
}
