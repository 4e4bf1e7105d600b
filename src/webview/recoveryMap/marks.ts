import { createList, element, setText, type Component } from '../page';
import type { Action, Mark } from '../protocol/recoveryMap';

/** Creates a shape with its text. If the style sheet hides the text, it is still the accessible name and the tooltip. */
export function createMark(tag: 'span' | 'li' = 'span'): Component<Mark | undefined> {
  const text = element('span');
  const root = element(tag, { class: 'mark' }, text);
  return {
    root,
    update(view) {
      root.hidden = view === undefined;
      root.dataset['shape'] = view?.shape ?? '';
      setText(text, view?.text ?? '');
    },
  };
}

/** Returns a function that shows marks in a list. */
export function bindMarks(list: HTMLElement): (marks: readonly Mark[]) => void {
  return createList<Mark>(
    list,
    ({ text }) => text,
    () => createMark('li'),
  );
}

/** Returns a function that shows a button for each action. */
export function bindActions(
  parent: HTMLElement,
  style: 'link' | 'secondary',
  run: (action: string) => void,
): (actions: readonly Action[]) => void {
  return createList<Action>(
    parent,
    ({ name }) => name,
    ({ name, label }) => {
      const root = element('button', {}, label);
      root.addEventListener('click', () => run(name));
      return { root, update: ({ isPrimary }) => (root.className = isPrimary ? '' : style) };
    },
  );
}
