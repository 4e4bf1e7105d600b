import type {
  BackupResult,
  RestoreResult,
  StreamBackupResult,
  StreamRestoreResult,
} from '../../src/engine/results/runResults';
import { plainSettings, restoreRequest, runRestore } from '../support/engine/engineRun';
import { natsCli } from '../support/servers/natsCli';
import { withNatsServer } from '../support/servers/natsServer';
import { deleteStream } from '../support/streams/sampleStreams';
import type { Outage } from './deployment';
import { join } from 'node:path';
import { readAccount, type StreamContents } from './streamContents';
import type { Finding } from './finding';

export type AccountContents = ReadonlyMap<string, StreamContents | undefined>;

/** The observed state of the account before and after a run. */
export interface AccountBeforeAndAfter {
  before: AccountContents;
  after: AccountContents;
  outage: Outage;
  /** Name of the stream whose keys were rewritten during the run. */
  busyBucket?: string | undefined;
}

/**
 * Restores each stream that is reported as backed up onto a new server, and compares it with the original. The NATS CLI
 * restores everything except increments. If the manifest has consumers that the archive lacks, the engine then restores
 * the stream again, which must bring them back.
 */
export async function checkSoakBackup(
  version: string,
  result: BackupResult,
  observed: AccountBeforeAndAfter,
): Promise<Finding[]> {
  const saved = result.streams.filter(({ outcome }) => outcome === 'backedUp');
  const { directory } = result;
  if (saved.length === 0) return [];
  if (directory === undefined) {
    // A canceled backup may keep nothing, even if some streams were complete.
    const cancelled = result.streams.some(({ outcome }) => outcome === 'cancelled');
    return cancelled ? [] : [{ broken: 'false success', text: 'streams are backed up, and there is no set' }];
  }
  return await withNatsServer({ version }, async ({ url }) => {
    const findings: Finding[] = [];
    for (const stream of saved) {
      const problem = await findBackupProblem(url, directory, stream, observed);
      if (problem !== undefined)
        findings.push({ broken: 'false success', text: `backup of ${stream.name}: ${problem}` });
    }
    return findings;
  });
}

async function findBackupProblem(
  url: string,
  directory: string,
  result: StreamBackupResult,
  observed: AccountBeforeAndAfter,
): Promise<string | undefined> {
  const { name, increment, missingConsumers } = result;
  const compare = async (failure: string | undefined, mayBeMissing: readonly string[]) => {
    if (failure !== undefined) return `it cannot be restored: ${failure}`;
    const copy = (await readAccount(url)).get(name);
    if (copy !== undefined) await deleteStream(url, name);
    return compareBackedUpStream(copy, result, observed, mayBeMissing);
  };
  if (increment === undefined) {
    const problem = await compare(await restoreWithNatsCli(url, join(directory, 'data', name)), missingConsumers);
    if (problem !== undefined || missingConsumers.length === 0) return problem;
  }
  return await compare(await restoreWithEngine(url, directory, name), []);
}

/**
 * Describes how the restored copy of a backup differs from its stream, or returns undefined if it matches.
 *
 * @param mayBeMissing Consumers that the restoring program could not read.
 */
export function compareBackedUpStream(
  copy: StreamContents | undefined,
  { name, error }: Pick<StreamBackupResult, 'name' | 'error'>,
  observed: AccountBeforeAndAfter,
  mayBeMissing: readonly string[] = [],
): string | undefined {
  if (name === observed.busyBucket) return compareBucketKeys(copy, observed, name, error === undefined);
  // An incomplete backup may lack the consumers that its error names, if a server was unavailable.
  const consumers = observed.outage === 'none' ? [] : [...(observed.before.get(name)?.consumers.keys() ?? [])];
  const offline = consumers.filter((each) => error?.message.includes(each));
  return compareStreamCopy(copy, observed, name, {
    mayBeMissing: (consumer) => mayBeMissing.includes(consumer) || offline.includes(consumer),
    mayBeBehind: observed.outage === 'killed',
  });
}

/**
 * Checks that a copy of a bucket has the original or a newer revision of each key. An incomplete copy may lack the keys
 * that were rewritten during the run.
 */
function compareBucketKeys(
  copy: StreamContents | undefined,
  { before, after }: AccountBeforeAndAfter,
  name: string,
  isComplete: boolean,
): string | undefined {
  const original = before.get(name);
  if (copy === undefined || original === undefined) return 'the bucket does not exist';
  const lost = [...original.latestSeqBySubject].filter(([key, seq]) => {
    const copied = copy.latestSeqBySubject.get(key);
    if (copied === undefined) return isComplete || after.get(name)?.latestSeqBySubject.get(key) === seq;
    return copied <= seq && copy.messages.get(seq) !== original.messages.get(seq);
  });
  return lost.length === 0
    ? undefined
    : `${lost.length} of ${original.latestSeqBySubject.size} keys are missing or changed`;
}

