import { CodeLens, EventEmitter, languages, Range, workspace, type Disposable } from 'vscode';
import { withUpdateStreams, type ConfigurationPlan, type PlanAction } from '../../engine';
import { commandId, uriSchemes, type CommandTarget, type RowCommandName } from '../ids';
import { Disposables } from '../services/disposables';
import { renderPlannedConfiguration, hasDiffs } from '../services/documents/planDiffs';
import type { PlanPage, PlanPages } from '../services/documents/planPages';
import { registerDocumentProvider } from '../ui/documents';
import { t } from '../ui/l10n';
import { renderPlan, summaryLine } from './planText';

/** Command argument for a plan document. It is a class so that it can be distinguished from an options object. */
class PlanTarget implements CommandTarget {
  constructor(readonly plan: string) {}
}

/** Registers the provider that shows plans as read-only text, with their actions as CodeLenses above the first line. */
export function registerPlanPages(pages: PlanPages): Disposable {
  const owned = new Disposables();
  const changes = owned.add(new EventEmitter<void>());
  owned.add(pages.onDidChange(() => changes.fire()));
  owned.add(
    registerDocumentProvider(uriSchemes.plan, {
      onDidChange: pages.onDidChange,
      provideTextDocumentContent: (uri) => {
        const page = pages.find(uri);
        if (page === undefined)
          return t('This plan is no longer available. Only recent plans from the current window are kept.');
        return renderPlannedConfiguration(page, uri) ?? renderPlan(page, (path) => workspace.asRelativePath(path));
      },
    }),
  );
  owned.add(
    languages.registerCodeLensProvider(
      { scheme: uriSchemes.plan },
      {
        onDidChangeCodeLenses: changes.event,
        provideCodeLenses: ({ uri }) => (uri.fragment === '' ? buildLenses(pages.find(uri)) : []),
      },
    ),
  );
  return owned;
}

/**
 * Builds the CodeLenses of a plan. Apply, Cancel and Undo go above the first line and the other actions above the
 * summary, so that no CodeLens is cut off in a narrow editor. Titles have no icons, because VS Code drops the space
 * after an icon.
 */
function buildLenses(page: PlanPage | undefined): CodeLens[] {
  if (page === undefined) return [];
  const target = new PlanTarget(page.uri.toString());
  const createLens = (line: number, title: string, commandName: RowCommandName) =>
    new CodeLens(new Range(line, 0, line, 0), { title, command: commandId(commandName), arguments: [target] });
  const diffLenses = hasDiffs(page) ? [createLens(summaryLine, t('Show Differences'), 'showPlanDifferences')] : [];
  if (page.state === 'applied') {
    const hasCreations = page.result?.applied.some(({ action }) => action === 'create') === true;
    const undoLenses =
      page.result?.saved === undefined ? [] : [createLens(0, hasCreations ? t('Undo Updates') : t('Undo'), 'undoPlan')];
    return [...undoLenses, ...diffLenses];
  }
  if (page.state !== 'open') return diffLenses;
  const { updateStreams } = page.plan;
  const [updates, differs] = [countActions(page.plan, 'update'), countActions(page.plan, 'differs')];
  const applyCount = countActions(page.plan, 'create') + updates;
  const creates = countActions(withUpdateStreams(page.plan, false), 'create');
  const toggleUpdatesTitle = updateStreams
    ? t('Update Existing Streams: On (Turn Off)')
    : t('Update Existing Streams: Off (Turn On)');
  return [
    ...(applyCount > 0 ? [createLens(0, t('Apply ({0})', applyCount), 'applyPlan')] : []),
    ...(creates && updates ? [createLens(0, t('Create Only ({0})', creates), 'applyPlanCreations')] : []),
    createLens(0, t('Cancel'), 'cancelPlan'),
    ...(differs || updates ? [createLens(summaryLine, toggleUpdatesTitle, 'togglePlanUpdates')] : []),
    ...diffLenses,
  ];
}

function countActions({ items }: ConfigurationPlan, action: PlanAction): number {
  return items.filter(({ change }) => change.action === action).length;
}
