/** The parts that the timeline and the list of events share. Both have one tab stop, and an active descendant. */
import type { HistoryMessage } from '../protocol/backupHistory';

export type Send = (message: HistoryMessage) => void;

/** A number of columns or rows that reaches the end of any history. */
export const toEnd = 1e9;

/** Moves the selection when one of the keys is pressed in `container`. */
export function bindKeys(
  container: HTMLElement,
  send: Send,
  movesByKey: () => Partial<Record<string, [columns: number, rows: number]>>,
): void {
  container.addEventListener('keydown', (event) => {
    const move = movesByKey()[event.key];
    if (move === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    send({ kind: 'move', columns: move[0], rows: move[1] });
  });
}

/**
 * Returns a function that rebuilds the children of `container` if their data has changed. Rebuilding them for every view
 * would drop a click that is in progress, and make screen readers repeat them.
 */
export function bindChildren<Data>(container: Element, build: (data: Data) => (Node | string)[]): (data: Data) => void {
  let rendered: string | undefined;
  return (data) => {
    const serialized = JSON.stringify([data]);
    if (serialized !== rendered) container.replaceChildren(...build(data));
    rendered = serialized;
  };
}

/** Marks one descendant as selected. If the selection has moved while `container` has the focus, scrolls to it. */
export function setSelected(container: HTMLElement, id: string): void {
  const hasMoved = container.getAttribute('aria-activedescendant') !== id;
  container.querySelector('[aria-selected="true"]')?.removeAttribute('aria-selected');
  container.setAttribute('aria-activedescendant', id);
  const selected = document.getElementById(id);
  selected?.setAttribute('aria-selected', 'true');
  if (hasMoved && container === document.activeElement) selected?.scrollIntoView({ block: 'nearest' });
}
