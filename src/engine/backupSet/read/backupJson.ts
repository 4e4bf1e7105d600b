import { join } from 'node:path';
import { findMisspelling } from '../../config/fields/fieldSpelling';
import { listInvalidValues } from '../../config/fields/listInvalidValues';
import { checkFieldType, typeNames } from '../../config/fields/fieldTypes';
import { newestKnownVersion } from '../../config/fields/serverFields';
import { withoutNullFields } from '../../config/fields/withoutNullFields';
import { BackupError } from '../../errors';
import type { JsonObject, StoredSequences, StreamConfig } from '../../model';
import { describeInvalidName } from '../../util/existingName';
import { parseReplyJson, stringifyJson } from '../../util/json/losslessJson';
import { withFileErrorsSync } from '../../disk/fileError';
import { backupJsonName } from '../layout/layout';
import { sha256OfText } from '../../disk/sha256OfText';
import { writePrivateFileSync, type WrittenFile } from '../../disk/privateFile';
import { parseJsonObject } from '../../disk/readJson';
import { isObject } from '../../util/isObject';
import { joinPath } from '../../storage/address';
import { storageOf } from '../../storage/storageOf';
import { encodeStoredSequences } from './storedSequences';

/** Maximum size of a `backup.json`. The state can list millions of deleted sequences. */
export const maxBackupJsonBytes = 64 * 1024 * 1024;

const stateFieldTypes = {
  messages: 'count',
  bytes: 'count',
  first_seq: 'count',
  first_ts: 'time',
  last_seq: 'count',
  last_ts: 'time',
  consumer_count: 'integer',
} as const;

/** Content of `backup.json`: the server's response to the snapshot request. */
interface BackupJson {
  config: StreamConfig;
  /** Stream state as the server sent it. In a recording from `nats sub --backup`, all times are zero. */
  state: JsonObject;
}

interface BackupJsonOptions {
  /** Default: true. */
  shouldFlush?: boolean;
  /** The restore point's messages, for a later increment. The NATS CLI ignores them. Default: not written. */
  sequences?: StoredSequences | undefined;
  /** Default: `backup.json`. */
  name?: string;
}

/**
 * Writes `backup.json` synchronously into a stream's folder, and flushes it by default. `response` is the server's
 * response, as text or parsed by `parseReplyJson`. Only its `config` and `state` are kept, exactly as the server sent
 * them.
 *
 * @throws BackupError `archiveDamaged` if the response has no config or state; `diskFull` or `fileAccess`.
 */
export function writeBackupJson(
  folder: string,
  response: string | JsonObject | BackupJson,
  { shouldFlush = true, sequences, name = backupJsonName }: BackupJsonOptions = {},
): WrittenFile {
  const path = join(folder, name);
  const text = formatBackupJson(response, sequences);
  return withFileErrorsSync('write the file', path, () => ({ name, ...writePrivateFileSync(path, text, shouldFlush) }));
}

/** Returns the text that {@link writeBackupJson} writes. Throws like that function. */
export function formatBackupJson(response: string | JsonObject | BackupJson, sequences?: StoredSequences): string {
  const { config, state } = validateBackupJson(
    typeof response === 'string' ? parseReplyJson(response) : response,
    "The server's reply",
  );
  return `${stringifyJson({ config, state, sequences: sequences && encodeStoredSequences(sequences) }, 2)}\n`;
}

/**
 * Reads the `backup.json` or `increment.json` of a stream's folder, and the SHA-256 of its text from
 * {@link sha256OfText}.
 *
 * @throws BackupError `fileAccess`, `limitExceeded`, `archiveDamaged`
 */
export async function readBackupJson(
  folder: string,
  name = backupJsonName,
): Promise<BackupJson & { sha256: string; sequences?: JsonObject }> {
  const path = joinPath(folder, name);
  const bytes = await storageOf(path).read(path, maxBackupJsonBytes);
  const json = await parseJsonObject(bytes, path);
  const { config, state } = validateBackupJson(json, path);
  const [invalid] = listInvalidValues('stream', config);
  if (invalid !== undefined) throw new BackupError('archiveDamaged', `${path} ${invalid.message}`);
  assertValidState(state, path);
  const { sequences } = json;
  return {
    config: withoutNullFields(config),
    state,
    sha256: sha256OfText(bytes),
    ...(isObject(sequences) && { sequences }),
  };
}

/** Checks the state, which a restore sends to the server as it is. */
function assertValidState(state: JsonObject, path: string): void {
  for (const [name, type] of Object.entries(stateFieldTypes)) {
    if (checkFieldType(type, state[name], newestKnownVersion) === undefined) continue;
    throw new BackupError(
      'archiveDamaged',
      `${path} has an invalid value for "state.${name}": it must be ${typeNames[type]}.`,
    );
  }
}

function validateBackupJson(value: unknown, sourceLabel: string): BackupJson {
  const { config, state } = (value ?? {}) as { config?: JsonObject; state?: JsonObject };
  if (!isObject(config) || !isObject(state)) {
    throw new BackupError('archiveDamaged', `${sourceLabel} is missing the stream's configuration or state.`);
  }
  const misspelled = findMisspelling('stream', config);
  if (misspelled !== undefined) throw new BackupError('archiveDamaged', `${sourceLabel} ${misspelled.message}`);
  if (typeof config['name'] !== 'string' || config['name'] === '') {
    throw new BackupError('archiveDamaged', `${sourceLabel} does not contain a stream name.`);
  }
  const nameProblem = describeInvalidName('stream', config['name']);
  if (nameProblem !== undefined)
    throw new BackupError('archiveDamaged', `${sourceLabel} ${nameProblem}. Do not restore from it.`);
  return { config: config as StreamConfig, state };
}
