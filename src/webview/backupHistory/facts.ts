import { element, type Component } from '../page';
import type { FactView } from '../protocol/backupHistory';
import { createMark } from './marks';
import { bindChildren, type Send } from './selectable';

/** Creates the button that shows the last event of some kind, and selects it. */
export function createFact(send: Send): Component<FactView> {
  const root = element('button', { class: 'fact' });
  let displayed: FactView | undefined;
  root.addEventListener('click', () => displayed?.event && send({ kind: 'select', event: displayed.event.id }));
  const setContent = bindChildren<FactView>(root, ({ label, text, detail, event }) => [
    element('span', {}, label),
    element('strong', {}, event ? createMark(event.mark) : '', text),
    element('span', {}, detail),
  ]);
  return {
    root,
    update(view) {
      displayed = view;
      root.ariaDisabled = String(view.event === undefined);
      setContent(view);
    },
  };
}
