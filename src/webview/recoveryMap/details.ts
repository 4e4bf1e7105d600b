import { createList, element, setText, type Component } from '../page';
import type { DetailLine, DetailsView } from '../protocol/recoveryMap';
import { bindActions, createMark } from './marks';

type Section = DetailsView['sections'][number];

/** Creates the full sentences and the actions of the selected stream. */
export function createDetails(run: (action: string) => void): Component<DetailsView> {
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