/** Restores a stream with one replica, and returns the reason if that fails. */
async function restoreWithEngine(url: string, source: string, name: string): Promise<string | undefined> {
  const request = restoreRequest(plainSettings(url), source, { streams: [name], overrides: { replicas: 1 } });
  const { plan, result } = await runRestore(request);
  // Concurrent scenarios still need their merged archives.
  for (const backup of plan.backups) await backup.close();
  const [stream] = result.streams;
  return stream?.outcome === 'restored' ? undefined : `${stream?.outcome}: ${stream?.error?.message}`;
}

/** NATS CLI arguments for a restore with one replica, because the new server is standalone. */
const standaloneRestoreArgs = ['backup', 'restore', 'stream', '--replicas', '1'];

/**
 * Restores a folder with the NATS CLI, and returns the output if that fails. Timeouts are retried, because a busy
 * server does not indicate a bad backup.
 */
export async function restoreWithNatsCli(url: string, folder: string, attempts = 5): Promise<string | undefined> {
  const { code, stdout, stderr } = await natsCli(['--server', url, ...standaloneRestoreArgs, folder]);
  if (code === 0) return undefined;
  const text = stdout + stderr;
  if (!/timeout|deadline|no responders/i.test(text)) return text;
  if (attempts === 1) throw new Error(`nats is too slow to restore ${folder}: ${text}`);
  return await restoreWithNatsCli(url, folder, attempts - 1);
}

/**
 * Compares a restore result with the server's state. `observed.before` is the state that was backed up.
 *
 * @param isForeign Returns whether a stream belongs to another client or another restore.
 */
export function checkSoakRestore(
  result: RestoreResult,
  observed: AccountBeforeAndAfter,
  isForeign: (stream: StreamRestoreResult) => boolean,
): Finding[] {
  return result.streams.flatMap((stream) => {
    const text = findRestoreProblem(stream, observed, isForeign(stream));
    if (text === undefined) return [];
    const broken = stream.outcome === 'restored' ? 'false success' : 'left-over';
    return [{ broken, text: `restore of ${stream.name}: ${text}` }];
  });
}

function findRestoreProblem(
  result: StreamRestoreResult,
  observed: AccountBeforeAndAfter,
  isForeign: boolean,
): string | undefined {
  const { name, outcome, leftBehind } = result;
  if (outcome === 'restored')
    return isForeign ? 'it is the stream of another client' : compareRestoredStream(result, observed);
  const exists = observed.after.has(name) && !isForeign;
  return exists && leftBehind === 'nothing' ? `${outcome}, no leftover is reported, but the stream exists` : undefined;
}

/**
 * Describes how a restored stream differs from `observed.before`, or returns undefined if it matches. A cluster creates
 * the consumers after its reply, so a server outage can reset or lose them. Messages must always match.
 */
export function compareRestoredStream(
  { name, compared }: Pick<StreamRestoreResult, 'name' | 'compared'>,
  observed: AccountBeforeAndAfter,
): string | undefined {
  const { before, after, outage } = observed;
  return compareStreamCopy(after.get(name), { ...observed, after: before }, name, {
    mayBeMissing: () => outage !== 'none' && compared === 'differs',
    mayBeBehind: outage === 'killed' || (outage === 'suspended' && compared !== 'equal'),
  });
}

interface ConsumerTolerance {
  mayBeMissing: (consumer: string) => boolean;
  /** Whether an ack floor may be lower than the original, which redelivers messages. */
  mayBeBehind: boolean;
}

/**
 * Describes how a copy differs from its stream, or returns undefined if it matches. Messages that were added or removed
 * during the run may be present or absent.
 */
function compareStreamCopy(
  copy: StreamContents | undefined,
  { before, after }: AccountBeforeAndAfter,
  name: string,
  { mayBeMissing, mayBeBehind }: ConsumerTolerance,
): string | undefined {
  const original = before.get(name);
  if (original === undefined) return 'no client created this stream';
  if (copy === undefined) return 'the stream does not exist';
  const current = after.get(name) ?? original;
  const missing = [...original.messages].filter(
    ([seq, hash]) => current.messages.has(seq) && copy.messages.get(seq) !== hash,
  );
  if (missing.length > 0) return `${missing.length} of ${original.messages.size} messages are missing or changed`;
  const newest = Math.max(0, ...original.messages.keys());
  const unexpected = [...copy.messages].filter(([seq, hash]) => seq <= newest && original.messages.get(seq) !== hash);
  if (unexpected.length > 0) return `${unexpected.length} deleted messages reappeared`;
  for (const [consumer, floor] of original.consumers) {
    // A killed backup leaves its temporary consumer for 30 seconds.
    if (consumer.startsWith('jetstream-backup-reader-')) continue;
    const copied = copy.consumers.get(consumer);
    if (copied === undefined) {
      if (mayBeMissing(consumer)) continue;
      return `consumer ${consumer} is missing`;
    }
    // Two floors are equivalent if the stream has no message between them.
    const hasMessageIn = (from: number, to: number) => [...copy.messages.keys()].some((seq) => seq > from && seq <= to);
    if (
      copied > Math.max(floor, newest) ||
      hasMessageIn(floor, copied) ||
      (!mayBeBehind && hasMessageIn(copied, floor))
    )
      return `consumer ${consumer} is at ${copied} instead of ${floor}`;
  }
  return undefined;
}
