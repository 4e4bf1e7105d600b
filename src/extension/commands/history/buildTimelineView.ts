/** The timeline has one column per event, whatever the time between events. Pauses and ticks keep the time visible. */
import type { HistoryEvent, StreamTimeline } from '../../../engine';
import { groupDigits } from '../../../engine/helpers';
import type { CellView, Mark, StreamView, TimelineView } from '../../../webview/protocol/backupHistory';
import { countOf, describeTime, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { formatRange, paginate } from '../../ui/listView';
import { sanitizeName } from '../../ui/sanitize';
import { toDisplayText } from '../../ui/texts/displayText';
import { describeAbsence, labelOf, markOf, summarizeEvent } from './describeEvent';
import { streamsPerPage, type HistoryState } from './historyState';

const maxSummaryLength = 300;

/** Builds the current page of events and streams. */
export function buildTimelineView(state: HistoryState): TimelineView {
  const { events: all = [], streams: allStreams = [] } = state.history ?? {};
  const { start, end } = state.eventRange;
  const shown = all.slice(start, end);
  const pauses = findPauses(all);
  const ticks = placeTicks(shown);
  const events = shown.map((event) => {
    const mark = markOf(event);
    const tick = ticks.get(event);
    return {
      id: event.id,
      mark,
      time: describeTime(event.time),
      state: labelOf(mark),
      summary: toDisplayText(summarizeEvent(event)).slice(0, maxSummaryLength),
      ...(tick !== undefined && { tick }),
      ...(pauses.has(event) && { isAfterPause: true as const }),
    };
  });
  const list = { query: state.query, hasOnlyWarnings: state.hasOnlyProblems, page: state.page };
  const listLabels = { query: t('Find a stream'), onlyWarnings: t('Only streams with problems') };
  const { items, view: listView } = paginate(state.streams, list, streamsPerPage, listLabels);
  const streams = items.map((stream) => buildStreamView(stream, shown));
  const marks = new Set([...events, ...streams.flatMap(({ cells }) => cells)].flatMap(({ mark }) => mark ?? []));
  const legend: TimelineView['legend'] = [...marks].map((mark) => {
    return { mark, text: mark === 'absent' ? t('No backup') : labelOf(mark) };
  });
  if (shown.some((event) => pauses.has(event))) legend.push({ mark: 'pause', text: t('Longer interval') });
  return {
    labels: {
      timeline: t('Timeline'),
      events: t('Events'),
      allStreams: t('All streams'),
      messages: t('Messages'),
      range: formatRange(start, end, all.length),
      older: t('Older'),
      newer: t('Newer'),
    },
    pageSize: state.columns,
    hasOlder: start > 0,
    hasNewer: end < all.length,
    legend,
    events,
    streams,
    ...(allStreams.length > streamsPerPage && { list: listView }),
  };
}

function buildStreamView(stream: StreamTimeline, events: readonly HistoryEvent[]): StreamView {
  const pointsByEvent = new Map(stream.points.map((point) => [point.event, point]));
  const countAt = ({ kind, id }: HistoryEvent) =>
    kind === 'set' ? pointsByEvent.get(id)?.contents?.messages : undefined;
  const largest = Math.max(1, ...events.map((event) => countAt(event) ?? 0));
  const cells = events.map((event): CellView => {
    const point = pointsByEvent.get(event.id);
    const count = countAt(event);
    if (point === undefined) {
      const isGap = event.kind === 'failure' || (event.kind === 'set' && event.safety === undefined);
      return { text: describeAbsence(event) || t('Not affected'), ...(isGap && { mark: 'absent' }) };
    }
    const mark = markOf(event, point);
    if (count === undefined) return { mark, text: labelOf(mark) };
    const text = joinWithDots(labelOf(mark), countOf(count, 'message'));
    return { mark, text, height: Math.round((100 * count) / largest) };
  });
  const problem = describeState(stream);
  const messages = stream.messages === undefined ? '' : groupDigits(stream.messages);
  return { id: stream.name, name: sanitizeName(stream.name), ...(problem && { problem }), messages, cells };
}

function describeState({ state, hasMismatch }: StreamTimeline): { mark: Mark; text: string } | undefined {
  if (state === 'overdue') return { mark: 'incomplete', text: t('Overdue') };
  if (state === 'reset' && hasMismatch) return { mark: 'mismatch', text: labelOf('mismatch') };
  return state === 'damaged' || state === 'reset' || state === 'failed'
    ? { mark: state, text: labelOf(state) }
    : undefined;
}

/** Minimum length of a pause, as a multiple of the median interval between runs. One missed run exceeds it. */
const minPauseFactor = 1.75;
const minPauseMs = 60 * 60 * 1000;

/** Minimum number of columns from one label of the axis to the next. */
const minTickColumns = 3;

/** Returns the runs that follow an unusually long time without a run. */
function findPauses(events: readonly HistoryEvent[]): Set<HistoryEvent> {
  const runs = events.filter((event) => event.kind === 'failure' || (event.kind === 'set' && !event.safety));
  const intervals = runs.map((run, index) => run.time - (runs[index - 1] ?? run).time);
  const usual = intervals.filter((interval) => interval >= minPauseMs / 2).sort((a, b) => a - b);
  const minIntervalMs = Math.max(minPauseMs, minPauseFactor * (usual[(usual.length - 1) >> 1] ?? Infinity));
  return new Set(runs.filter((_, index) => (intervals[index] ?? 0) > minIntervalMs));
}

/** Returns the labels of the time axis: the date if it has changed, and otherwise the time of day. */
function placeTicks(events: readonly HistoryEvent[]): Map<HistoryEvent, string> {
  const ticks = new Map<HistoryEvent, string>();
  let lastDay = '';
  for (const event of events.filter((_, index) => index % minTickColumns === 0)) {
    const [day = '', time = ''] = describeTime(event.time).split(' ');
    ticks.set(event, day === lastDay ? time.slice(0, 5) : day.slice(-5));
    lastDay = day;
  }
  return ticks;
}
