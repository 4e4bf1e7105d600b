import { CodeLens, EventEmitter, languages, Range, workspace, type Disposable } from 'vscode';
import { withUpdates, type ConfigurationPlan, type PlanAction } from '../../engine';
import { commandId, uriSchemes, type CommandTarget, type RowCommandName } from '../ids';
import { Disposables } from '../services/disposables';
import { plannedText, hasDiffs } from '../services/documents/planDiffs';
import type { PlanPage, PlanPages } from '../services/documents/planPages';
import { provideDocuments } from '../ui/documents';
import { t } from '../ui/l10n';
import { planText, summaryLine } from './planText';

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
    provideDocuments(uriSchemes.plan, {
      onDidChange: pages.onDidChange,
      provideTextDocumentContent: (uri) => {
        const page = pages.find(uri);
        if (page === undefined) return t('This plan is from a previous window and is no longer available.');
        return plannedText(page, uri) ?? planText(page, (path) => workspace.asRelativePath(path));
      },
    }),
  );
  owned.add(
    languages.registerCodeLensProvider(
      { scheme: uriSchemes.plan },
      {
        onDidChangeCodeLenses: changes.event,
        provideCodeLenses: ({ uri }) => (uri.fragment === '' ? lensesOf(pages.find(uri)) : []),
      },
    ),
  );
  return owned;
}

/**
 * Builds the CodeLenses of a plan. Decisions go above the first line and view options above the summary, so that none
 * is cut off in a narrow editor. Titles have no icons, because VS Code drops the space after an icon.
 */
function lensesOf(page: PlanPage | undefined): CodeLens[] {
  if (page === undefined) return [];
  const target = new PlanTarget(page.uri.toString());
  const lens = (line: number, title: string, commandName: RowCommandName) =>
    new CodeLens(new Range(line, 0, line, 0), { title, command: commandId(commandName), arguments: [target] });
  const differences = hasDiffs(page) ? [lens(summaryLine, t('Show Differences'), 'showPlanDifferences')] : [];
  if (page.state === 'applied') {
    const created = page.result?.applied.some(({ action }) => action === 'create') === true;
    const undo = page.result?.saved === undefined ? [] : [lens(0, created ? t('Undo Updates') : t('Undo'), 'undoPlan')];
    return [...undo, ...differences];
  }
  if (page.state !== 'open') return differences;
  const { updateStreams } = page.plan;
  const [updates, differs] = [count(page.plan, 'update'), count(page.plan, 'differs')];
  const apply = count(page.plan, 'create') + updates;
  const creates = count(withUpdates(page.plan, false), 'create');
  const updating = updateStreams
    ? t('Update Existing Streams: On (Turn Off)')
    : t('Update Existing Streams: Off (Turn On)');
  return [
    ...(apply > 0 ? [lens(0, t('Apply ({0})', apply), 'applyPlan')] : []),
    ...(creates && updates ? [lens(0, t('Create Only ({0})', creates), 'applyPlanCreations')] : []),
    lens(0, t('Cancel'), 'cancelPlan'),
    ...(differs || updates ? [lens(summaryLine, updating, 'togglePlanUpdates')] : []),
    ...differences,
  ];
}

function count({ items }: ConfigurationPlan, action: PlanAction): number {
  return items.filter(({ change }) => change.action === action).length;
}
