import { createList, element } from './page';
import type { Note } from './protocol/note';

/** Returns a function that shows notes in a list. */
export function bindNotes(list: HTMLUListElement): (notes: readonly Note[]) => void {
  const setNotes = createList<Note>(
    list,
    ({ severity, text }) => `${severity}:${text}`,
    ({ severity, label, text }) => {
      const icon = element('span', { class: 'icon', role: 'img', 'aria-label': label });
      return { root: element('li', { class: severity }, icon, element('span', {}, text)), update: () => undefined };
    },
  );
  return (notes) => {
    list.hidden = notes.length === 0;
    setNotes(notes);
  };
}
