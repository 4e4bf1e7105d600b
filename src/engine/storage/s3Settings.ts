export interface S3Credentials {
  accessKeyId: string;
  secretAccessKey: string;
  sessionToken?: string | undefined;
}

/** Encryption by the service: `AES256` with its own keys (SSE-S3), or `aws:kms` with a key management service (SSE-KMS). */
export type ServerSideEncryption = 'AES256' | 'aws:kms';

export function isServerSideEncryption(value: unknown): value is ServerSideEncryption {
  return value === 'AES256' || value === 'aws:kms';
}

/** How to reach a bucket. A missing value comes from the standard AWS variables and profiles. */
export interface S3Settings {
  /** URL of an S3-compatible service. Default: Amazon S3. */
  endpoint?: string | undefined;
  region?: string | undefined;
  /** Whether the bucket is in the URL's path instead of its host name. Default: true with a custom endpoint. */
  pathStyle?: boolean | undefined;
  /** Keys to use. If they are present, no other source of credentials is consulted. */
  credentials?: S3Credentials | undefined;
  /** Name of the AWS profile. */
  profile?: string | undefined;
  /** Whether the instance metadata service may be asked for credentials. Default: false. */
  usesInstanceMetadata?: boolean | undefined;
  /** Encryption to request for new objects. Default: `aws:kms` with `kmsKeyId`, otherwise the bucket's default. */
  serverSideEncryption?: ServerSideEncryption | undefined;
  /** ID, ARN or alias of the key for `aws:kms`. Default: the service's key. */
  kmsKeyId?: string | undefined;
  /** VS Code's `http.proxy`: the URL of the proxy. Default: `HTTPS_PROXY`. */
  proxy?: string | undefined;
  /** VS Code's `http.noProxy`: the hosts that never use the proxy, separated by commas. Default: `NO_PROXY`. */
  noProxy?: string | undefined;
  /** Whether `localhost` and its addresses never use the proxy, as in VS Code. Default: false, as in the AWS CLI. */
  skipsProxyForLoopback?: boolean | undefined;
  /**
   * Time in milliseconds after which a request that transfers nothing is retried. Uploads in progress extend it.
   * Default: 15,000.
   */
  stallTimeoutMs?: number | undefined;
}

/** The settings and callbacks with which a front end gives the engine access to object storage. */
export interface StorageAccess {
  workerFile: string;
  /**
   * Returns the settings for a remote path. Called for every request, so that changed credentials apply at once.
   *
   * @throws BackupError if the path must not be accessed.
   */
  settingsOf(path: string): Promise<S3Settings>;
  /**
   * Resolves if the `credential_process` of an AWS profile may run.
   *
   * @throws BackupError if the user has not allowed the command.
   */
  approveProgram(command: string, path: string): Promise<void>;
  /**
   * Returns the signal that identifies the caller's run, and that is aborted once the run is canceled or has ended. Only
   * the requests of a run wait for the end of an outage.
   */
  currentRun?(): AbortSignal | undefined;
}
