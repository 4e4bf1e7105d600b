import type { BackupResult, StreamBackupResult } from '../../results/runResults';
import { countOf } from '../../util/countOf';
import { formatBytes } from '../../util/formatBytes';
import { groupBy } from '../../util/groupBy';
import { joinFirstNames, joinNames } from '../../util/joinNames';
import { describeComparison } from '../backup/describeComparison';
import { describeLosses } from '../backup/describeLosses';
import { describeRolledBackConsumers } from '../run/describeRolledBackConsumers';
import type { RunReport } from './report';

const missingStreamAdvice = 'the stream does not exist. Check its name and the context.';

/**
 * Builds the report for the backup of one account. The status is `ok` only if a set was kept and every stream is
 * complete.
 */
export function reportBackup(result: BackupResult): RunReport {
  const { directory, streams, mayLackStreams, expectedResets, seconds } = result;
  const details = [
    ...describeLosses(result),
    ...(expectedResets === undefined ? [] : [`Accepted the expected reset of ${joinFirstNames(expectedResets, 5)}.`]),
    ...streams.flatMap(describeStreamProblems),
    ...describeFullBackups(streams),
    ...(mayLackStreams === undefined ? [] : [mayLackStreams]),
  ];
  const complete = streams.filter(isComplete);
  const keptSummary =
    directory === undefined
      ? 'No backup was created.'
      : `Backed up ${complete.length} of ${countOf(streams.length, 'stream')} to ${directory}`;
  if (streams.some(({ outcome }) => outcome === 'cancelled')) {
    return { status: 'cancelled', details, summary: `The backup was canceled. ${keptSummary}` };
  }
  if (directory === undefined) {
    const reason = streams.length === 0 ? 'The account has no streams.' : 'The backup failed.';
    return { status: 'failed', details, summary: `${reason} ${keptSummary}` };
  }
  if (complete.length < streams.length || mayLackStreams !== undefined) {
    return { status: 'incomplete', details, summary: `The backup is incomplete. ${keptSummary}` };
  }
  return { status: 'ok', details, summary: `${summarizeTotals(streams)} in ${seconds.toFixed(1)} s: ${directory}` };
}

/** Returns whether a stream's backup is complete. A partially saved stream also has an `error`. */
export function isComplete({ error, notRestorable, compared }: StreamBackupResult): boolean {
  return error === undefined && notRestorable === undefined && compared !== 'notCompared';
}

function describeStreamProblems(stream: StreamBackupResult): string[] {
  const { name, error, notRestorable, notChecked, missingConsumers } = stream;
  const consumers =
    missingConsumers.length === 0
      ? undefined
      : `${name}: these consumers are not in the archive: ${missingConsumers.join(', ')}. ` +
        'JetStream Backup restores them from the manifest; the NATS CLI does not.';
  return [
    error && `${name}: ${error.code === 'streamNotFound' ? missingStreamAdvice : error.message}`,
    notRestorable,
    describeComparison(stream),
    notChecked,
    consumers,
    describeRolledBackConsumers(stream),
  ].filter((line) => line !== undefined);
}

/** Returns one line for each reason why streams got a full backup instead of an increment. */
export function describeFullBackups(streams: readonly StreamBackupResult[]): string[] {
  const full = streams.filter(({ fullBecause }) => fullBecause !== undefined);
  return [...groupBy(full, ({ fullBecause }) => fullBecause)].map(([reason, group]) => {
    const names = group.length <= 3 ? joinNames(group.map(({ name }) => name)) : countOf(group.length, 'stream');
    return `Full backup of ${names}: ${reason}`;
  });
}

function summarizeTotals(streams: readonly StreamBackupResult[]): string {
  const count = countOf(streams.length, 'stream');
  if (streams.every(({ outcome }) => outcome === 'configurationOnly')) return `Saved the configuration of ${count}`;
  const sumOf = (field: 'messages' | 'bytes' | 'archiveBytes') =>
    streams.reduce((sum, stream) => sum + stream[field], 0);
  const totals = `${countOf(sumOf('messages'), 'message')}, ${formatBytes(sumOf('bytes'))}`;
  const increments = streams.flatMap(({ increment }) => increment ?? []);
  if (increments.length === 0) return `Backed up and verified ${count} (${totals})`;
  const added = countOf(
    increments.reduce((sum, { messages }) => sum + messages, 0),
    'new message',
  );
  return `Backed up and verified ${count} (${totals}; ${countOf(increments.length, 'increment')} with ${added}; wrote ${formatBytes(sumOf('archiveBytes'))})`;
}
