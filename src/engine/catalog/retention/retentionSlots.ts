import { dayMs } from '../../util/dayMs';
import type { RestorePoint } from '../restorePoint';

/** How many backups of each stream to keep: the most recent ones, and the last one of each recent period that has one. */
export interface RetentionRule {
  keepLast?: number;
  daily?: number;
  /** Number of recent weeks for which the last backup is kept. Weeks start on Monday. */
  weekly?: number;
  monthly?: number;
  /** Days for which a last copy is kept, from the first backup that missed its stream or its messages. Default: indefinitely. */
  keepDeletedDays?: number;
}

/**
 * Functions that map a time to the number of its month, week or day. Periods are in UTC, so that all machines that
 * prune a location agree.
 */
const periods = {
  monthly: (time: number) => new Date(time).getUTCFullYear() * 12 + new Date(time).getUTCMonth(),
  // Offset by three days, because January 1, 1970 was a Thursday.
  weekly: (time: number) => Math.floor((time / dayMs + 3) / 7),
  daily: (time: number) => Math.floor(time / dayMs),
} as const;

type Period = keyof typeof periods;

/** Returns the time that a rule's longest period covers, in milliseconds. */
export function longestPeriodOf({ daily = 0, weekly = 0, monthly = 0 }: RetentionRule): number {
  return Math.max(daily, weekly * 7, monthly * 31) * dayMs;
}

export type SlotReason = 'newest' | 'keepLast' | Period;

/** Retention slots (keep-last, daily, weekly and monthly) already filled for one combination of backup content. */
interface UsedSlots {
  /** Reason for keeping each point, keyed by start time. Copies of a set share a start time and count once. */
  reasons: Map<number, SlotReason | undefined>;
  periods: Record<Period, Set<number>>;
}

/**
 * Assigns the slots of a retention rule to the good restore points of one stream, newest first. Each combination of
 * content (messages, consumers, completeness) has its own slots. A point also fills the slots of every subset of its
 * content, but never those of a combination that has something it lacks.
 */
export class RetentionSlots {
  private readonly slotsByContent = new Map<number, UsedSlots>();
  /** The periods that the rule has slots for. */
  private readonly usedPeriods: Period[];

  constructor(private readonly rule: RetentionRule) {
    this.usedPeriods = (Object.keys(periods) as Period[]).filter((name) => (rule[name] ?? 0) > 0);
  }

  /**
   * Assigns a retention slot to a good restore point and returns the reason to keep it, or undefined if no slot is
   * free. Must be called from newest to oldest.
   */
  assignSlot(point: RestorePoint): SlotReason | undefined {
    const content = contentFlagsOf(point);
    for (let subset = 0; subset < content; subset += 1) {
      if ((subset & content) === subset) this.assignSlotForContent(subset, point.set.started);
    }
    return this.assignSlotForContent(content, point.set.started);
  }

  /**
   * Returns whether a newer good restore point includes everything that `point` includes: messages, consumers and
   * completeness.
   */
  isCovered(point: RestorePoint): boolean {
    return this.slotsByContent.has(contentFlagsOf(point));
  }

  private assignSlotForContent(content: number, started: number): SlotReason | undefined {
    const usedSlots: UsedSlots = this.slotsByContent.get(content) ?? {
      reasons: new Map(),
      periods: { daily: new Set(), weekly: new Set(), monthly: new Set() },
    };
    this.slotsByContent.set(content, usedSlots);
    if (usedSlots.reasons.has(started)) return usedSlots.reasons.get(started);
    let reason: SlotReason | undefined;
    for (const name of this.usedPeriods) {
      const used = usedSlots.periods[name];
      if (used.size >= (this.rule[name] ?? 0)) continue;
      const period = periods[name](started);
      if (used.has(period)) continue;
      used.add(period);
      reason = name;
    }
    if (usedSlots.reasons.size < (this.rule.keepLast ?? 0)) reason = 'keepLast';
    if (usedSlots.reasons.size === 0) reason = 'newest';
    usedSlots.reasons.set(started, reason);
    return reason;
  }
}

/** Returns the kinds of content of a point as a bit set: messages, consumers and completeness. */
function contentFlagsOf({ sample, consumers, isComplete }: RestorePoint): number {
  return (sample === undefined ? 0 : 1) | (consumers === undefined ? 0 : 2) | (isComplete ? 4 : 0);
}
