/** The timeline has one column per event, whatever the time between events. These functions keep the time visible. */
import type { HistoryEvent } from '../../../engine';
import { describeTime } from '../../ui/format';

/** Minimum length of a pause, as a multiple of the median interval between runs. One missed run exceeds it. */
const minPauseFactor = 1.75;
const minPauseMs = 60 * 60 * 1000;

/** Minimum number of columns from one label of the axis to the next. */
const minTickColumns = 3;

/** Returns the runs that follow an unusually long time without a run. */
export function findPauses(events: readonly HistoryEvent[]): Set<HistoryEvent> {
  const runs = events.filter((event) => event.kind === 'failure' || (event.kind === 'set' && !event.safety));
  const intervals = runs.map((run, index) => run.time - (runs[index - 1] ?? run).time);
  const usual = intervals.filter((interval) => interval >= minPauseMs / 2).sort((a, b) => a - b);
  const minIntervalMs = Math.max(minPauseMs, minPauseFactor * (usual[(usual.length - 1) >> 1] ?? Infinity));
  return new Set(runs.filter((_, index) => (intervals[index] ?? 0) > minIntervalMs));
}

/** Returns the labels of the time axis: the date if it has changed, and otherwise the time of day. */
export function placeTicks(events: readonly HistoryEvent[]): Map<HistoryEvent, string> {
  const ticks = new Map<HistoryEvent, string>();
  let lastDay = '';
  for (const event of events.filter((_, index) => index % minTickColumns === 0)) {
    const [day = '', time = ''] = describeTime(event.time).split(' ');
    ticks.set(event, day === lastDay ? time.slice(0, 5) : day.slice(-5));
    lastDay = day;
  }
  return ticks;
}
