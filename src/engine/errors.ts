import type { NextStep } from './nextStep';
import { redact } from './redact';

/**
 * Error categories that a caller can act on. Callers check `code`, never the message text.
 *
 * An error message names the affected object, the cause and, if there is one, the next step. It must never contain a
 * password, token, seed or the content of a credentials file.
 */
export type ErrorCode =
  /** An option is missing, contradictory or malformed. `option` contains its name. */
  | 'invalidOption'
  /** A command, option or kind of source is not implemented, or the server does not support it. */
  | 'notSupported'
  /** A destructive call lacks the confirmation that names its target. */
  | 'confirmationRequired'
  /** A context file is damaged, contradictory, or names a file that cannot be read. */
  | 'invalidContext'
  | 'contextNotFound'
  /** The context is read-only. */
  | 'readOnlyContext'
  /** The context is protected and connects only at the user's explicit request. */
  | 'protectedContext'
  /** No server is listening at the address, or the host name does not resolve. */
  | 'connectionRefused'
  /** An established connection was lost. */
  | 'connectionLost'
  /** The server rejected the credentials. */
  | 'unauthorized'
  /** The credentials are valid but lack permission for the subject. */
  | 'permissionDenied'
  /** TLS negotiation failed: TLS is not offered, a certificate is not trusted, or a certificate is missing. */
  | 'tlsFailed'
  | 'jetStreamNotEnabled'
  /** No response arrived before the timeout. */
  | 'timeout'
  | 'streamNotFound'
  | 'streamExists'
  /** A restore may replace only streams that have never held a message, and the existing stream has held one. */
  | 'streamNotEmpty'
  /** A repair left a queue or a follower unchanged, because a stream on which it depends has failed. */
  | 'postponed'
  /** Nothing was deleted, because the leader of an interest stream seems to lack messages that another replica has. */
  | 'shortLeader'
  /** A key or object does not exist, is deleted, or lacks the requested revision. */
  | 'entryNotFound'
  /** An object's metadata is invalid, or its chunks do not match the metadata. */
  | 'objectDamaged'
  /** The server returned any other error. `serverCode` contains its `err_code`. */
  | 'serverError'
  /** The server stopped sending or accepting data in the middle of a transfer. */
  | 'stalled'
  /** The archive ends prematurely. */
  | 'archiveTruncated'
  /** A checksum, a size or a structure inside the archive is wrong. */
  | 'archiveDamaged'
  /** The archive is well formed but differs from what the server announced or from what was verified. */
  | 'archiveMismatch'
  /** A value in a file exceeds its limit. */
  | 'limitExceeded'
  /** A folder or file contains no backup. */
  | 'notABackup'
  | 'diskFull'
  /** A file or folder cannot be read or written. */
  | 'fileAccess'
  /** Object storage cannot be reached, or keeps failing or sending invalid replies. */
  | 'storageUnavailable'
  /** There are no credentials for object storage, or they are invalid, expired or lack a permission. */
  | 'storageDenied'
  /** An object is in an archive storage class, and must be thawed before it can be read. It may be intact. */
  | 'archived'
  /** An archive is encrypted, and no available private key decrypts it. The archive may be intact. */
  | 'keyRequired'
  /** This process ran out of memory, file handles or threads. */
  | 'outOfResources'
  /** The state that a plan was based on has changed. */
  | 'changedMeanwhile'
  /** The restored stream differs from the backup. */
  | 'restoredDiffers'
  | 'cancelled'
  /** An unexpected error, which indicates a bug. */
  | 'internal';

