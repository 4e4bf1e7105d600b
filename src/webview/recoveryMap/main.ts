/** The Recovery map page. It renders the views that the extension sends, and decides nothing. */
import { bindNotes } from '../notes';
import { connect, element, setText, type Component } from '../page';
import type { GridView, MapMessage, MapView } from '../protocol/recoveryMap';
import { createGrid } from './grid';
import { bindActions, bindMarks, createMark } from './marks';

const send = connect<MapView, MapMessage>(render);
const run = (action: string) => send({ kind: 'action', action });

const simulationTitle = element('strong');
const simulationText = element('span');
const simulationActions = element('div', { class: 'actions' });
const banner = element('div', { class: 'banner', hidden: '' }, simulationTitle, simulationText, simulationActions);
const progress = element('div', { class: 'progress' });
const title = element('h1');
const subtitle = element('p', { class: 'hint' });
const actions = element('div', { class: 'actions' });
const headline = createMark();
const repairs = element('div', { class: 'actions' });
const counts = element('ul', { class: 'marks counts' });
const notes = element('ul', { class: 'notes' });
const main = element(
  'main',
  {},
  element('header', {}, element('div', {}, title, subtitle), actions),
  element(
    'section',
    { class: 'summary' },
    element('div', { class: 'lead' }, element('p', { class: 'headline', role: 'status' }, headline.root), repairs),
    counts,
    notes,
  ),
);
document.body.append(progress, main, banner);

const setSimulationActions = bindActions(simulationActions, 'secondary', run);
const setActions = bindActions(actions, 'link', run);
const setRepairs = bindActions(repairs, 'secondary', run);
const setCounts = bindMarks(counts);
const setNotes = bindNotes(notes);
let grid: Component<GridView> | undefined;

function render(view: MapView): void {
  const focused = document.activeElement;
  const { simulation } = view;
  document.body.classList.toggle('simulated', simulation !== undefined);
  banner.hidden = simulation === undefined;
  setText(simulationTitle, simulation?.title ?? '');
  setText(simulationText, simulation?.text ?? '');
  setSimulationActions(simulation?.actions ?? []);
  progress.hidden = !view.isBusy;
  setText(title, view.title);
  setText(subtitle, view.subtitle);
  setActions(view.actions.filter(({ isPrimary }) => !isPrimary));
  setRepairs(view.actions.filter(({ isPrimary }) => isPrimary));
  headline.update(view.headline);
  counts.hidden = view.counts.length === 0;
  setCounts(view.counts);
  setNotes(view.notes);
  if (view.grid !== undefined) {
    if (grid === undefined) main.append((grid = createGrid(view.grid, send)).root);
    grid.update(view.grid);
  }
  // A row loses the focus when it moves, because its status has changed.
  if (focused instanceof HTMLElement && document.activeElement === document.body && document.hasFocus()) {
    focused.focus({ preventScroll: true });
  }
}
