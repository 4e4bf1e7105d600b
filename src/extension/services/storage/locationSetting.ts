import { ConfigurationTarget, workspace } from 'vscode';
import { BackupError, type S3Settings } from '../../../engine';
import {
  isObject,
  isServerSideEncryption,
  isWithin,
  parseAddress,
  resolvePath,
  withAsOf,
} from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import { readUserSetting } from '../settings';

/** Key of the setting. It has `application` scope, so that a workspace cannot send backups to its own bucket. */
export const locationSettingKey = 'jetstream.backupLocations';

/** A backup location in object storage, and how to reach it. */
export interface RemoteLocation {
  /** Address in canonical form: `s3://bucket/prefix`. */
  url: string;
  endpoint?: string | undefined;
  region?: string | undefined;
  pathStyle?: boolean | undefined;
  profile?: string | undefined;
  instanceMetadata?: boolean | undefined;
  serverSideEncryption?: S3Settings['serverSideEncryption'];
  kmsKeyId?: string | undefined;
}

const typeByField = new Map<string, string>([
  ...['url', 'endpoint', 'region', 'profile'].map((field) => [field, 'string'] as const),
  ...['pathStyle', 'instanceMetadata'].map((field) => [field, 'boolean'] as const),
  ...['serverSideEncryption', 'kmsKeyId'].map((field) => [field, 'string'] as const),
]);

/** Returns the valid locations in the user settings, one for each address. */
export function readLocations(): RemoteLocation[] {
  const locations = readEntries().flatMap((entry) => parseLocation(entry) ?? []);
  return locations.filter(({ url }, index) => locations.findIndex((each) => each.url === url) === index);
}

/** Returns an error if the setting has an entry that is ignored. The entry is not quoted, because it may have a secret. */
export function findLocationSettingProblem(): BackupError | undefined {
  const index = readEntries().findIndex((entry) => parseLocation(entry) === undefined);
  if (index < 0) return undefined;
  const text = t(
    'Entry {0} of the setting "{1}" is ignored. It needs a "url" such as s3://bucket/prefix, and can have only these fields: {2}.',
    index + 1,
    locationSettingKey,
    [...typeByField.keys()].join(', '),
  );
  return new BackupError('invalidOption', text);
}

/** Returns the innermost location that contains a remote path in canonical form. */
export function findLocation(path: string): RemoteLocation | undefined {
  const containing = readLocations().filter(({ url }) => isWithin(withAsOf(path, undefined), url));
  return containing.sort((a, b) => b.url.length - a.url.length)[0];
}

/**
 * Returns the canonical form of an address that a user or a task wrote.
 *
 * @param option Name of the option that has the address.
 * @throws BackupError `invalidOption` if the address is malformed or is not in a configured location.
 */
export function resolveRemotePath(address: string, option: string): string {
  const path = resolvePath(address);
  if (findLocation(path) !== undefined) return path;
  throw new BackupError('invalidOption', describeUnknownLocation(path), {
    option,
    steps: [{ kind: 'addBackupLocation' }],
  });
}

export function describeUnknownLocation(path: string): string {
  return t('{0} is not in one of your backup locations. Run "Add Backup Location…" first.', path);
}

/** Saves a location in the user settings, or removes it if `location` is undefined. Other entries are unchanged. */
export async function writeLocation(url: string, location?: RemoteLocation): Promise<void> {
  const entries = readEntries();
  const isReplaced = (entry: unknown) => parseLocation(entry)?.url === url;
  const updated = entries.filter((entry) => !isReplaced(entry));
  const index = entries.some(isReplaced) ? entries.findIndex(isReplaced) : entries.length;
  const fields = Object.entries(location ?? {}).filter(([, value]) => value !== undefined);
  if (location !== undefined) updated.splice(index, 0, Object.fromEntries(fields));
  const value = updated.length === 0 ? undefined : updated;
  await workspace.getConfiguration().update(locationSettingKey, value, ConfigurationTarget.Global);
  if (location !== undefined) completeWalkthroughStep('storage');
}

/** Rejects unknown fields, because ignoring a misspelled `endpoint` would send the backups to another service. */
function parseLocation(entry: unknown): RemoteLocation | undefined {
  if (!isObject(entry)) return undefined;
  const { url, serverSideEncryption } = entry;
  if (serverSideEncryption !== undefined && !isServerSideEncryption(serverSideEncryption)) return undefined;
  const isValid = Object.entries(entry).every(([field, value]) => typeByField.get(field) === typeof value);
  if (!isValid || typeof url !== 'string') return undefined;
  try {
    const address = parseAddress(url);
    return address === undefined ? undefined : { ...entry, url: address };
  } catch {
    return undefined;
  }
}

function readEntries(): unknown[] {
  return [readUserSetting(locationSettingKey) ?? []].flat();
}
