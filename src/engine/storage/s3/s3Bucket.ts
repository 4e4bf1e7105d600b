import type { S3Client } from '@aws-sdk/client-s3';
import { reloadSystemAuthorities } from '../../disk/authorities/systemAuthorities';
import { isBackupError } from '../../errors';
import { raceWithAbort, throwIfAborted } from '../../util/async/abort';
import { retry } from '../../util/async/retry';
import { Semaphore } from '../../util/async/semaphore';
import type { S3Settings } from '../s3Settings';
import type { StoredFile } from '../storage';
import { createClient, type Connection } from './createClient';
import { diagnoseFailure, toStorageError, type S3Action } from './diagnoseFailure';
import { StallError } from './httpTransport';

/** The object or prefix that a call of the storage concerns. */
export interface S3Call {
  bucket: S3Bucket;
  key: string;
  /** The address, for error messages. */
  path: string;
  signal: AbortSignal;
  /** The version to read instead of the current one, and its entry in the listing. */
  version?: { id: string; file: StoredFile };
}

const maxAttempts = 7;
/** Attempts for a service that has never replied, whose address is probably wrong. */
const maxFirstContactAttempts = 2;
/** Attempts that may stall. Each has already waited long. No limit depends on how long a transfer takes. */
const maxStalledAttempts = 3;
const firstRetryDelayMs = 100;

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
    { path, signal }: S3Call,
    action: S3Action,
    attempt: (client: S3Client, options: { abortSignal: AbortSignal }) => Promise<T>,
    hasProgressed = () => false,
  ): Promise<T> {
    const what = `Accessing ${path}`;
    let failures = 0;
    let renewals = 0;
    let stalls = 0;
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
      return result;
    };
    const shouldRetry = async (error: unknown) => {
      if (signal.aborted) return false;
      const { recovery, region } = diagnoseFailure(error, action);
      const isMoved = region !== undefined && region !== connection?.region;
      if (isMoved) this.region = region;
      if (recovery === 'trust' && renewals === 0) await reloadSystemAuthorities();
      const isRenewable = isMoved || recovery === 'renew' || recovery === 'trust';
      // The next client reads the AWS files again, which the user may have corrected.
      const isStale =
        isRenewable || (isBackupError(error) && error.code === 'storageDenied') || connection === undefined;
      if (isStale && this.connection === connecting) this.connection = undefined;
      if (isRenewable) return ++renewals <= (isMoved ? 2 : 1);
      if (recovery === 'none') return false;
      if (hasProgressed()) failures = stalls = 0;
      failures++;
      if (error instanceof StallError && error.wasConnected) stalls++;
      const limit = recovery === 'reconnect' && !this.hasReplied ? maxFirstContactAttempts : maxAttempts;
      return failures < limit && stalls < maxStalledAttempts;
    };
    const delayMs = () => firstRetryDelayMs * 2 ** (failures - 1) * (0.5 + Math.random() / 2);
    try {
      return await retry(tryOnce, { shouldRetry, delayMs, abort: { signal, what } });
    } catch (error) {
      throwIfAborted(signal, what);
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