/** Details of a {@link BackupError} in addition to its code and message. */
export interface ErrorDetails {
  /** Name of the invalid option. */
  option?: string;
  /** The server's own `err_code`, such as 10058. */
  serverCode?: number;
  /** Name of the context that has an invalid address, credentials or other field, or whose server is unreachable. */
  context?: string;
  /** The server's own description of the failure. Default: that of the cause. */
  serverText?: string;
  /** Name of the consumer whose state in an archive cannot be restored. Default: that of the cause. */
  consumer?: string;
  /** Path or address of the damaged or archived file that the message names. */
  path?: string;
  /** True if object storage rejected a write because of a quota, not because of the credentials. */
  isOverQuota?: true;
  /** True if a server turned a new connection away as it does at its limit of connections. */
  mayBeAtConnectionLimit?: true;
  /** The sentence of the message that says what to do, for places that cannot show all of it. */
  hint?: string;
  /** The actions that the message advises. Default: those of the cause. */
  steps?: NextStep[];
  cause?: unknown;
}

/** Serializable form of an error, used between threads and in results. */
export interface PlainError extends Omit<ErrorDetails, 'cause'> {
  code: ErrorCode;
  message: string;
}

/**
 * The only error type that the engine throws deliberately. The constructor redacts secrets from the message and the
 * cause.
 */
export class BackupError extends Error {
  readonly code: ErrorCode;
  readonly option?: string;
  readonly serverCode?: number;
  readonly context?: string;
  readonly serverText?: string;
  readonly consumer?: string;
  readonly path?: string;
  readonly isOverQuota?: true;
  readonly mayBeAtConnectionLimit?: true;
  readonly hint?: string;
  readonly steps?: NextStep[];

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(redact(message), details.cause === undefined ? undefined : { cause: withoutSecrets(details.cause) });
    this.name = 'BackupError';
    this.code = code;
    if (details.option !== undefined) this.option = details.option;
    if (details.serverCode !== undefined) this.serverCode = details.serverCode;
    if (details.context !== undefined) this.context = details.context;
    const inherited: ErrorDetails = isBackupError(details.cause) ? details.cause : {};
    const { serverText = inherited.serverText, consumer = inherited.consumer, steps = inherited.steps } = details;
    if (serverText !== undefined) this.serverText = redact(serverText);
    if (consumer !== undefined) this.consumer = consumer;
    if (details.path !== undefined) this.path = redact(details.path);
    if (details.isOverQuota ?? inherited.isOverQuota) this.isOverQuota = true;
    if (details.mayBeAtConnectionLimit) this.mayBeAtConnectionLimit = true;
    if (details.hint !== undefined) this.hint = redact(details.hint);
    if (steps !== undefined) this.steps = steps;
  }
}

/** An error whose message starts with the name of its context. */
export class ContextError extends BackupError {
  /** The message without the name of the context, for places that already show that name. */
  readonly reason: string;

  constructor(code: ErrorCode, context: string, reason: string, details: ErrorDetails = {}) {
    super(code, `Context "${context}": ${reason}`, details);
    this.reason = redact(reason);
  }
}

/** Returns the message of an error without a leading context name. */
export function reasonOf(error: Error): string {
  return error instanceof ContextError ? error.reason : error.message;
}

/** Returns the steps that an error advises, or else those that its code implies. */
export function stepsOfError({ code, steps, isOverQuota }: Omit<PlainError, 'message'>): NextStep[] {
  if (steps !== undefined) return steps;
  if (code === 'keyRequired') return [{ kind: 'addPrivateKey' }];
  return code === 'storageDenied' && !isOverQuota ? [{ kind: 'updateStorageCredentials' }] : [];
}

export function isBackupError(error: unknown): error is BackupError {
  return error instanceof BackupError;
}

export function isCancelled(error: unknown): boolean {
  return isBackupError(error) && error.code === 'cancelled';
}

/** Ignores the failure of an optional step, but throws a cancellation again. */
export function skipUnlessCanceled(error: unknown): undefined {
  if (isCancelled(error)) throw error;
  return undefined;
}

/** Returns whether an error code means that a file is damaged, rather than that this process could not read it. */
export function isDamageCode(code: ErrorCode): boolean {
  return code === 'archiveDamaged' || code === 'archiveTruncated' || code === 'archiveMismatch';
}

