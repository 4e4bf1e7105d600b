import { workspace } from 'vscode';
import {
  canUndo,
  collectSteps,
  countChanges,
  isSent,
  listConfirmations,
  listStepsBeforeUndo,
  type ConfigurationPlan,
  type PlanAction,
  type PlannedChange,
} from '../../engine';
import { escapeInvisible } from '../../engine/helpers';
import type { CommandNameIn } from '../commandSpecs';
import { commandId } from '../ids';
import { listUndoAdvice } from '../services/documents/listUndoAdvice';
import { renderPlannedConfiguration, hasChanges } from '../services/documents/planDiffs';
import type { PlanPage, PlanPages } from '../services/documents/planPages';
import { createCommandTarget } from '../ui/commandTarget';
import { countOf } from '../ui/format';
import { t } from '../ui/l10n';
import { toStepButtons } from '../ui/stepButtons';
import { formatUndoTitle } from '../ui/texts/formatUndoTitle';
import type { PageButton } from './page/pageLine';
import type { PageProvider } from './page/pageTexts';
import { renderPlan } from './planText';

const maxAdviceButtons = 5;

/** Creates the provider that shows plans, and the planned configurations in their diffs. */
export function createPlanProvider(pages: PlanPages): PageProvider {
  return {
    onDidChange: pages.onDidChange,
    render: (uri) => {
      const page = pages.find(uri);
      if (page === undefined)
        return [t('This plan is no longer available. Only recent plans from the current window are kept.')];
      const buttons = [...buildDecisionButtons(page), ...buildReviewButtons(page)];
      return (
        renderPlannedConfiguration(page, uri) ??
        renderPlan(page, (path) => workspace.asRelativePath(path), buttons, buildAdviceButtons(page))
      );
    },
  };
}

/** Builds the buttons that apply, cancel or undo a plan. */
function buildDecisionButtons(page: PlanPage): PageButton[] {
  const { plan, state, result } = page;
  if (state === 'applied' && result !== undefined && canUndo(result))
    return [createButton(page, formatUndoTitle(result), 'undoPlan')];
  if (state !== 'open') return [];
  const updates = listChanges(plan, 'update');
  const changes = [...listChanges(plan, 'create'), ...updates];
  const apply: PageButton = {
    ...createButton(page, t('Apply ({0})', countChanges(plan)), 'applyPlan'),
    isPrimary: true,
    // The effects that need a typed name have their own, stricter confirmation.
    ...(listConfirmations(plan).some(({ kind }) => kind !== 'recreates') ? {} : buildClickConfirmation(page, changes)),
  };
  const canRecreate = plan.items.some(({ change }) => change.recreation === 'offered');
  const applyButtons = plan.undo?.merges.length
    ? [
        { ...createButton(page, t('Undo and Merge…'), 'applyPlanAndMerge'), isPrimary: true as const },
        { ...apply, title: t('Only Undo ({0})', countChanges(plan)), isPrimary: false },
      ]
    : [apply];
  return [
    ...(hasChanges(page) ? applyButtons : []),
    ...(canRecreate ? [createButton(page, t('Recreate…'), 'planRecreation')] : []),
    createButton(page, t('Cancel'), 'cancelPlan'),
  ];
}

/** Builds the dialog for changes that have warnings. For harmless changes, the click is the confirmation. */
function buildClickConfirmation(
  { plan: { context }, warning }: PlanPage,
  changes: readonly PlannedChange[],
): Pick<PageButton, 'clickConfirmation'> {
  const warnings = changes.flatMap(({ stream, consumer, warnings }) =>
    warnings.map((text) => escapeInvisible(`${consumer ?? stream}: ${text}`)),
  );
  if (warning !== undefined) warnings.unshift(escapeInvisible(warning));
  const [first] = warnings;
  if (first === undefined) return {};
  const question = t('Apply {0} to context {1}?', countOf(changes.length, 'change'), escapeInvisible(context));
  const detail =
    warnings.length === 1
      ? first
      : `${first}\n\n${t('The plan has {0}.', countOf(warnings.length - 1, 'more warning'))}`;
  return { clickConfirmation: { question, detail, button: t('Apply') } };
}

/** Builds the buttons that change what the plan shows. */
function buildReviewButtons(page: PlanPage): PageButton[] {
  const { plan, state } = page;
  const canToggle = state === 'open' && !plan.deletions && listChanges(plan, 'update', 'differs').length > 0;
  const toggleTitle = plan.updateStreams ? t('Skip Updates') : t('Include Updates');
  return [
    ...(canToggle ? [createButton(page, toggleTitle, 'togglePlanUpdates')] : []),
    ...(plan.items.some(isSent) ? [createButton(page, t('Diff'), 'showPlanDifferences')] : []),
  ];
}

/** Builds the buttons for the first steps that the plan advises, or that bring back the streams, consumers and messages that it has deleted. */
function buildAdviceButtons(page: PlanPage): PageButton[] {
  const { plan, state, result } = page;
  const toButtons = (holders: Parameters<typeof collectSteps>[0]) =>
    toStepButtons(collectSteps(holders).slice(0, maxAdviceButtons), plan.context);
  if (state === 'applied' && result !== undefined)
    return toButtons([...listUndoAdvice(page), ...(result.deleted ?? []), ...listStepsBeforeUndo(result)]);
  if (state !== 'open') return [];
  return [
    ...toButtons([
      ...(hasChanges(page) ? [] : listUndoAdvice(page)),
      ...listChanges(plan, 'create'),
      ...plan.problems,
      ...(plan.warnings ?? []),
    ]),
    ...((plan.onlyOnServer ?? plan.deletions)
      ? [createButton(page, t('Delete Items Without Files…'), 'planDeletions')]
      : []),
  ];
}

function createButton({ uri }: PlanPage, title: string, commandName: CommandNameIn<'plan'>): PageButton {
  return { title, command: commandId(commandName), targets: [createCommandTarget({ plan: uri.toString() })] };
}

function listChanges({ items }: ConfigurationPlan, ...actions: PlanAction[]): PlannedChange[] {
  return items.map(({ change }) => change).filter(({ action }) => actions.includes(action));
}
