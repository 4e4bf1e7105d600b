import type { CheckedStatus, RunReport, StreamNote } from '../../engine';
import { countOf, formatBytes } from '../../engine/helpers';
import { describeByKind, describeGroup, describeLosses, formatAgeOf, shortenStep } from './describeStreams';

/** The kinds of notes that are worded from their figures. */
const groupedKinds: readonly StreamNote['kind'][] = ['reset', 'tooOld', 'noBackup', 'failed', 'interrupted'];

/**
 * Returns the short form of a status check.
 *
 * @param isAlone Whether this is the only account of the output.
 */
export function summarizeStatus(checked: CheckedStatus, isAlone = true): RunReport {
  const { status, result, streamNotes, locationNotes, losses, steps = [] } = checked;
  const select = (kind: StreamNote['kind']) => streamNotes.flatMap((note) => (note.kind === kind ? note.stream : []));
  const age = formatAgeOf(streamNotes.flatMap(({ takenAt }) => takenAt ?? []));
  const deleted = result.streams.flatMap(({ name, state }) => (state === 'missing' ? name : []));
  const interrupted = [...new Set(select('interrupted'))].sort();
  const details = [
    ...describeGroup(
      interrupted,
      'may be missing or reject publishers until a repair finishes an interrupted operation',
    ),
    ...describeLosses(losses),
    ...new Set(losses.flatMap(({ serverChange }) => serverChange ?? [])),
    ...describeGroup(select('tooOld'), `was last backed up ${age} ago`, `were last backed up as long as ${age} ago`),
    ...describeGroup(select('noBackup'), 'has no good backup', 'have no good backup'),
    ...describeFailures(checked),
    ...describeByKind(streamNotes.filter(({ kind }) => !groupedKinds.includes(kind))),
    ...describeGroup(
      deleted,
      'no longer exists, but its last backup is kept',
      'no longer exist, but their last backups are kept',
    ),
    ...locationNotes,
    ...describeHeldSets(checked),
    ...(status === 'ok' && isAlone ? ['Only the backups were checked. To check the server too, run assess.'] : []),
  ];
  return {
    status,
    details,
    summary: status === 'reset' ? describeOtherStreams(checked) : checked.summary,
    steps: steps.filter((step) => step.kind !== 'resolve' || !interrupted.includes(step.stream)).map(shortenStep),
  };
}

/** The line of a failed job already gives a reason. */
function describeFailures({ streamNotes, result }: CheckedStatus): string[] {
  const failures = streamNotes.filter(({ kind }) => kind === 'failed');
  if (result.failedRuns.length === 0) return describeByKind(failures);
  const streams = failures.map(({ stream }) => stream);
  return describeGroup(streams, 'failed in the last backup (--verbose has the reasons)');
}

/** An open loss always holds sets, and its steps release them. */
function describeHeldSets({ losses, result: { heldSets } }: CheckedStatus): string[] {
  if (heldSets === undefined || losses.length > 0) return [];
  const size = formatBytes(heldSets.reduce((sum, { bytes }) => sum + bytes, 0));
  return [
    `Prune keeps ${countOf(heldSets.length, 'backup set')} (${size}) regardless of its rule. For the reasons, add --verbose.`,
  ];
}

function describeOtherStreams({ result: { streams, directory } }: CheckedStatus): string {
  const times = streams.flatMap(({ state, takenAt }) => (state === 'ok' && takenAt !== undefined ? takenAt : []));
  if (times.length === 0) return `The backups are in ${directory}`;
  return `The backups of ${countOf(times.length, 'other stream')} are good (at most ${formatAgeOf(times)} old): ${directory}`;
}
