import { element, type Component } from '../page';
import type { CellView, EventView, Point, StreamView, TimelineView } from '../protocol/backupHistory';
import { createMark } from './marks';
import { bindChildren, bindKeys, setSelected, toEnd, type Send } from './selectable';

/** Minimum width of an event's column in pixels. */
const minColumnWidth = 20;

/** Creates the grid that has a column for each event, and a chart of the message count for each stream. */
export function createTimeline(send: Send): Component<{ timeline: TimelineView; point: Point }> {
  const root = element('div', { class: 'timeline', role: 'grid', tabindex: '0', 'aria-labelledby': 'timeline' });
  let pageSize = 0;

  const createRow = (header: HTMLElement, cells: HTMLElement[], figure: string) =>
    element(
      'div',
      { role: 'row' },
      header,
      element('div', { class: 'cells', role: 'none' }, ...cells),
      element('div', { class: 'figure', role: 'gridcell' }, figure),
    );

  const createCell = (id: string, label: string, event: EventView, stream: string | undefined, content: Element[]) => {
    const cell = element('div', { id, role: 'gridcell', 'aria-label': label, title: label }, ...content);
    cell.classList.toggle('after-pause', event.isAfterPause === true);
    cell.addEventListener('click', () => send({ kind: 'select', event: event.id, stream }));
    return cell;
  };

  const setRows = bindChildren<TimelineView>(root, ({ labels, events, streams }) => {
    const eventCells = events.map((event, column) => {
      const content = [element('span', { class: 'tick' }, event.tick ?? ''), createMark(event.mark)];
      return createCell(`cell-0-${column}`, `${event.time}, ${event.state}`, event, undefined, content);
    });
    const streamRows = streams.map((stream, row) => {
      const cells = events.map((event, column) => {
        const cell = stream.cells[column] ?? { text: '' };
        const label = `${stream.name}, ${event.time}, ${cell.text}`;
        return createCell(`cell-${row + 1}-${column}`, label, event, stream.id, drawCell(cell));
      });
      return createRow(createHeader(stream), cells, stream.messages);
    });
    return [createRow(createHeader({ name: labels.allStreams }), eventCells, labels.messages), ...streamRows];
  });

  bindKeys(root, send, () => ({
    ArrowLeft: [-1, 0],
    ArrowRight: [1, 0],
    ArrowUp: [0, -1],
    ArrowDown: [0, 1],
    PageUp: [-pageSize, 0],
    PageDown: [pageSize, 0],
    Home: [-toEnd, 0],
    End: [toEnd, 0],
  }));
  new ResizeObserver(() => {
    const columns = Math.floor((root.querySelector('.cells')?.clientWidth ?? 0) / minColumnWidth);
    if (columns > 0) send({ kind: 'resize', columns });
  }).observe(root);

  return {
    root,
    update({ timeline, point }) {
      pageSize = timeline.pageSize;
      setRows(timeline);
      const row = timeline.streams.findIndex(({ id }) => id === point.stream) + 1;
      const column = timeline.events.findIndex(({ id }) => id === point.event);
      for (const cell of Array.from(root.querySelectorAll('.cells > *')))
        cell.classList.toggle('current', cell.id.endsWith(`-${column}`));
      setSelected(root, `cell-${row}-${column}`);
    },
  };
}

function createHeader({ name, problem }: Pick<StreamView, 'name' | 'problem'>): HTMLElement {
  const label = problem === undefined ? name : `${name}, ${problem.text}`;
  const marks = problem === undefined ? [] : [createMark(problem.mark)];
  return element('div', { role: 'rowheader', title: label, 'aria-label': label }, element('span', {}, name), ...marks);
}

/** Draws the message count as a bar. Any state other than a good backup also gets its symbol. */
function drawCell({ mark, height }: CellView): Element[] {
  if (mark === undefined) return [];
  if (height === undefined) return [createMark(mark)];
  const bar = element('span', { class: `bar ${mark}` });
  bar.style.height = `${height}%`;
  return mark === 'good' ? [bar] : [bar, createMark(mark)];
}
