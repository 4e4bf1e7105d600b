import { element, setText, type Component } from '../page';
import type { MapMessage, ServerView } from '../protocol/recoveryMap';
import { createMark } from './marks';

/** Creates the card of a server, with the checkbox that simulates its loss. */
export function createServerCard(id: string, send: (message: MapMessage) => void): Component<ServerView> {
  const checkbox = element('input', { type: 'checkbox' });
  const name = element('span', { class: 'name' });
  const detail = element('span', { class: 'detail' });
  const state = createMark();
  const root = element('label', { class: 'server' }, checkbox, name, state.root, detail);
  checkbox.addEventListener('change', () => send({ kind: 'server', id, isLost: checkbox.checked }));
  return {
    root,
    update(view) {
      checkbox.ariaLabel = view.label;
      checkbox.setAttribute('aria-description', `${view.state.text} ${view.detail}`);
      checkbox.checked = view.isSelected;
      checkbox.disabled = !view.canSelect;
      setText(name, view.name);
      setText(detail, view.detail);
      state.update(view.state);
      root.title = [view.name, view.state.text, view.detail].join('\n').trim();
      root.dataset['state'] = view.state.shape;
    },
  };
}

/** Creates the heading of a server's column. */
export function createServerHeading(): Component<ServerView> {
  const name = element('span');
  const root = element('th', { scope: 'col', class: 'replica' }, name);
  return {
    root,
    update(view) {
      setText(name, view.name);
      root.title = `${view.name}\n${view.state.text}`;
      root.dataset['state'] = view.state.shape;
    },
  };
}
