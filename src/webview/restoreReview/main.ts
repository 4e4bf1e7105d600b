/** The restore review page. It renders the views that the extension sends, and decides nothing. */
import { createListControls } from '../listControls';
import { connect, createList, element, setText } from '../page';
import type { ReviewMessage, ReviewView, RowView } from '../protocol/restoreReview';
import { bindNotes } from '../notes';
import { createRow } from './row';

const send = connect<ReviewView, ReviewMessage>(render);
let displayed: ReviewView | undefined;

const title = element('h1', { id: 'title' });
const subtitles = element('p', { class: 'subtitles' });
const notes = element('ul', { class: 'notes' });
const listControls = createListControls(send);
const headings = element('tr');
const table = element('table', { 'aria-labelledby': 'title' }, element('thead', {}, headings));
const controls = element('fieldset', {}, listControls.root, table);
// The buttons use `aria-disabled`, because a `disabled` button would lose the focus whenever the plan is updated.
const runButton = element('button', {
  class: 'run',
  'aria-describedby': 'status',
  'aria-keyshortcuts': 'Control+Enter Meta+Enter',
});
const shortcut = element(
  'kbd',
  { 'aria-hidden': 'true' },
  navigator.userAgent.includes('Macintosh') ? '⌘Enter' : 'Ctrl+Enter',
);
const refreshButton = element('button', { class: 'link' });
const status = element('p', { id: 'status', role: 'status' });
const progress = element('div', { class: 'progress' });

const setNotes = bindNotes(notes);
const setRows = createList<RowView>(
  table,
  ({ id }) => id,
  ({ id }) => createRow(id, displayed?.columns ?? [], send),
);

runButton.addEventListener('click', () => {
  if (displayed?.button.isEnabled) send({ kind: 'run', revision: displayed.revision });
});
document.addEventListener('keydown', (event) => {
  if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
  // The key would otherwise also operate the focused control.
  event.preventDefault();
  runButton.click();
});
refreshButton.addEventListener('click', () => send({ kind: 'refresh' }));

function render(view: ReviewView): void {
  if (displayed === undefined) {
    headings.append(...view.columns.map((text) => element('th', { scope: 'col' }, text)));
    document.body.append(
      element('main', {}, title, subtitles, notes, controls),
      element('footer', {}, progress, runButton, shortcut, status, refreshButton),
    );
  }
  displayed = view;
  setText(title, view.title);
  setText(subtitles, view.subtitles.join('\n'));
  setNotes(view.notes);
  listControls.update(view.list);
  setRows(view.rows);
  controls.disabled = view.isLocked;
  progress.hidden = !view.status.isBusy;
  setText(status, view.status.text);
  setText(runButton, view.button.label);
  runButton.ariaDisabled = String(!view.button.isEnabled);
  runButton.classList.toggle('destructive', view.button.isDestructive);
  setText(refreshButton, view.refreshLabel);
  refreshButton.ariaDisabled = String(view.isLocked);
}
