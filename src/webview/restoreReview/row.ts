import { bindNotes } from '../notes';
import { createList, element, setText, type Component } from '../page';
import type { Cell, FieldView, ReviewMessage, RowAction, RowId, RowView } from '../protocol/restoreReview';
import { bindSelect, createField } from './controls';

type Send = (message: ReviewMessage) => void;

/** Creates the table rows of one stream: its figures, and below them its notes and fields. */
export function createRow(row: RowId, columns: readonly string[], send: Send): Component<RowView> {
  const name = element('span', { class: 'name' });
  const newName = element('span', { class: 'detail' });
  const select = element('select');
  const toggle = element('button', { class: 'link toggle', 'aria-controls': `details-${row}` });
  const cells = columns.slice(2).map(createCell);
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
