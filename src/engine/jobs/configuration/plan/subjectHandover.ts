import { withoutApplyMark } from '../../../config/fields/marks';
import { fieldAt } from '../../../config/fields/knownFields';
import { effectiveSubjects, intersectFilters } from '../../../config/names/subjects';
import { AccountStreams, subjectConfigOf } from '../../../config/verdict/server/accountStreams';
import { findUncoveredSubjects } from '../../../config/verdict/server/subjectChecks';
import { BackupError, toPlainError } from '../../../errors';
import type { JsonObject, StreamConfig } from '../../../model';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { isSent, toRefusedItem, type PlannedConfiguration } from './plan';

/**
 * Returns, as refused items, the stream updates that would leave a moved subject without a stream: because the stream
 * that receives it is rejected, or because a file with a mistake may define that stream.
 */
export async function findUnsafeReleases(
  items: readonly PlannedConfiguration[],
  invalidFile: string | undefined,
): Promise<PlannedConfiguration[]> {
  const streams = items.filter(({ change }) => change.kind === 'stream');
  const refused = streams.filter(({ change }) => change.action === 'refused');
  const doubtfulFile = invalidFile ?? streams.find(mayHaveMistakenSubjects)?.change.file;
  if (refused.length === 0 && doubtfulFile === undefined) return [];
  const findRefused = await indexReceivers(refused);
  const findAccepted = await indexReceivers(streams.filter(isSent));
  const withheld = await mapYielding(streams.filter(isSent), (item) => {
    const received = findAccepted(item).flatMap(({ subjects }) => subjects);
    for (const { stream, subjects } of findRefused(item)) {
      const lost = findUncoveredSubjects(subjects, received);
      if (lost.length > 0) return withhold(item, lost, `Correct stream ${stream} first, which cannot be applied.`);
    }
    const dropped = findUncoveredSubjects(listReleasedSubjects(item), received);
    if (doubtfulFile === undefined || dropped.length === 0) return [];
    return withhold(item, dropped, `Correct or remove ${doubtfulFile} first, which may define the receiving stream.`);
  });
  return withheld.flat();
}

/** Returns whether a stream may be meant to have other subjects, because they are rejected or their field is misspelled. */
function mayHaveMistakenSubjects({ change: { action, changes }, live, wanted }: PlannedConfiguration): boolean {
  const hasUnknownField = Object.keys(wanted).some((field) => fieldAt('stream', field) === undefined);
  // A server before 2.12 ignores an unknown field, and creates the stream with its name as the subject.
  if (action !== 'refused') return action === 'create' && hasUnknownField && wanted['subjects'] === undefined;
  return (
    live === undefined ||
    hasUnknownField ||
    changes.some(({ field, verdict }) => field === 'subjects' && verdict === 'refused')
  );
}

/** Returns a function that lists the subjects which an update hands over to each of the given streams. */
export async function indexReceivers(
  receivers: readonly PlannedConfiguration[],
): Promise<(update: PlannedConfiguration) => { stream: string; subjects: string[] }[]> {
  const index = await AccountStreams.fromStreams(receivers.map(({ wanted }) => wanted as StreamConfig));
  return (update) => {
    const released = listReleasedSubjects(update);
    if (released.length === 0) return [];
    return index.findOverlappingStreams({ name: update.change.stream, subjects: released }).map((stream) => {
      const shared = intersectFilters(subjectsOf(index.find(stream)), released);
      return { stream, subjects: findUncoveredSubjects(shared, subjectsOf(update.wanted)) };
    });
  };
}

/** Returns the subjects that a stream's update removes or narrows. */
function listReleasedSubjects({ live, wanted }: PlannedConfiguration): string[] {
  return findUncoveredSubjects(subjectsOf(live), subjectsOf(wanted));
}

function subjectsOf(config: JsonObject | undefined): string[] {
  return config === undefined ? [] : effectiveSubjects(subjectConfigOf(withoutApplyMark(config)));
}

function withhold(item: PlannedConfiguration, subjects: string[], advice: string): PlannedConfiguration {
  const text = `Stream ${item.change.stream} is not updated, because no stream would store ${subjects.join(', ')}. ${advice}`;
  return toRefusedItem(item, toPlainError(new BackupError('notSupported', text)));
}