/** Returns whether an error code means that this process failed. Such an error reveals nothing about a backup. */
export function isProcessFailure(code: ErrorCode): boolean {
  return code === 'outOfResources' || code === 'internal';
}

/** Returns whether an error code means that no other stream can be written to a backup set either. */
export function endsBackupSet(code: ErrorCode): boolean {
  return code === 'cancelled' || code === 'diskFull' || code === 'storageDenied' || code === 'storageUnavailable';
}

/** Returns the message of any thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/**
 * Converts any thrown value to a {@link BackupError}. A `BackupError` is returned unchanged, and a file system error
 * or an exhausted resource gets the matching code.
 */
export function toBackupError(error: unknown): BackupError {
  if (isBackupError(error)) return error;
  const code = isResourceError(error) ? 'outOfResources' : fileErrorCode(error);
  return new BackupError(code ?? 'internal', messageOf(error), { cause: error });
}

export function toPlainError(error: unknown): PlainError {
  const {
    code,
    message,
    option,
    serverCode,
    context,
    serverText,
    consumer,
    path,
    isOverQuota,
    mayBeAtConnectionLimit,
    hint,
    steps,
  } = toBackupError(error);
  return {
    code,
    message,
    ...(option === undefined ? {} : { option }),
    ...(serverCode === undefined ? {} : { serverCode }),
    ...(context === undefined ? {} : { context }),
    ...(serverText === undefined ? {} : { serverText }),
    ...(consumer === undefined ? {} : { consumer }),
    ...(path === undefined ? {} : { path }),
    ...(isOverQuota && { isOverQuota }),
    ...(mayBeAtConnectionLimit && { mayBeAtConnectionLimit }),
    ...(hint === undefined ? {} : { hint }),
    ...(steps === undefined ? {} : { steps }),
  };
}

export function fromPlainError(plain: PlainError): BackupError {
  return new BackupError(plain.code, plain.message, plain);
}

/**
 * Redacts secrets from all properties of a thrown value and, recursively, its causes. A third-party error can carry
 * more than a message, such as a command line, an address or a path.
 */
function withoutSecrets(thrown: unknown, seen = new Set<unknown>()): unknown {
  if (typeof thrown === 'string') return redact(thrown);
  if (!(thrown instanceof Error) || isBackupError(thrown) || seen.has(thrown)) return thrown;
  seen.add(thrown);
  for (const key of Object.getOwnPropertyNames(thrown)) {
    const value: unknown = Reflect.get(thrown, key);
    const clean = Array.isArray(value) ? value.map((each) => withoutSecrets(each, seen)) : withoutSecrets(value, seen);
    if (clean === value || Reflect.set(thrown, key, clean)) continue;
    // The property is read-only, so fall back to a new error with only the redacted message.
    return new Error(redact(thrown.message));
  }
  return thrown;
}

const resourceErrorCodes = new Set<unknown>([
  'EMFILE',
  'ENFILE',
  'ENOMEM',
  'Z_MEM_ERROR',
  'ERR_MEMORY_ALLOCATION_FAILED',
  'ERR_WORKER_INIT_FAILED',
  'ERR_WORKER_OUT_OF_MEMORY',
]);

function isResourceError(error: unknown): boolean {
  // V8 reports a failed allocation without a code.
  if (error instanceof RangeError && error.message === 'Array buffer allocation failed') return true;
  return error instanceof Error && 'code' in error && resourceErrorCodes.has(error.code);
}

function fileErrorCode(error: unknown): ErrorCode | undefined {
  if (!(error instanceof Error) || !('code' in error) || !('syscall' in error)) return undefined;
  return error.code === 'ENOSPC' || error.code === 'EDQUOT' ? 'diskFull' : 'fileAccess';
}

/** Returns the error that stops a read, because ignoring the record would return erased messages. */
export function damagedErasureError(id: string, cause?: unknown): BackupError {
  const text = `The record of erasure ${id} is damaged, so no messages were read. Remove it with forget --undo ${id}, and repeat its forget command.`;
  return new BackupError('fileAccess', text, { cause });
}
