import { existsSync } from 'node:fs';
import { relative, resolve, sep, win32 } from 'node:path';
import type { StreamObservation } from '../../catalog/judgement/records';
import type { RestoreOverrides } from '../../config/fields/overrides';
import { isTemporaryValue, type TemporaryValue } from '../../config/fields/temporaryValue';
import { BackupError } from '../../errors';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import { traitsOf } from '../../storage/address';
import { findExistingNameProblem } from '../../util/existingName';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import { isInsideFolder } from '../../util/paths';
import type { KnownServer } from '../server/knownServer';

/** Everything that is needed to finish or roll back an operation on one stream. Contains no secrets. */
export interface OperationRecord {
  /** A `restore` is an upload with temporary limits. It can be a part of a replace, which has its own record. */
  kind: 'replace' | 'merge' | 'delete' | 'restore';
  context: string;
  stream: string;
  /** Start time in RFC 3339 format, UTC. */
  startedAt: string;
  server: KnownServer;
  /** The stream before the operation. Undefined for a missing stream, and for a lost one, which cannot be backed up. */
  original?: OriginalStream;
  /** The backup that replaces the stream. Undefined for a deletion, and for a rollback until it has its safety backup. */
  replacement?: Replacement;
  /** Present if this operation is an attempt to resolve another one. */
  resolves?: {
    /** Name of the other operation's folder. */
    id: string;
    /** Whether that operation's original stream still existed. */
    hasOriginal: boolean;
  };
  /** The limits to set back. Stored only for a restore. */
  limits?: TemporaryValue[];
  /** True if a repair started the operation, so that finishing it must remove no message. */
  isRepair?: true;
  /** Present if the replacement is the stream's own safety backup with another configuration. */
  isRecreation?: true;
  /** An ID that the operations share which ran concurrently. */
  wave?: string | undefined;
  /** Name of the folder of the run that started the operation, if that run has several streams. */
  run?: string | undefined;
  /** Present once the replacement has passed its checks, and only needs its subjects and its records in the catalog. */
  verified?: { closed: ClosedStream; created: string; observations: StreamObservation[] } | undefined;
  /** True once the server has confirmed the deletion. A stream of this name is then no longer the original. */
  isDeleted: boolean;
  /** True if the operation ended without finishing, although its process may still be running. */
  isInterrupted: boolean;
  /** The owner token that an interrupted operation had in its fence. */
  fenceToken?: string | undefined;
}

export interface OriginalStream {
  /** Creation time, as the server reports it. */
  created: string;
  config: StreamConfig;
  /** The stream's state, as the catalog stores it. Absent in the records of 0.5.0 and earlier. */
  sample?: JsonObject;
  /** Absolute path of the safety backup. Undefined until it is complete, and for an empty or damaged stream. */
  savedIn?: string;
  /** The subject that temporarily replaces the stream's subjects. */
  pausedSubject: string;
}

/** A stream with a placeholder subject that may be opened. */
export interface ClosedStream {
  /** The stream's name, and the fields that opening it sets back. */
  config: StreamConfig;
  pausedSubject: string;
  /** The state in which an upload was verified. */
  state?: { lastSeq: string; messages: number };
}

export interface Replacement {
  /** Absolute path or address of the backup. */
  source: string;
  /** Name of the stream in the backup. */
  stream: string;
  overrides: RestoreOverrides;
  /** True if the stream is restored with its push consumers, `republish` and message schedules disabled. */
  inactive?: boolean;
  renameBuckets?: boolean;
  /** The last sequence or time to restore, and the subjects to restore. See `parseMessageFilter`. */
  until?: string;
  subjects?: string[];
  /** The lowest sequence for the next message. `backup` if the stream keeps the sequences of its backup. Default: `auto`. */
  nextSequence?: string;
  /** The sequence after the archive's last one, if the original stream has not reached it. A rollback continues there. */
  rollbackSequence?: string;
  /** Present if a merge appends the returning messages, so that repeating it does not move the messages that arrive first. */
  isAppended?: true;
  /** Present if a repair merges the stream as a fresh one. */
  isRecreated?: true;
  /** Present if the later messages of a mirror return too. */
  mirror?: { name: string; isProven: true };
  /** The consumer configurations that take the place of the backup's. */
  consumers?: ConsumerConfig[];
}

const recordFormatVersion = 1;

/**
 * Maximum number of streams whose creation times are recorded to identify the server. An account can have tens of
 * thousands.
 */
const maxKnownStreams = 100;

/**
 * Returns the text of a record's file. Paths inside `location` are relative and use `/`, so that the location can be
 * moved to any system.
 */
export function serializeRecord(record: OperationRecord, location: string): string {
  const created = [...record.server.created].filter(([name]) => name !== record.stream).slice(0, maxKnownStreams);
  const stored = mapPaths(record, (path) =>
    isInsideFolder(location, path) ? relative(location, path).replaceAll(sep, '/') : path,
  );
  return `${stringifyJson({ format: recordFormatVersion, ...stored, server: { ...record.server, created, evidence: undefined } }, 2)}\n`;
}

