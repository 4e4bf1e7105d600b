import { bindNotes } from '../notes';
import { createList, element, setText, type Component } from '../page';
import type {
  Cell,
  ComparisonView,
  FieldView,
  Option,
  ReviewMessage,
  RowAction,
  RowId,
  RowView,
} from '../protocol/restoreReview';

type Send = (message: ReviewMessage) => void;

/** Creates the table rows of one stream: its figures, and below them its notes and fields. */
export function createRow(row: RowId, columns: readonly string[], send: Send): Component<RowView> {
  const name = element('span', { class: 'name' });
  const newName = element('span', { class: 'detail' });
  const select = element('select');
  const toggle = element('button', { class: 'link toggle', 'aria-controls': `details-${row}` });
  const cells = columns.slice(2).map(createCell);
  const comparison = createComparison(() => send({ kind: 'link', row, link: 'compare' }));
  cells[0]?.root.append(' ', comparison.root);
  const notes = element('ul', { class: 'notes', hidden: '' });
  const fields = element('div', { class: 'fields', role: 'group' });
  const links = element('div', { class: 'links' });
  const below = element(
    'tr',
    { id: `details-${row}`, class: 'below' },
    element('td', { colspan: `${columns.length}` }, notes, fields, links),
  );
  const figures = element(
    'tr',
    { class: 'figures' },
    element('th', { scope: 'row' }, name, ' ', newName),
    element('td', {}, element('div', { class: 'action' }, select, toggle)),
    ...cells.map(({ root }) => root),
  );

  select.addEventListener('change', () => send({ kind: 'action', row, value: select.value as RowAction }));
  toggle.addEventListener('click', () => send({ kind: 'toggle', row }));
  const setOptions = bindSelect(select);
  const setNotes = bindNotes(notes);
  const setFields = createList<FieldView>(
    fields,
    (field) => field.name,
    (field) =>
      createField(`${field.name}-${row}`, field, (value) => send({ kind: 'edit', row, field: field.name, value })),
  );
  const setLinks = createList<RowView['links'][number]>(
    links,
    (link) => String(link.name),
    (link) => {
      const root = element('button', { class: 'link' }, link.label);
      root.addEventListener('click', () => send({ kind: 'link', row, link: link.name }));
      return { root, update: () => undefined };
    },
  );

  return {
    root: element('tbody', row === 'all' ? { class: 'all' } : {}, figures, below),
    update(view) {
      setText(name, view.name);
      setText(newName, view.newName);
      select.setAttribute('aria-label', view.action.label);
      select.disabled = view.action.options.length < 2;
      setOptions(view.action.options, view.action.value);
      toggle.hidden = view.toggle === undefined;
      setText(toggle, view.toggle?.text ?? '');
      for (const each of [toggle, fields]) each.setAttribute('aria-label', view.toggle?.label ?? '');
      toggle.setAttribute('aria-expanded', String(view.toggle?.isExpanded === true));
      for (const [index, cell] of cells.entries()) cell.update(view.cells[index] ?? { text: '' });
      comparison.update(view.comparison);
      notes.ariaBusy = String(view.areNotesOutdated === true);
      if (!view.areNotesOutdated) setNotes(view.notes);
      setFields(view.fields);
      setLinks(view.links);
      fields.hidden = view.fields.length === 0;
      links.hidden = view.links.length === 0;
      below.hidden = notes.hidden && fields.hidden && links.hidden;
    },
  };
}

function createCell(heading: string): Component<Cell> {
  const text = element('div');
  // A narrow page has no header row, and shows `data-heading` in each cell instead.
  const root = element('td', { class: 'figure', 'data-heading': heading }, text);
  return {
    root,
    update(view) {
      setText(text, view.text);
      root.title = view.tooltip ?? '';
      root.classList.toggle('cost', view.isWarning === true);
      root.classList.toggle('empty', view.text === '');
    },
  };
}

/** Creates the summary of a stream's differences. Its link keeps the focus while a comparison changes its text. */
function createComparison(openDiff: () => void): Component<ComparisonView | undefined> {
  const text = element('span', { class: 'detail' });
  const link = element('button', { class: 'link' });
  const root = element('div', { class: 'comparison' }, text, link);
  link.addEventListener('click', openDiff);
  return {
    root,
    update(view) {
      root.hidden = view === undefined;
      if (view === undefined) return;
      const isLink = view.linkLabel !== undefined;
      text.hidden = isLink;
      link.hidden = !isLink;
      link.ariaLabel = view.linkLabel ?? null;
      setText(text, isLink ? '' : view.text);
      setText(link, isLink ? view.text : '');
      text.title = link.title = view.tooltip;
    },
  };
}

/** Returns a function that sets the options and the value of a drop-down list. */
function bindSelect(select: HTMLSelectElement): (options: readonly Option[], value: string) => void {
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
function createField(id: string, first: FieldView, onInput: (value: string) => void): Component<FieldView> {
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
