import { limitFields, limitOf, type LimitField } from '../../config/fields/streamLimits';
import type { BackupError } from '../../errors';
import type { JsonObject, StreamConfig } from '../../model';
import { createCorrectedStep } from '../../nextStep';
import { stringifyJson } from '../../util/json/losslessJson';
import { formatDuration, groupDigits } from '../../util/text/format';
import { lifetimeOf, readTtlHeader } from '../bytes/messageTtl';
import { countedSizeOf, forEachMessage, sequenceOf, timestampOf, type MessageRecord } from '../messages/messageSource';
import { mergeRefusedError, type MergeInput } from './mergeInput';
import type { MergeLayout } from './mergeLayout';
import { mergeMessages } from './mergeMessages';

/**
 * Applies the limits of a merged stream before the server does. A returning message is left out only if the backup's own
 * configuration would have removed it too, and a live message never is. The methods throw `notSupported` otherwise.
 */
export class MergeLimits {
  /** Time at which the first checked message expires, so that these methods could decide otherwise. In the unit of `now`. */
  nextExpiry = Infinity;

  /**
   * @param configs The configurations of the result, of the backup and of the live stream.
   * @param now Current time in nanoseconds since the Unix epoch.
   * @param configOption The user's name for the option that changes the configuration.
   */
  constructor(
    private readonly configs: Record<'merged' | 'backup' | 'live', StreamConfig>,
    private readonly now: number,
    private readonly configOption: string,
  ) {}

  /** Returns whether a message of the backup has expired. */
  hasExpired(message: MessageRecord): boolean {
    const { merged, backup } = this.configs;
    if (!this.isExpired(message, merged)) return false;
    if (this.isExpired(message, { ...merged, max_age: backup.max_age ?? 0 })) return true;
    throw this.loweredError('max_age');
  }

  /** Checks that a `max_age` that the user has lowered for the merge removes no live message. */
  async assertLiveMessagesLast(input: MergeInput): Promise<void> {
    const { merged, live } = this.configs;
    if (limitOf(merged, 'max_age') >= limitOf(live, 'max_age')) return;
    await forEachMessage(input.read(), (message) => {
      if (this.isExpired(message, merged) && !this.isExpired(message, live)) throw this.liveRemovalError('max_age');
    });
  }

  /**
   * Leaves out the returning messages that a rollup or `max_msgs_per_subject` supersedes.
   *
   * @param liveCount Number of live messages. An archive of server 2.9 can also contain some that are already superseded.
   * @param isBucket Whether the limit is the history of a KV bucket, which may be shorter than in the backup.
   */
  async dropSuperseded(layout: MergeLayout, liveCount: number, isBucket = false): Promise<MergeLayout> {
    const field = 'max_msgs_per_subject';
    const { merged, backup } = this.configs;
    if (limitOf(merged, field) === Infinity && merged['allow_rollup_hdrs'] !== true) return layout;
    const isLowered = limitOf(merged, field) < limitOf(backup, field);
    // Under its own limit, no message of the backup supersedes another. Those of a mirror do.
    const tailStart = (layout.backup.tail?.after ?? Infinity) + 1 + layout.shifts.returning;
    const boundary = isLowered ? 0 : Math.min(tailStart, layout.toMergedSeq(layout.history.firstLiveOnlySeq));
    const survivors = await findSurvivors(layout, merged, boundary);
    if (survivors.liveCount < liveCount) {
      if (limitOf(merged, field) < Infinity) throw this.liveRemovalError(field);
      throw mergeRefusedError(merged.name, 'a rollup in the backup would remove messages that the stream has now');
    }
    // A queue with one job for each subject has accepted a job again, which replaces the one in the backup.
    const hasUniqueJobs = limitOf(merged, field) === 1 && (merged.retention ?? 'limits') !== 'limits';
    if (
      merged['discard_new_per_subject'] === true &&
      !hasUniqueJobs &&
      survivors.layout.returning.count < layout.returning.count
    )
      throw this.limitError(field, 'is too low for the result, so the stream would reject publishers');
    if (isLowered && !isBucket) {
      const earlier = await findSurvivors(layout, { ...merged, [field]: backup[field] ?? -1 }, boundary);
      if (earlier.layout.returning.count > survivors.layout.returning.count) throw this.loweredError(field);
    }
    return survivors.layout;
  }

