import { encryptedSuffix } from '../../backupSet/layout/layout';
import { contextFolderIn } from '../../backupSet/layout/names';
import { CatalogReader } from '../../catalog/catalogReader';
import { isDataRestorePoint, type CatalogSet, type RestorePoint } from '../../catalog/restorePoint';
import { readKeys } from '../../encryption/keyRequests';
import { messageOf, toBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import { resolvePath, traitsOf } from '../../storage/address';
import { raceWithAbort, throwIfAborted } from '../../util/async/abort';
import { isStreamSelected } from '../../util/streamSelection';
import { joinFirstNames, withFinalPeriod } from '../../util/text/format';
import type { OperationContext } from './operationContext';
import { assertPlaintextAllowed } from './plaintextPolicy';

/** Messages that an operation is about to write into a backup location. */
interface PlannedWrite {
  context: string;
  streams: readonly string[];
  /** The live streams, whose creation times identify their backups under another context. Default: their names suffice. */
  live?: readonly StreamInfo[];
  /** The location that receives the messages. */
  location: string;
  purpose: 'backup' | 'safetyBackup';
  /** Whether the writer encrypts, if it has already read its keys. Default: whether the keyring has keys for the purpose. */
  hasKeys?: boolean;
  /** The operation's reader, so that it reads no manifest twice. */
  reader?: CatalogReader;
}

/** Time after which another location than the target counts as unreadable, in milliseconds. */
const otherLocationTimeoutMs = 10_000;
const maxNamedStreams = 3;

/**
 * Checks that an operation without keys writes no messages of a stream whose latest backup is encrypted, unless the user
 * allows that. The latest backup in the target counts, and so does the latest in all known locations.
 *
 * Every writer of messages calls this. An operation that changes a server also calls it for all its streams before the first
 * change. Later calls for those streams then read nothing, and never prompt while a stream is paused.
 *
 * @throws BackupError as {@link assertPlaintextAllowed}; `storageUnavailable` if the target is unreachable
 */
export async function assertStaysEncrypted(write: PlannedWrite, ctx: OperationContext): Promise<void> {
  const { context, purpose } = write;
  const keyOf = (stream: string) => `${stream} ${context}`;
  const streams = write.streams.filter((stream) => !ctx.plaintextStreams?.has(keyOf(stream)));
  if (streams.length === 0 || (write.hasKeys ?? (await hasKeysFor(purpose, ctx)))) return;

  const [own, { sets: others, problems }] = await Promise.all([
    readTarget(write, ctx.signal),
    readOtherLocations(write, ctx),
  ]);
  const views = [own, [...own, ...others], await readOtherContexts(write, own, ctx.signal)];
  const encrypted = views.flatMap((each) => findEncryptedStreams(each, streams, purpose));
  // An outage elsewhere must not prevent a backup. Any other operation can wait for the user.
  if (purpose === 'backup') for (const text of problems) ctx.emit({ kind: 'message', level: 'warning', text });
  const reason = describeEncryptedStreams(encrypted) ?? (purpose === 'backup' ? undefined : problems[0]);
  if (reason !== undefined) {
    if (purpose === 'safetyBackup' && write.hasKeys === undefined && (await findsPrivateKeys(ctx))) return;
    await assertPlaintextAllowed(ctx.plaintextPolicy, purpose, reason);
  }
  for (const stream of streams) ctx.plaintextStreams?.add(keyOf(stream));
}

/**
 * Checks that the user allows an export, if any of the archives is encrypted.
 *
 * @throws BackupError as {@link assertPlaintextAllowed}
 */
export async function assertExportAllowed(
  backup: string,
  streams: readonly { archivePath?: string | undefined }[],
  { plaintextPolicy }: OperationContext,
): Promise<void> {
  if (streams.some(({ archivePath }) => archivePath?.endsWith(encryptedSuffix)))
    await assertPlaintextAllowed(plaintextPolicy, 'export', `The backup ${backup} is encrypted.`);
}

/** Returns true for unreadable keys too, because the writer then fails with its own error. */
async function hasKeysFor(purpose: PlannedWrite['purpose'], { keyring }: OperationContext): Promise<boolean> {
  const kind = purpose === 'backup' ? 'recipients' : 'safetyRecipients';
  return (await readKeys(keyring, kind).catch(() => undefined))?.length !== 0;
}

/** Requests the private keys, which a keyring may hold back until something is encrypted, and checks for keys again. */
async function findsPrivateKeys(ctx: OperationContext): Promise<boolean> {
  await ctx.keyring.identities().catch(() => undefined);
  return await hasKeysFor('safetyBackup', ctx);
}

/** @throws BackupError `storageUnavailable`, `cancelled` */
async function readTarget(
  { context, location, reader = new CatalogReader() }: PlannedWrite,
  signal: AbortSignal,
): Promise<CatalogSet[]> {
  const reading = reader.readEntries(resolvePath(contextFolderIn(location, context)), context, signal);
  return await raceWithAbort(reading, signal, 'The backup').catch((thrown: unknown) => {
    // A user who may only write to a bucket can still back up. The comparison with earlier backups reports that.
    if (toBackupError(thrown).code === 'storageDenied') return [];
    throw thrown;
  });
}

/**
 * Returns the target's backups of the same streams under any context, before the first backup of this one. A run that lacks
 * its keys may lack its name too. A bucket is not searched, because its policy often confines each job to its own prefix.
 */
async function readOtherContexts(
  { location, purpose, live }: PlannedWrite,
  own: readonly CatalogSet[],
  signal: AbortSignal,
): Promise<CatalogSet[]> {
  const isFirst = !own.some(({ safety, points }) => safety === undefined && points.some(isDataRestorePoint));
  if (purpose !== 'backup' || !isFirst || !traitsOf(location).isOnDisk) return [];
  const limited = AbortSignal.any([signal, AbortSignal.timeout(otherLocationTimeoutMs)]);
  const reading = new CatalogReader().readEntries(resolvePath(location), undefined, limited);
  const sets = await raceWithAbort(reading, limited, 'The backup').catch(() => []);
  throwIfAborted(signal, 'The backup');
  if (live === undefined) return sets;
  const createdByName = new Map(live.map(({ config, created }) => [config.name, created]));
  const isLive = ({ stream, sample }: RestorePoint) => sample?.created === (createdByName.get(stream) ?? '');
  return sets.map((set) => ({ ...set, points: set.points.filter(isLive) }));
}

/** Returns the sets in the other known locations, and the reason for each location that is unreadable. */
async function readOtherLocations(
  { context, location: target }: PlannedWrite,
  { plaintextPolicy, signal }: OperationContext,
): Promise<{ sets: CatalogSet[]; problems: string[] }> {
  const locations = new Set((await plaintextPolicy?.listLocations(context))?.map((each) => resolvePath(each)));
  locations.delete(resolvePath(target));
  const deadline = AbortSignal.timeout(otherLocationTimeoutMs);
  const limited = AbortSignal.any([signal, deadline]);
  const problems: string[] = [];
  const read = async (location: string) => {
    try {
      const reading = new CatalogReader().readEntries(contextFolderIn(location, context), context, limited);
      return await raceWithAbort(reading, limited, 'The backup');
    } catch (error) {
      throwIfAborted(signal, 'The backup');
      const cause = deadline.aborted ? 'The location does not respond.' : withFinalPeriod(messageOf(error));
      problems.push(`Could not check whether the backups in ${location} are encrypted. ${cause}`);
      return [];
    }
  };
  return { sets: (await Promise.all([...locations].map(read))).flat(), problems };
}

/**
 * Returns the streams whose latest backup with messages is encrypted, each with that backup. A stream without one follows the latest
 * backup of a job that selects it, or else the latest of all. Only an ordinary backup turns
 * encryption off. A private key alone encrypts safety backups, so they do not overrule it for the next ordinary backup.
 */
function findEncryptedStreams(
  sets: readonly CatalogSet[],
  streams: readonly string[],
  purpose: PlannedWrite['purpose'],
): { stream: string; set: CatalogSet }[] {
  const isEncrypted = (set: CatalogSet) => set.recipientsId !== undefined;
  if (!sets.some(isEncrypted)) return [];
  const rankOf = (set: CatalogSet) => Number(purpose === 'backup' && set.safety === undefined);
  const candidates = sets
    .filter((set) => set.safety === undefined || isEncrypted(set))
    // An unencrypted copy has the time of its original.
    .sort((a, b) => rankOf(a) - rankOf(b) || a.started - b.started || Number(isEncrypted(a)) - Number(isEncrypted(b)));
  const latest = new Map<string, CatalogSet>();
  for (const set of candidates)
    for (const point of set.points) if (isDataRestorePoint(point)) latest.set(point.stream, set);
  const latestSets = new Set(latest.values());
  const current = candidates.filter((set) => latestSets.has(set));
  return streams.flatMap((stream) => {
    const set =
      latest.get(stream) ?? current.findLast(({ scope }) => isStreamSelected(stream, scope)) ?? current.at(-1);
    return set !== undefined && isEncrypted(set) ? { stream, set } : [];
  });
}

function describeEncryptedStreams(encrypted: ReturnType<typeof findEncryptedStreams>): string | undefined {
  const [first] = encrypted;
  if (first === undefined) return undefined;
  const saved = encrypted.filter(({ stream, set }) => set.points.some((point) => point.stream === stream));
  const streams = [...new Set(saved.map(({ stream }) => stream))];
  const { directory } = (saved[0] ?? first).set;
  if (streams.length === 0) return `The latest backup of other streams, ${directory}, is encrypted.`;
  return streams.length === 1
    ? `Stream ${streams.join()} has an encrypted backup in ${directory}.`
    : `Streams ${joinFirstNames(streams, maxNamedStreams)} have encrypted backups, such as ${directory}.`;
}
