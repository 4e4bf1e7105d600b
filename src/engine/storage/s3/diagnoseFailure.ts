import { BackupError, isBackupError, messageOf, toPlainError } from '../../errors';
import { escapeInvisible } from '../../util/text/escape';
import { isStorageFailure } from '../storage';
import { StallError } from './httpTransport';

/** The verb for each request in an error message, by the name of the permission that it needs. */
const verbs = {
  ListBucket: 'list',
  ListBucketVersions: 'list the earlier versions in',
  GetObject: 'read',
  GetObjectVersion: 'read an earlier version of',
  PutObject: 'write',
  DeleteObject: 'delete',
  ListBucketMultipartUploads: 'list the unfinished uploads in',
  AbortMultipartUpload: 'abort an unfinished upload in',
};

export type S3Action = keyof typeof verbs;

export interface Diagnosis {
  /**
   * The remedy: another attempt (`retry`, or `reconnect` if the endpoint may be wrong), fresh credentials (`renew`),
   * reloaded certificate authorities (`trust`), or nothing.
   */
  recovery: 'retry' | 'reconnect' | 'renew' | 'trust' | 'none';
  /** Present if waiting can help: `reported` in an S3 error, or `suspected`, which a wrong endpoint can also cause. */
  outage?: 'reported' | 'suspected';
  isDenied?: boolean;
  isOverQuota?: true;
  /** The cause and the next step. */
  text: string;
  /** The bucket's region, if the request went to another one. */
  region?: string;
}

/** The addition to a reply that the service has sent through a proxy. */
export interface ProxiedReply {
  /** The next step if the service has denied the access. */
  proxyHint: string;
}

/** The parts of an error from the SDK or from Node that identify a failure. */
interface Failure {
  code?: string;
  Code?: string;
  Region?: string;
  $response?: { statusCode?: number; headers?: Record<string, string | undefined> } & Partial<ProxiedReply>;
}

/** Error for a reply that has a success status but cannot be right. The request is retried. */
export class InvalidReplyError extends Error {}

/** Error for a request that has not reached the service because of the proxy or its setting. */
export class ProxyError extends Error {
  /** The name by which the clients of STS and SSO recognize a failure that they can retry. */
  override readonly name = 'TimeoutError';

  constructor(readonly diagnosis: Diagnosis) {
    super(diagnosis.text);
  }
}

const denied = (text: string): Diagnosis => ({ recovery: 'renew', isDenied: true, text });
const permanent = (text: string): Diagnosis => ({ recovery: 'none', text });
const expired = denied('the credentials have expired. Sign in again, or specify new credentials.');
const corrupted: Diagnosis = {
  recovery: 'retry',
  text: 'the data was corrupted in transit. Check the network and any proxy.',
};

const diagnosesByCode: Record<string, Diagnosis | undefined> = {
  InvalidAccessKeyId: denied('the service does not know the access key ID. Check the key and the endpoint.'),
  SignatureDoesNotMatch: denied('the secret access key is wrong. Check the key.'),
  ExpiredToken: expired,
  TokenRefreshRequired: expired,
  InvalidToken: denied('the session token is not valid. Sign in again, or specify new credentials.'),
  RequestTimeTooSkewed: {
    ...permanent("this computer's clock differs too much from the service's clock. Set the correct time."),
    isDenied: true,
  },
  NoSuchBucket: permanent('the bucket does not exist. Check its name and the endpoint, or create the bucket.'),
  XMinioStorageFull: permanent('the service has no free space. Prune backups, or add storage to the service.'),
  BadDigest: corrupted,
  InvalidDigest: corrupted,
  XAmzContentSHA256Mismatch: corrupted,
};

/** Codes of errors with a 4xx status that an interrupted or corrupted request causes. */
const transientCodes = ['RequestTimeout', 'IncompleteBody', 'MalformedXML', 'InvalidPart', 'OperationAborted'];
/** Matches the codes of MinIO and Ceph, and the message with which Garage sends `AccessDenied`. */
const quotaPattern = /^\w*QuotaExceeded:|\bquota is reached\b/;
const setEncryption =
  'set its kind and key with --s3-sse and --s3-sse-kms-key-id, or with "serverSideEncryption" and "kmsKeyId" in the settings of the location.';
const unreachablePattern = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH|EADDRNOTAVAIL)$/;

/** Returns the error code in the service's reply, such as `NoSuchKey`. */
export function serviceCodeOf(error: unknown): string | undefined {
  return (error as Failure | undefined)?.Code;
}

export function statusOf(error: unknown): number | undefined {
  return (error as Failure | undefined)?.$response?.statusCode;
}

/** Returns Node's code for a failed connection, such as `ECONNREFUSED`, or an empty string. */
export function systemCodeOf(error: unknown): string {
  return (error as Failure | undefined)?.code ?? '';
}

export function isCertificateError(error: unknown): boolean {
  return /CERT|UNABLE_TO_VERIFY/.test(systemCodeOf(error));
}

/** Returns whether a request failed because no connection could be established. */
export function isUnreachable(error: unknown): boolean {
  return unreachablePattern.test(systemCodeOf(error)) || (error instanceof StallError && !error.wasConnected);
}

export function diagnoseFailure(error: unknown, action: S3Action): Diagnosis {
  if (isBackupError(error)) return permanent(error.message);
  if (error instanceof ProxyError) return error.diagnosis;
  const failure = (error ?? {}) as Failure;
  const status = statusOf(error);
  if (status === undefined || status < 300) return diagnoseTransport(error, failure, status !== undefined);
  const region = failure.$response?.headers?.['x-amz-bucket-region'] ?? failure.Region;
  if ([301, 307, 400].includes(status) && region !== undefined && /^[\w-]{1,64}$/.test(region)) {
    return { ...diagnoseReply(error, status, action), region };
  }
  return diagnoseReply(error, status, action);
}

