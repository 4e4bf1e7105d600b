import type { Bucket } from '../../model';
import type { BucketEntry, PlannedEntry, RestoredEntry } from '../../results/bucketResults';
import { entryNounOf, streamNameOf } from '../../util/bucketNames';
import { filterLazily, mapLazily, type LazyList } from '../../util/lazyList';
import { countOf, formatBytes, groupDigits, joinFirstNames } from '../../util/text/format';
import { createAssessment, toFindings, type Assessment, type Finding } from '../run/assessment';
import type { RunStatus } from '../run/exitCodes';
import type { LazyEntryRestoreResult } from './bucketRequests';

/** Maximum number of entries that a plan lists for each action by default. The others are counted. */
const maxListedEntries = 50;

const outcomesByAction = { create: 'restored', overwrite: 'restored', none: 'unchanged', reject: 'failed' } as const;

/** Returns whether a planned entry would be written. */
export function isEntryWrite({ action }: PlannedEntry): boolean {
  return outcomesByAction[action] === 'restored';
}

/** Returns the result that a plan has if every write succeeds. For a plan without writes, that is its real result. */
export function predictEntryRestore(bucket: Bucket, planned: LazyList<PlannedEntry>): LazyEntryRestoreResult {
  const entries = mapLazily(planned, ({ name, action, error }) => ({
    name,
    outcome: outcomesByAction[action],
    ...(error && { error }),
  }));
  return { bucket, entries, seconds: 0 };
}

/** The results of a restore, in which only the entries with a problem are listed. */
interface ResultTally {
  counts: Record<RestoredEntry['outcome'], number>;
  failures: RestoredEntry[];
  warnings: string[];
  hasCreated: boolean;
}

function tallyResults(entries: LazyList<RestoredEntry>): ResultTally {
  const counts = { restored: 0, unchanged: 0, failed: 0, cancelled: 0, unknown: 0 };
  const tally: ResultTally = { counts, failures: [], warnings: [], hasCreated: false };
  for (const entry of entries) {
    const { outcome, overwritten, warnings = [] } = entry;
    counts[outcome]++;
    if (outcome === 'failed' || outcome === 'unknown') tally.failures.push(entry);
    tally.warnings.push(...warnings);
    tally.hasCreated ||= outcome === 'restored' && overwritten === undefined;
  }
  return tally;
}

/**
 * Assesses a restore of keys or objects. The status is `ok` only if the server has the content of every selected entry.
 *
 * @param rejected Number of the failed entries that the plan had already rejected.
 */
export function assessEntryRestore(
  { bucket, entries, savedIn }: Omit<LazyEntryRestoreResult, 'seconds'>,
  rejected = 0,
): Assessment {
  const tally = tallyResults(entries);
  const { restored, unchanged } = tally.counts;
  const findings = [
    ...toFindings('error', describeFailures(tally.failures, 'unknown', 'Could not confirm the restore of')),
    ...toFindings('error', describeFailures(tally.failures, 'failed', 'Could not restore')),
    ...toFindings('warning', tally.warnings),
    ...(savedIn === undefined ? [] : [describeSavedValues(bucket, savedIn, tally, rejected)]),
  ];
  const noun = entryNounOf(bucket);
  const differing = entries.length - unchanged;
  const share = `${restored === differing ? '' : `${groupDigits(restored)} of `}${countOf(differing, noun)}`;
  const summary =
    differing === 0
      ? `Nothing was changed, because every selected ${noun} already has the content of the backup. If that content is wrong, choose an earlier backup.`
      : `Restored ${share} of bucket ${bucket.name}.${unchanged === 0 ? '' : ` The server already had the backed-up content of ${countOf(unchanged, `other ${noun}`)}.`}`;
  const status = statusOf(tally);
  const ending = status === 'cancelled' ? ' The restore was canceled. Repeat it to restore the rest.' : '';
  return createAssessment(status, summary + ending, findings);
}

function describeSavedValues(
  bucket: Bucket,
  source: string,
  { counts, failures, hasCreated }: ResultTally,
  rejected: number,
): Finding {
  const finding: Finding = { severity: 'note', text: `The previous values are saved in ${source}` };
  // The folder can also have the value of an entry that another client changed first. An undo would overwrite that change.
  if (failures.length > rejected || counts.restored === 0) return finding;
  const goal = `put the previous values back${hasCreated ? ` and keep the recreated ${entryNounOf(bucket)}s` : ''}`;
  return { ...finding, steps: [{ kind: 'restoreEntries', goal, stream: streamNameOf(bucket), source, keys: ['*'] }] };
}

function statusOf({ counts, failures }: ResultTally): RunStatus {
  if (counts.cancelled > 0) return 'cancelled';
  if (failures.length === 0) return 'ok';
  return counts.restored + counts.unchanged > 0 ? 'incomplete' : 'failed';
}

/** Returns one text for each reason, because a lost connection fails every remaining entry. */
function describeFailures(
  entries: readonly RestoredEntry[],
  outcome: RestoredEntry['outcome'],
  opening: string,
): string[] {
  const failures = entries.filter((entry) => entry.outcome === outcome);
  return [...Map.groupBy(failures, ({ error }) => error?.message ?? '')].map(
    ([reason, group]) =>
      `${opening} ${joinFirstNames(
        group.map(({ name }) => JSON.stringify(name)),
        maxListedEntries,
      )}. ${reason}`,
  );
}

/** Returns the lines that describe the entries of a plan. They never contain a value, which may be a secret. */
export function describePlannedEntries(bucket: Bucket, entries: LazyList<PlannedEntry>, listsAll = false): string[] {
  const noun = entryNounOf(bucket);
  const select = (action: PlannedEntry['action']) => filterLazily(entries, (entry) => entry.action === action);
  const lines = (['reject', 'overwrite', 'create'] as const).flatMap((action) => {
    const matching = select(action);
    const listed = Array.from(
      { length: listsAll ? matching.length : Math.min(matching.length, maxListedEntries) },
      (_, index) => describePlannedEntry(matching.at(index)!),
    );
    const omitted = matching.length - listed.length;
    return omitted === 0 ? listed : [...listed, `${action} ${countOf(omitted, `more ${noun}`)}`];
  });
  const skipped = select('none').length;
  return skipped === 0 ? lines : [...lines, `skip ${countOf(skipped, noun)} that the server already has`];
}

function describePlannedEntry({ name, action, backup, server, error }: PlannedEntry): string {
  const replaced = action === 'overwrite' && server ? ` replaces ${describeRevision(server)}` : '';
  const detail = error === undefined && backup ? describeRevision(backup) + replaced : error?.message;
  return `${action} ${JSON.stringify(name)}: ${detail}`;
}

function describeRevision({ revision, size, time, problem }: BucketEntry): string {
  const damage = problem === undefined ? '' : ', damaged';
  return `revision ${revision} (${formatBytes(size)}, ${time.replace(/\.\d+Z$/, 'Z')}${damage})`;
}