/**
 * Validates and converts the JSON of an operation record, resolving its paths against `location`.
 *
 * @throws BackupError `archiveDamaged` if the content of `file` is not a record
 */
export function parseRecord(json: JsonObject, location: string, file: string): OperationRecord {
  if (!isOperationRecord(json)) throw new BackupError('archiveDamaged', `${file} is not a valid operation record.`);
  const stored = json as unknown as OperationRecord;
  const server = { ...stored.server, created: new Map(stored.server.created) };
  return mapPaths({ ...stored, server }, (path) => resolveStoredPath(location, path));
}

/** Resolves a stored path. Earlier releases stored relative paths with backslashes on Windows. */
function resolveStoredPath(location: string, path: string): string {
  const literal = resolve(location, path);
  if (!path.includes('\\') || path.includes('/') || win32.isAbsolute(path)) return literal;
  // On other systems, a backslash can also be part of a name.
  return existsSync(literal) ? literal : resolve(location, path.replaceAll('\\', '/'));
}

/** Maps the local paths of a record. */
function mapPaths(record: OperationRecord, mapLocal: (path: string) => string): OperationRecord {
  const map = (path: string) => (traitsOf(path).isOnDisk ? mapLocal(path) : path);
  const { original, replacement } = record;
  return {
    ...record,
    ...(original?.savedIn !== undefined && { original: { ...original, savedIn: map(original.savedIn) } }),
    ...(replacement && { replacement: { ...replacement, source: map(replacement.source) } }),
  };
}

function isOperationRecord(json: JsonObject): boolean {
  const { kind, stream, server, original, replacement, limits, verified } = json;
  const isOriginalValid =
    hasStringFields(original, 'created', 'pausedSubject') &&
    (typeof original['savedIn'] === 'string' || original['savedIn'] === undefined) &&
    isObject(original['config']) &&
    isObject(original['sample'] ?? {}) &&
    isStringArray(original['config']['subjects'] ?? []);
  const isReplacementValid =
    hasStringFields(replacement, 'source', 'stream') &&
    isObject(replacement['overrides']) &&
    typeof (replacement['until'] ?? '') === 'string' &&
    (replacement['nextSequence'] === 'backup' || isSequenceText(replacement['nextSequence'] ?? '1')) &&
    isSequenceText(replacement['rollbackSequence'] ?? '1') &&
    [replacement['consumers'] ?? []].every((list) => Array.isArray(list) && list.every(isObject)) &&
    hasStringFields(replacement['mirror'] ?? { name: '' }, 'name') &&
    isStringArray(replacement['subjects'] ?? []);
  const areLimitsValid = Array.isArray(limits) && limits.length > 0 && limits.every(isTemporaryValue);
  const hasValidDetails =
    (kind === 'delete' && isOriginalValid && replacement === undefined) ||
    (kind === 'replace' && isReplacementValid && (original === undefined || isOriginalValid)) ||
    (kind === 'replace' && isOriginalValid && original['savedIn'] === undefined && replacement === undefined) ||
    (kind === 'merge' && isOriginalValid && isReplacementValid) ||
    (kind === 'restore' && areLimitsValid && original === undefined && replacement === undefined);
  return (
    json['format'] === recordFormatVersion &&
    hasStringFields(json, 'context', 'startedAt') &&
    typeof stream === 'string' &&
    findExistingNameProblem(stream) === undefined &&
    hasStringFields(server, 'apiPrefix', 'serverId') &&
    isStringArray(server['addresses']) &&
    Array.isArray(server['created']) &&
    server['created'].every(isStringArray) &&
    (json['resolves'] === undefined || hasStringFields(json['resolves'], 'id')) &&
    (verified === undefined ||
      (isObject(verified) && isClosedStream(verified['closed'], stream) && Array.isArray(verified['observations']))) &&
    hasValidDetails
  );
}

export function isClosedStream(value: unknown, stream: string): value is ClosedStream {
  if (!hasStringFields(value, 'pausedSubject')) return false;
  const { config, state } = value;
  const isStateValid = isObject(state) && (state['lastSeq'] === '0' || isSequenceText(state['lastSeq']));
  return (
    isObject(config) &&
    config['name'] === stream &&
    isStringArray(config['subjects']) &&
    (state === undefined || isStateValid)
  );
}

export function hasStringFields(value: unknown, ...keys: string[]): value is JsonObject {
  return isObject(value) && keys.every((key) => typeof value[key] === 'string');
}

function isSequenceText(value: unknown): boolean {
  return typeof value === 'string' && /^[1-9]\d{0,18}$/.test(value);
}

function isStringArray(value: unknown): boolean {
  return Array.isArray(value) && value.every((each) => typeof each === 'string');
}
