import { createList, element, setText, type Component } from '../page';
import type { DetailsView, GridView, MapMessage, Mark, StreamView, DetailLine } from '../protocol/recoveryMap';
import { bindActions, createMark } from './marks';

type Section = DetailsView['sections'][number];

/** Creates the table rows of one stream: its cells and, if it is selected, its details below them. */
export function createStreamRow(
  id: string,
  getGrid: () => GridView,
  send: (message: MapMessage) => void,
): Component<StreamView> {
  const name = element('button', { class: 'name' });
  const status = createMark();
  const backup = element('td');
  const heading = element('th', { scope: 'row' }, name, status.root);
  const cells = element('tr', { class: 'cells' });
  const detailsCell = element('td');
  const detailsRow = element('tr', { class: 'below' }, detailsCell);
  let details: Component<DetailsView> | undefined;
  let renderedCells = '';
  cells.append(heading, backup);
  cells.addEventListener('click', () => {
    name.focus({ preventScroll: true });
    send({ kind: 'stream', id });
  });

  return {
    root: element('tbody', {}, cells, detailsRow),
    update(view) {
      const grid = getGrid();
      setText(name, view.name);
      name.ariaExpanded = String(view.details !== undefined);
      name.setAttribute('aria-description', view.status.text);
      status.update(view.status);
      setText(backup, view.backup.text);
      backup.className = view.backup.isMissing ? 'backup missing' : 'backup';
      // A page has thousands of cells in a large cluster, and a refresh changes few of them.
      const key = JSON.stringify([view.conditions, view.replicas, view.placeholder, grid.servers.map(toColumnKey)]);
      if (key !== renderedCells) {
        while (cells.lastChild !== backup) cells.lastChild?.remove();
        cells.append(...createCells(view, grid));
      }
      renderedCells = key;
      detailsRow.hidden = view.details === undefined;
      if (view.details === undefined) return;
      details ??= createDetails((action) => send({ kind: 'action', action, id }));
      if (detailsCell.firstChild === null) detailsCell.append(details.root);
      detailsCell.colSpan = 2 + (grid.isClustered ? grid.conditions.length + grid.servers.length : 0);
      details.update(view.details);
    },
  };
}

function toColumnKey({ id, state }: GridView['servers'][number]): string[] {
  return [id, state.shape];
}

function createCells({ conditions, replicas, placeholder }: StreamView, grid: GridView): HTMLElement[] {
  const conditionCells = grid.conditions.map((title, index) => createCell('condition', title, conditions[index]));
  if (placeholder !== undefined) {
    const attributes = { class: 'replica placeholder', colspan: String(grid.servers.length) };
    return [...conditionCells, element('td', attributes, placeholder)];
  }
  const replicaCells = grid.servers.map(({ name, state }, index) => {
    const replica = replicas.find(({ column }) => column === index);
    const cell = createCell('replica', name, replica);
    cell.dataset['state'] = state.shape;
    return cell;
  });
  return [...conditionCells, ...replicaCells];
}

function createCell(kind: string, heading: string, view: Mark | undefined): HTMLElement {
  if (view === undefined) return element('td', { class: kind });
  const mark = createMark();
  mark.update(view);
  return element('td', { class: kind, title: `${heading}: ${view.text}` }, mark.root);
}

/** Creates the full sentences and the actions of the selected stream. */
function createDetails(run: (action: string) => void): Component<DetailsView> {
  const text = element('p');
  const actions = element('div', { class: 'actions' });
  const sections = element('div', { class: 'sections' });
  const setActions = bindActions(actions, 'secondary', run);
  const setSections = createList<Section>(sections, ({ title }) => title, createSection);
  return {
    root: element('div', { class: 'details' }, text, actions, sections),
    update(view) {
      setText(text, view.text);
      actions.hidden = view.actions.length === 0;
      setActions(view.actions);
      setSections(view.sections);
    },
  };
}

function createSection({ title }: Section): Component<Section> {
  const lines = element('dl');
  const setLines = createList<DetailLine>(lines, ({ term }) => term, createLine);
  return { root: element('section', {}, element('h3', {}, title), lines), update: (view) => setLines(view.lines) };
}

function createLine({ term }: DetailLine): Component<DetailLine> {
  const mark = createMark();
  const text = element('dd');
  return {
    root: element('div', {}, element('dt', {}, mark.root, term), text),
    update(view) {
      mark.update(view.mark);
      setText(text, view.text);
    },
  };
}
