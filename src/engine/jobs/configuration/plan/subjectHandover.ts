import { effectiveSubjects, intersectSubjects, subjectsOverlap } from '../../../config/names/subjects';
import { AccountStreams, subjectConfigOf } from '../../../config/verdict/server/accountStreams';
import { findUncoveredSubjects } from '../../../config/verdict/server/subjectChecks';
import { BackupError, toPlainError } from '../../../errors';
import type { JsonObject, StreamConfig } from '../../../model';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { isSent, toRefusedItem, type PlannedConfiguration } from './plan';

/**
 * Returns, as refused items, the stream updates that would leave a moved subject without a stream: because the stream
 * that receives it is refused, or because an invalid file may define that stream.
 */
export async function findUnsafeReleases(
  items: readonly PlannedConfiguration[],
  invalidFile: string | undefined,
): Promise<PlannedConfiguration[]> {
  const streams = items.filter(({ change }) => change.kind === 'stream');
  const refused = streams.filter(({ change }) => change.action === 'refused');
  if (refused.length === 0 && invalidFile === undefined) return [];
  const findRefused = await indexReceivers(refused);
  const findAccepted = await indexReceivers(streams.filter(isSent));
  const withheld = await mapYielding(streams.filter(isSent), (item) => {
    const received = findAccepted(item).flatMap(({ subjects }) => subjects);
    for (const { stream, subjects } of findRefused(item)) {
      const lost = findUncoveredSubjects(subjects, received);
      if (lost.length > 0)
        return withhold(item, lost, `stream ${stream}, which cannot be applied. Correct that stream`);
    }
    const dropped = findUncoveredSubjects(listReleasedSubjects(item), received);
    if (invalidFile === undefined || dropped.length === 0) return [];
    return withhold(item, dropped, `a stream in ${invalidFile}, which cannot be read. Correct or remove that file`);
  });
  return withheld.flat();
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
      const shared = subjectsOf(index.find(stream)).flatMap((subject) =>
        released.filter((each) => subjectsOverlap(each, subject)).map((each) => intersectSubjects(each, subject)),
      );
      return { stream, subjects: findUncoveredSubjects(shared, subjectsOf(update.wanted)) };
    });
  };
}

/** Returns the subjects that a stream's update removes or narrows. */
function listReleasedSubjects({ live, wanted }: PlannedConfiguration): string[] {
  return findUncoveredSubjects(subjectsOf(live), subjectsOf(wanted));
}

function subjectsOf(config: JsonObject | undefined): string[] {
  return config === undefined ? [] : effectiveSubjects(subjectConfigOf(config));
}

function withhold(item: PlannedConfiguration, subjects: string[], receiver: string): PlannedConfiguration {
  const text = `Stream ${item.change.stream} is not updated, because no stream would store ${subjects.join(', ')}. These messages may be meant for ${receiver} first.`;
  return toRefusedItem(item, toPlainError(new BackupError('notSupported', text)));
}
