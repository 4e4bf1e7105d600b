import { bindNotes } from '../notes';
import { createList, element, setText, type Component } from '../page';
import type { DetailsView } from '../protocol/backupHistory';
import { createMark } from './marks';
import { bindChildren, type Send } from './selectable';

/** Creates the area that describes the selected point and has its actions. */
export function createDetails(send: Send): Component<DetailsView | undefined> {
  const title = element('h2');
  const lines = element('p', { class: 'lines' });
  const notes = element('ul', { class: 'notes' });
  const actions = element('div', { class: 'actions' });
  const root = element('section', { class: 'details' }, element('div', {}, title, lines, notes), actions);
  let displayed: DetailsView | undefined;

  const setTitle = bindChildren<DetailsView>(title, ({ mark, title: text }) => [mark ? createMark(mark) : '', text]);
  const setNotes = bindNotes(notes);
  const setActions = createList<DetailsView['actions'][number]>(
    actions,
    ({ name }) => name,
    ({ name }) => {
      const button = element('button');
      // The message names the displayed point, because the selection can change while the message is in flight.
      button.addEventListener('click', () => displayed && send({ kind: 'action', action: name, ...displayed.point }));
      return {
        root: button,
        update({ label, isPrimary }) {
          button.className = isPrimary ? '' : 'secondary';
          setText(button, label);
        },
      };
    },
  );

  return {
    root,
    update(view) {
      displayed = view;
      root.hidden = view === undefined;
      if (view === undefined) return;
      root.ariaLabel = view.label;
      setTitle(view);
      setText(lines, view.lines.join('\n'));
      setNotes(view.notes);
      setActions(view.actions);
    },
  };
}
