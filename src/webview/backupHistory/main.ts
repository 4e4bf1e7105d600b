/** The backup history page. It renders the views that the extension sends, and decides nothing. */
import { createListControls } from '../listControls';
import { bindNotes } from '../notes';
import { connect, createList, element, setText, type Component } from '../page';
import type { FactView, HistoryMessage, HistoryView, Point, TimelineView } from '../protocol/backupHistory';
import { createDetails } from './details';
import { createEventList } from './eventList';
import { createMark } from './marks';
import { bindChildren, type Send } from './selectable';
import { createTimeline } from './timeline';

/** Creates the button that shows the last event of some kind, and selects it. */
function createFact(send: Send): Component<FactView> {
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

const send = connect<HistoryView, HistoryMessage>(render);
let displayed: TimelineView | undefined;

const title = element('h1');
const status = element('span', { class: 'status' });
const refresh = element('button', { class: 'link' });
const progress = element('div', { class: 'progress' });
const lossTitle = element('strong');
const lossStreams = element('span', { class: 'lines' });
const restoreLost = element('button');
const loss = element(
  'section',
  { class: 'loss', role: 'alert' },
  createMark('reset'),
  lossTitle,
  restoreLost,
  lossStreams,
);
const headline = element('p', { class: 'headline', role: 'status' });
const facts = element('div', { class: 'facts' });
const notes = element('ul', { class: 'notes' });
const timelineTitle = element('h2', { id: 'timeline' });
const eventsTitle = element('h2', { id: 'events' });
const legend = element('ul', { class: 'legend' });
const range = element('span', { class: 'range' });
const older = element('button', { class: 'secondary' });
const newer = element('button', { class: 'secondary' });
const timeline = createTimeline(send);
const eventList = createEventList(send);
const listControls = createListControls(send);
const details = createDetails(send);
const history = element(
  'section',
  { class: 'history' },
  element('div', { class: 'heading' }, timelineTitle, range, older, newer),
  ...[timeline.root, legend, listControls.root, eventsTitle, eventList.root],
);
const main = element(
  'main',
  {},
  element('div', { class: 'heading' }, title, status, refresh),
  loss,
  headline,
  facts,
  notes,
  history,
);

const setHeadline = bindChildren<HistoryView['headline']>(headline, (view) =>
  view === undefined ? [] : [createMark(view.mark), view.text],
);
const setFacts = createList<FactView>(
  facts,
  ({ label }) => label,
  () => createFact(send),
);
const setNotes = bindNotes(notes);
const setLegend = bindChildren<TimelineView['legend']>(legend, (entries) =>
  entries.map(({ mark, text }) => element('li', {}, createMark(mark), text)),
);

refresh.addEventListener('click', () => send({ kind: 'refresh' }));
restoreLost.addEventListener('click', () => send({ kind: 'restoreLost' }));
older.addEventListener('click', () => displayed?.hasOlder && turnPage(-1));
newer.addEventListener('click', () => displayed?.hasNewer && turnPage(1));
for (const { root } of [timeline, eventList]) root.addEventListener('keydown', focusFirstAction);

function turnPage(direction: number): void {
  send({ kind: 'move', columns: direction * (displayed?.pageSize ?? 0), rows: 0 });
}

function focusFirstAction(event: KeyboardEvent): void {
  if (event.key !== 'Enter') return;
  // The key would otherwise also press the button.
  event.preventDefault();
  details.root.querySelector('button')?.focus();
}

function render(view: HistoryView): void {
  if (!main.isConnected) document.body.append(progress, main, details.root);
  setText(title, view.title);
  setText(status, view.status.text);
  setText(refresh, view.refreshLabel);
  progress.hidden = !view.status.isBusy;
  loss.hidden = view.loss === undefined;
  setText(lossTitle, view.loss?.title ?? '');
  setText(lossStreams, view.loss?.streams ?? '');
  setText(restoreLost, view.loss?.button ?? '');
  setHeadline(view.headline);
  setFacts(view.facts);
  setNotes(view.notes);
  details.update(view.details);
  displayed = view.timeline;
  history.hidden = displayed === undefined;
  if (displayed !== undefined && view.details !== undefined) renderTimeline(displayed, view.details.point);
}

function renderTimeline(view: TimelineView, point: Point): void {
  const { labels, hasOlder, hasNewer } = view;
  setText(timelineTitle, labels.timeline);
  setText(eventsTitle, labels.events);
  setText(range, labels.range);
  setText(older, labels.older);
  setText(newer, labels.newer);
  range.hidden = older.hidden = newer.hidden = !hasOlder && !hasNewer;
  older.ariaDisabled = String(!hasOlder);
  newer.ariaDisabled = String(!hasNewer);
  setLegend(view.legend);
  listControls.update(view.list);
  timeline.update({ timeline: view, point });
  eventList.update({ events: view.events, point });
}
