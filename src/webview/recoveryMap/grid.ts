import { createListControls } from '../listControls';
import { createList, element, setText, type Component } from '../page';
import type { GridView, MapMessage, ServerView, StreamView } from '../protocol/recoveryMap';
import { bindMarks, createMark } from './marks';
import { createStreamRow } from './createStreamRow';

/** Number of servers above which a cluster is large, and its servers and the table scroll separately. */
const maxSmallCluster = 9;

/** Approximate width in pixels of a server's column with text. */
const labeledColumnWidth = 100;
/** Approximate total width in pixels of all other columns. */
const otherColumnsWidth = 560;

/** Creates the servers, and the table of streams against servers. */
export function createGrid(first: GridView, send: (message: MapMessage) => void): Component<GridView> {
  const { labels, conditions } = first;
  let grid = first;
  let revealCount = 0;
  const hint = element('p', { class: 'hint' });
  const cards = element('div', { class: 'servers' });
  const listControls = createListControls(send);
  const legend = element('ul', { class: 'marks legend' });
  const replicasHeading = element('th', { scope: 'colgroup', class: 'replica' }, labels.replicas);
  const groupHeadings = element(
    'tr',
    { class: 'groups' },
    element('th', { scope: 'col', rowspan: '2' }, labels.stream),
    element('th', { scope: 'col', rowspan: '2', class: 'backup' }, labels.backup),
    element('th', { scope: 'colgroup', colspan: String(conditions.length), class: 'condition' }, labels.conditions),
    replicasHeading,
  );
  const headings = element(
    'tr',
    {},
    ...conditions.map((text) => element('th', { scope: 'col', class: 'condition' }, text)),
  );
  const table = element('table', { 'aria-label': labels.streams }, element('thead', {}, groupHeadings, headings));
  const streams = element(
    'section',
    { class: 'streams' },
    element('header', {}, element('h2', {}, labels.streams), legend),
    listControls.root,
    element('div', { class: 'scroller' }, table),
  );
  const servers = element(
    'section',
    { role: 'group', 'aria-label': labels.servers },
    element('header', {}, element('h2', {}, labels.servers), hint),
    cards,
  );
  const root = element('div', { class: 'grid' }, servers, streams);

  const idOf = ({ id }: { id: string }) => id;
  const setCards = createList<ServerView>(cards, idOf, ({ id }) => createServerCard(id, send));
  const setHeadings = createList<ServerView>(headings, idOf, createServerHeading);
  const setStreams = createList<StreamView>(table, idOf, ({ id }) => createStreamRow(id, () => grid, send));
  const setLegend = bindMarks(legend);
  // If the servers' columns have no room for text, they show only shapes.
  const fitColumns = () =>
    root.classList.toggle('dense', otherColumnsWidth + grid.servers.length * labeledColumnWidth > root.clientWidth);
  window.addEventListener('resize', fitColumns);
  table.addEventListener('keydown', (event) => moveBetweenStreams(table, event));

  return {
    root,
    update(view) {
      grid = view;
      root.classList.toggle('outdated', view.isOutdated);
      root.classList.toggle('large', view.servers.length > maxSmallCluster);
      root.classList.toggle('standalone', !view.isClustered);
      fitColumns();
      setText(hint, view.labels.serverHint);
      setCards(view.servers);
      streams.hidden = view.streams.length === 0 && view.list === undefined;
      listControls.update(view.list);
      setLegend(view.legend);
      replicasHeading.colSpan = Math.max(1, view.servers.length);
      setHeadings(view.servers);
      setStreams(view.streams);
      const selected = table.querySelector<HTMLElement>('[aria-expanded="true"]');
      if (selected === null || view.revealCount === revealCount) return;
      ({ revealCount } = view);
      selected.focus({ preventScroll: true });
      selected.closest('tbody')?.scrollIntoView({ block: 'nearest' });
    },
  };
}

/** Moves the focus between the streams with the arrow keys, Home and End. */
function moveBetweenStreams(table: HTMLElement, event: KeyboardEvent): void {
  const buttons = [...table.querySelectorAll<HTMLElement>('button.name')];
  const index = buttons.findIndex((button) => button === event.target);
  const next = { ArrowUp: index - 1, ArrowDown: index + 1, Home: 0, End: buttons.length - 1 }[event.key];
  if (index < 0 || next === undefined) return;
  event.preventDefault();
  buttons[next]?.focus();
}

/** Creates the card of a server, with the checkbox that simulates its loss. */
function createServerCard(id: string, send: (message: MapMessage) => void): Component<ServerView> {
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
function createServerHeading(): Component<ServerView> {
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