  /** Leaves out the oldest returning messages if the result would exceed `max_msgs` or `max_bytes`. */
  async dropDisplaced(layout: MergeLayout): Promise<MergeLayout> {
    const { merged, backup } = this.configs;
    const fields = (['max_msgs', 'max_bytes'] as const).filter((field) => limitOf(merged, field) < Infinity);
    if (fields.length === 0) return layout;
    const totals = { max_msgs: 0, max_bytes: 0 };
    const count = (message: MessageRecord, sign: number) => {
      totals.max_msgs += sign;
      totals.max_bytes += sign * countedSizeOf(message, merged.storage);
    };
    const findExceeded = (config: StreamConfig) => fields.find((field) => totals[field] > limitOf(config, field));
    await forEachMessage(layout.read(), (message) => count(message, 1));
    const exceeded = findExceeded(merged);
    if (exceeded === undefined) return layout;
    if (merged.discard === 'new') {
      // The corrected limits leave publishers as much room as an empty stream has now.
      const raised = fields.filter((field) => totals[field] > limitOf(merged, field));
      throw this.limitError(
        exceeded,
        `is below the ${groupDigits(totals[exceeded])} that the result needs, so the stream would reject publishers`,
        Object.fromEntries(raised.map((field) => [field, totals[field] + limitOf(merged, field)])),
      );
    }
    let lastDropped = 0;
    for await (const pairs of layout.readPairs()) {
      for (const [returning] of pairs) {
        const field = findExceeded(merged);
        if (field === undefined) break;
        if (returning === undefined) throw this.liveRemovalError(field);
        if (findExceeded(backup) === undefined) throw this.loweredError(field);
        count(returning, -1);
        lastDropped = sequenceOf(returning) - layout.shifts.returning;
      }
      if (findExceeded(merged) === undefined) break;
    }
    return await layout.narrow((message) => sequenceOf(message) > lastDropped);
  }

  private isExpired(message: MessageRecord, config: StreamConfig): boolean {
    const { bytes, headersAt, headersSize } = message;
    const hasTtl = headersSize > 0 && config['allow_msg_ttl'] === true;
    const header = hasTtl ? readTtlHeader(bytes, headersAt, headersAt + headersSize) : undefined;
    const expiry = timestampOf(message) + lifetimeOf(config, header);
    if (expiry > this.now) this.nextExpiry = Math.min(this.nextExpiry, expiry);
    return expiry <= this.now;
  }

  private loweredError(field: LimitField): BackupError {
    const { merged, backup } = this.configs;
    const lowered = limitFields.filter((each) => limitOf(merged, each) < limitOf(backup, each));
    const limits = Object.fromEntries(lowered.map((each) => [each, backup[each] ?? 0]));
    return this.limitError(field, 'is lower than in the backup, and would remove returning messages again', limits);
  }

  private liveRemovalError(field: LimitField): BackupError {
    return this.limitError(field, 'would remove messages that the stream has now');
  }

  private limitError(field: LimitField, predicate: string, correction?: JsonObject): BackupError {
    const { merged } = this.configs;
    const value = field === 'max_age' ? formatDuration(merged.max_age ?? 0) : groupDigits(limitOf(merged, field));
    const advice = `Raise ${field} with ${this.configOption}, or restore the backup under a new name.`;
    return mergeRefusedError(
      merged.name,
      `its ${field} of ${value} ${predicate}`,
      advice,
      correction && { steps: [createCorrectedStep(merged.name, stringifyJson(correction))] },
    );
  }
}

/** Applies the rollups and the per-subject limit of the messages from the sequence `boundary` on. */
async function findSurvivors(
  all: MergeLayout,
  config: StreamConfig,
  boundary: number,
): Promise<{ layout: MergeLayout; liveCount: number }> {
  const read = await mergeMessages(
    config,
    () => all.read(0, boundary - 1),
    () => all.read(boundary),
  );
  return await all.retain(read());
}
