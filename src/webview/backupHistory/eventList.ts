import { element, type Component } from '../page';
import type { EventView, Point } from '../protocol/backupHistory';
import { createMark } from './marks';
import { bindChildren, bindKeys, setSelected, toEnd, type Send } from './selectable';

/** Creates the list that describes the events of the timeline, newest first. */
export function createEventList(send: Send): Component<{ events: EventView[]; point: Point }> {
  const root = element('ul', { class: 'events', role: 'listbox', tabindex: '0', 'aria-labelledby': 'events' });
  const createOption = ({ id, mark, time, state, summary }: EventView, index: number) => {
    const option = element(
      'li',
      { id: `event-${index}`, role: 'option', 'aria-label': `${time}, ${state}, ${summary}` },
      createMark(mark),
      element('span', { class: 'time' }, time),
      element('span', { class: 'state' }, state),
      element('span', { class: 'summary', title: summary }, summary),
    );
    option.addEventListener('click', () => send({ kind: 'select', event: id }));
    return option;
  };
  const setOptions = bindChildren<EventView[]>(root, (events) => events.map(createOption).reverse());
  bindKeys(root, send, () => ({
    ArrowUp: [1, -toEnd],
    ArrowDown: [-1, -toEnd],
    Home: [toEnd, -toEnd],
    End: [-toEnd, -toEnd],
  }));
  return {
    root,
    update({ events, point }) {
      setOptions(events);
      setSelected(root, `event-${events.findIndex(({ id }) => id === point.event)}`);
    },
  };
}
