import type { ConsumerSnapshot, MessageFilter, StreamConfig } from '../../../../model';
import { countOf, formatFirstNames } from '../../../../util/text/format';
import { toDetail, type PlanWarning } from '../../../run/planNotes';
import { describeSplitBatch } from '../../rewrite/parseMessageFilter';
import { findStoredBucket } from '../../rewrite/renameBucket';
import type { RewrittenArchive } from '../../rewrite/rewriteArchive';
import type { PlannedUpload } from '../restorePlan';

/** Maximum number of consumers that one warning names. */
const maxListedConsumers = 20;

/**
 * Returns the plan's warnings about a filter: its effect on the stream and on each consumer, and its limits.
 *
 * @param isRollback Whether the user cuts a live stream. The warnings that apply to every cut are then details.
 */
export function describeFilterEffects(upload: PlannedUpload, isRollback = false): PlanWarning[] {
  const routine = (text: string) => (isRollback ? toDetail(text) : text);
  const { config, summary, rewritten } = upload;
  const filter = rewritten?.changes.filter;
  if (rewritten === undefined || filter === undefined) return describeSplitBatch(rewritten?.batchStart);
  const limit =
    filter.until === undefined
      ? []
      : [
          routine(
            'Messages that were overwritten, deleted or expired before the backup cannot come back from it, even if ' +
              'they existed at the chosen point. An earlier backup may have them.',
          ),
        ];
  if (rewritten.dropped === 0) return ['The filter drops no message of the backup.', ...limit];
  return [
    ...(summary.messages === 0 ? [describeEmptyResult(upload, filter)] : []),
    ...describeSplitBatch(rewritten.batchStart),
    ...describeSplitObjects(upload, filter),
    ...describeOriginEffects(config),
    ...(rewritten.changes.endsAtLastMessage && !rewritten.endsInGap
      ? [
          `New messages start at sequence ${summary.lastSeq + 1n}, and consumers that had passed that sequence move back to it.`,
        ]
      : [
          routine(
            `The sequences of dropped messages are not reused: new messages start at ${summary.lastSeq + 1n} or later.`,
          ),
          ...describeConsumers(upload, rewritten).map(routine),
        ]),
    ...limit,
  ];
}

function describeEmptyResult({ source: { config } }: PlannedUpload, filter: MessageFilter): string {
  if (filter.subjects === undefined) return 'All messages are after the chosen point, so the stream will be empty.';
  const hint = config.subjects ? ` The stream's subjects are ${config.subjects.join(', ')}.` : '';
  return `No message matches the filter, so the restored stream is empty.${hint}`;
}

function describeSplitObjects({ source }: PlannedUpload, { subjects }: MessageFilter): string[] {
  if (subjects === undefined || findStoredBucket(source.config)?.kind !== 'object') return [];
  return ['An object is readable only if the filter keeps both its metadata and its chunks.'];
}

function describeOriginEffects({ name, mirror, sources = [] }: StreamConfig): string[] {
  if (mirror !== undefined)
    return [
      `Mirror ${name} continues after the backup's last sequence, so it keeps a gap that its origin does not have.`,
    ];
  if (sources.length === 0) return [];
  return [`${name} can fetch the dropped messages from its sources again. To prevent that, remove "sources".`];
}

/** Groups the consumers by whether they have received any dropped message. */
function describeConsumers({ summary, source }: PlannedUpload, rewritten: RewrittenArchive): string[] {
  const { original, firstDroppedSeq = 0n } = rewritten;
  const pendingBefore = new Map(original.consumers.map(({ name, position }) => [name, position.ackPending]));
  const label = ({ name, position }: ConsumerSnapshot) => {
    const removed = (pendingBefore.get(name) ?? 0) - position.ackPending;
    const pending = removed > 0 ? `, ${countOf(removed, 'unacknowledged message')} dropped` : '';
    return `${name} (at sequence ${position.delivered.stream}${pending})`;
  };
  const consumers = [...summary.consumers, ...source.missingConsumers];
  const isPastCut = ({ position }: ConsumerSnapshot) => position.delivered.stream >= firstDroppedSeq;
  const describeGroup = (group: ConsumerSnapshot[], singular: string, plural: string) => {
    if (group.length === 0) return [];
    const labels = formatFirstNames(group.map(label), maxListedConsumers);
    return [group.length === 1 ? `Consumer ${labels} ${singular}` : `Consumers ${labels} ${plural}`];
  };
  return [
    ...describeGroup(
      consumers.filter(isPastCut),
      'keeps its position. It may already have delivered dropped messages.',
      'keep their positions. They may already have delivered dropped messages.',
    ),
    ...describeGroup(
      consumers.filter((consumer) => !isPastCut(consumer)),
      'keeps its position and skips the dropped messages.',
      'keep their positions and skip the dropped messages.',
    ),
  ];
}
