import { createList, element, setText, type Component } from '../page';
import type { FieldView, Option } from '../protocol/restoreReview';

/** Returns a function that sets the options and the value of a drop-down list. */
export function bindSelect(select: HTMLSelectElement): (options: readonly Option[], value: string) => void {
  const setOptions = createList<Option>(
    select,
    ({ value }) => value,
    ({ value }) => {
      const root = element('option', { value });
      return { root, update: ({ label }) => setText(root, label) };
    },
  );
  return (options, value) => {
    setOptions(options);
    select.value = value;
  };
}

/** Creates a labeled input with its hint and its error. */
export function createField(id: string, first: FieldView, onInput: (value: string) => void): Component<FieldView> {
  const attributes = { id, 'aria-describedby': `${id}-error ${id}-hint`, spellcheck: 'false' };
  const select = first.options && element('select', attributes);
  const textBox = first.isMultiline ? element('textarea', { ...attributes, rows: '2' }) : element('input', attributes);
  const input = select ?? textBox;
  const setOptions = select && bindSelect(select);
  const label = element('label', { for: id });
  const error = element('p', { id: `${id}-error`, class: 'validation', role: 'alert' });
  const hint = element('p', { id: `${id}-hint`, class: 'hint' });
  let isTyping = false;
  input.addEventListener('input', () => {
    isTyping = true;
    onInput(input.value);
  });
  input.addEventListener('blur', () => (isTyping = false));
  return {
    root: element('div', { class: `field field-${first.name}` }, label, input, error, hint),
    update(view) {
      setText(label, view.label);
      setText(hint, view.hint);
      hint.hidden = view.error !== undefined;
      setText(error, view.error ?? '');
      input.setAttribute('aria-invalid', String(view.error !== undefined));
      textBox.placeholder = view.placeholder ?? '';
      setOptions?.(view.options ?? [], view.value);
      // The view can be older than what the user has typed since.
      if (!isTyping && textBox.value !== view.value) textBox.value = view.value;
    },
  };
}
