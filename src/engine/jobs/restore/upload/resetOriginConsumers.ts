import type { JsonObject } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { OriginConsumer } from '../../../nats/api/originConsumer';
import { textOf } from '../../../nats/api/replies';
import { findArchivedSourcePosition } from '../../../nats/api/sourcePosition';
import { stepsFieldOf, type Advice } from '../../../nextStep';
import type { StreamRestoreResult } from '../../../results/runResults';
import { poll } from '../../../util/async/retry';
import { maxBigint } from '../../../util/bigintBounds';
import type { UploadedStream } from '../plan/copyUpload';
import { describeObstacle, listNamedLinks } from '../plan/effects/planOriginResets';
import type { PlannedUpload } from '../plan/restorePlan';
import { diffValues } from './diffValues';
import { withShortfall } from './withShortfall';

/** Time in which the origin's server learns that a deleted follower has unsubscribed. Gateways are checked every second. */
const unsubscribeTimeoutMs = 3000;

/** Moves the consumers back to the upload's positions, and then restores the follower. One that stays ahead is a difference. */
export async function restoreWithOriginResets(
  api: JetStreamApi,
  planned: UploadedStream,
  restoreStream: () => Promise<StreamRestoreResult>,
): Promise<StreamRestoreResult> {
  const skips: (Advice & { what: string })[] = [];
  for (const link of planned.namesConsumers ? listNamedLinks(planned.upload) : []) {
    const consumer = new OriginConsumer(api.connection, link);
    const advice = await resetConsumer(consumer, link, planned);
    if (advice !== undefined) skips.push({ ...advice, what: consumer.label });
  }
  const result = await restoreStream();
  if (skips.length === 0 || result.outcome !== 'restored') return result;
  return withShortfall(
    { ...result, ...stepsFieldOf([result, ...skips]) },
    {
      differences: skips.flatMap(({ what }) => diffValues('follower', what, 'reset', 'unchanged')),
      nextSteps: skips.map(({ text }) => text),
    },
  );
}

/** Returns what the user must do if the follower may still skip messages. */
async function resetConsumer(
  consumer: OriginConsumer,
  link: JsonObject,
  { name, renamedFrom, upload }: UploadedStream,
): Promise<Advice | undefined> {
  let seq = findNextSequence(upload, link);
  let obstacle: string;
  let isRead = false;
  try {
    const deadline = performance.now() + (renamedFrom === undefined ? unsubscribeTimeoutMs : 0);
    const state = await poll(() => consumer.find().catch(() => consumer.readByReset()), {
      delayMs: 500,
      isDone: (found) => found?.isRead !== true || performance.now() > deadline,
    });
    if (state === undefined) return undefined;
    // The backup of a drained queue shows only when it received its last message.
    seq ??= await consumer.findFirstSequenceSince(textOf(upload.source.state['last_ts']));
    if (seq === undefined) return undefined;
    seq = maxBigint(seq, state.startSeq);
    if (state.ackFloor < seq) return undefined;
    if (renamedFrom === undefined && !state.isRead) return void (await consumer.reset(seq));
    isRead = state.isRead;
    obstacle = `That consumer belongs to ${renamedFrom ?? 'another stream, which is reading it'}.`;
  } catch (error) {
    obstacle = describeObstacle(error);
  }
  const { origin, label } = consumer;
  const target = seq === undefined ? 'the first message after the backup' : `sequence ${seq}`;
  // Before 2.15, a mirror that has connected ignores a reset. Another reader would move the consumer forward again.
  const preparation = `delete ${name}${isRead ? ' and disconnect the other stream from that consumer' : ''}`;
  const text =
    `${name} may skip the messages of ${origin} since its backup, because ${label} was not reset. ${obstacle} ` +
    `To get them, first ${preparation}. Then reset that consumer to ${target}, and repeat the restore.`;
  if (seq === undefined) return { text };
  const goal = `reset ${label} after you have deleted ${name}`;
  return { text, steps: [{ kind: 'resetConsumer', subject: consumer.resetSubject, seq: String(seq), goal }] };
}

/** Returns the first sequence of an origin that the backup has not read, or undefined if none of its messages shows that. */
function findNextSequence({ config, summary, rewritten }: PlannedUpload, link: JsonObject): bigint | undefined {
  if (config.mirror !== undefined) return summary.lastSeq + 1n;
  // The messages that a filter drops must not return from the origin.
  const saved = rewritten?.original ?? summary;
  const position = findArchivedSourcePosition(saved, link);
  if (position !== undefined) return position.seq + 1n;
  return BigInt(saved.messages) === saved.lastSeq ? 1n : undefined;
}