function diagnoseReply(error: unknown, status: number, action: S3Action): Diagnosis {
  const code = serviceCodeOf(error);
  const known = Object.hasOwn(diagnosesByCode, code ?? '') ? diagnosesByCode[code ?? ''] : undefined;
  if (known !== undefined) return known;
  const reply = code === undefined ? `status ${status}` : quote(`status ${status}, ${code}: ${messageOf(error)}`);
  const specific = diagnoseFeature(`${code}: ${messageOf(error)}`, status, action, reply);
  if (specific !== undefined) return specific;
  if (status === 401 || status === 403) {
    // No service reveals which condition of a policy a request has violated.
    const hint =
      action === 'PutObject' ? ` If the bucket's policy demands server-side encryption, ${setEncryption}` : '';
    const text = `access was denied (${reply}). Check that the credentials have the permission s3:${action}.${hint}`;
    const proxyHint = (error as Failure).$response?.proxyHint;
    return denied(proxyHint === undefined ? text : `${text} ${proxyHint}`);
  }
  const failing: Diagnosis = { recovery: 'retry', text: `the service keeps failing (${reply}). Try again later.` };
  if (isUnavailableStatus(status)) return { ...failing, outage: code === undefined ? 'suspected' : 'reported' };
  if (status === 408 || transientCodes.includes(code ?? '')) return failing;
  const text = `the service rejected the request (${reply}). Check the endpoint, the region and the bucket.`;
  // The body that names the error, such as NoSuchKey, may have been cut off or corrupted.
  return code === undefined || status === 404 ? { recovery: 'reconnect', text } : permanent(text);
}

function isUnavailableStatus(status: number): boolean {
  return status === 429 || (status >= 500 && status !== 501);
}

/**
 * Recognizes a rejection that is due to a quota, versioning or server-side encryption.
 *
 * @param text The service's code and message.
 * @param reply The reply as it is shown to the user.
 */
function diagnoseFeature(text: string, status: number, action: S3Action, reply: string): Diagnosis | undefined {
  if (isUnavailableStatus(status)) return undefined;
  if (quotaPattern.test(text)) {
    return {
      ...permanent(`the bucket's quota is exceeded (${reply}). Prune backups, or raise the quota.`),
      isOverQuota: true,
      isDenied: true,
    };
  }
  if (action === 'ListBucketVersions' && (status === 501 || status === 405)) {
    return permanent(
      `the service does not keep versions (${reply}). Read the current objects, or use another copy of the backups.`,
    );
  }
  if (/^(KMS\.)?ThrottlingException:/.test(text)) {
    const cause = `the key management service is limiting requests (${reply}). Try again later.`;
    return { recovery: 'retry', outage: 'reported', text: cause };
  }
  if (status === 403 && /\bkms:[A-Z]/.test(text)) {
    return denied(
      `access to the KMS key was denied (${reply}). Check that the credentials have the permissions kms:GenerateDataKey and kms:Decrypt for the key.`,
    );
  }
  if (/^kms[.:]/i.test(text)) {
    return permanent(
      `the KMS key cannot be used (${reply}). Check that the key exists, is enabled and is in the bucket's region.`,
    );
  }
  if (action === 'PutObject' && /server[ -]side[ -]encryption/i.test(text)) {
    return permanent(
      `the server-side encryption is missing or not accepted (${reply}). If the bucket demands it, ${setEncryption}`,
    );
  }
  return undefined;
}

function diagnoseTransport(error: unknown, { code = '' }: Failure, hasReply: boolean): Diagnosis {
  const message = messageOf(error);
  if (isCertificateError(error)) {
    const text = `its TLS certificate is not trusted (${quote(message)}). Check the endpoint, or add the certificate authority to this computer or to AWS_CA_BUNDLE.`;
    return { recovery: 'trust', text };
  }
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) {
    return { recovery: 'reconnect', text: 'the TLS connection failed. Check whether the endpoint uses https or http.' };
  }
  if (isUnreachable(error)) {
    const text = `the service is unreachable (${code || 'timeout'}). Check the endpoint and the network.`;
    return { recovery: 'reconnect', outage: 'suspected', text };
  }
  if (code !== '' || error instanceof StallError) {
    const cause = code === '' ? 'the service stopped responding' : `the connection was interrupted (${code})`;
    return { recovery: 'retry', outage: 'suspected', text: `${cause}. Check the network, then try again.` };
  }
  if (!hasReply && !(error instanceof InvalidReplyError)) return permanent(`${quote(message)}. Check the S3 settings.`);
  // A parser's message may quote the reply.
  const cause = error instanceof InvalidReplyError ? message : 'the reply is not valid S3';
  return { recovery: 'retry', text: `${cause}. Check the endpoint, the network and any proxy.` };
}

/** Converts the last error of a request to one that names the address, the service, the cause and the next step. */
export function toStorageError(error: unknown, action: S3Action, path: string, service?: string): BackupError {
  if (isBackupError(error) && !isStorageFailure(error)) return error;
  const { isDenied = false, isOverQuota, text } = diagnoseFailure(error, action);
  const code = isBackupError(error) ? error.code : isDenied ? 'storageDenied' : 'storageUnavailable';
  return new BackupError(
    code,
    `Could not ${verbs[action]} ${path}${service === undefined ? '' : ` at ${service}`}: ${text}`,
    isBackupError(error) ? toPlainError(error) : { ...(isOverQuota && { isOverQuota }) },
  );
}

function quote(text: string): string {
  return escapeInvisible(text.replace(/\s+/g, ' ').slice(0, 500).replace(/\.$/, ''));
}
