import { element, setText, type Component } from './page';
import type { ListMessage, ListView } from './protocol/list';

/** Creates the search field and the paging buttons of a long list. */
export function createListControls(send: (message: ListMessage) => void): Component<ListView | undefined> {
  const query = element('input', { type: 'text', spellcheck: 'false' });
  const onlyWarnings = element('input', { type: 'checkbox' });
  const onlyWarningsText = element('span');
  const onlyDifferences = element('input', { type: 'checkbox' });
  const onlyDifferencesText = element('span');
  const range = element('span', { class: 'range', role: 'status' });
  const previous = element('button', { class: 'secondary' });
  const next = element('button', { class: 'secondary' });
  const onlyWarningsLabel = element('label', {}, onlyWarnings, onlyWarningsText);
  const onlyDifferencesLabel = element('label', {}, onlyDifferences, onlyDifferencesText);
  const root = element(
    'div',
    { class: 'list-controls' },
    query,
    onlyWarningsLabel,
    onlyDifferencesLabel,
    range,
    previous,
    next,
  );
  let currentPage = 0;

  const showPage = (page: number) =>
    send({
      kind: 'list',
      query: query.value,
      hasOnlyWarnings: onlyWarnings.checked,
      hasOnlyDifferences: onlyDifferences.checked,
      page,
    });
  for (const input of [query, onlyWarnings, onlyDifferences]) input.addEventListener('input', () => showPage(0));
  previous.addEventListener('click', () => showPage(currentPage - 1));
  next.addEventListener('click', () => showPage(currentPage + 1));

  return {
    root,
    update(view) {
      root.hidden = view === undefined;
      if (view === undefined) return;
      const { labels, page, pageCount } = view;
      currentPage = page;
      if (document.activeElement !== query) query.value = view.query;
      query.placeholder = query.ariaLabel = labels.query;
      onlyWarnings.checked = view.hasOnlyWarnings;
      setText(onlyWarningsText, labels.onlyWarnings);
      onlyDifferencesLabel.hidden = view.onlyDifferences === undefined;
      onlyDifferences.checked = view.onlyDifferences?.isChecked === true;
      setText(onlyDifferencesText, view.onlyDifferences?.label ?? '');
      setText(range, labels.range);
      setText(previous, labels.previous);
      setText(next, labels.next);
      previous.hidden = next.hidden = pageCount < 2;
      previous.ariaDisabled = String(page === 0);
      next.ariaDisabled = String(page === pageCount - 1);
    },
  };
}
