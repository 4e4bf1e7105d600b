import { BackupError } from '../../../engine';
import type { CommandNameIn } from '../../commandSpecs';
import type { PlanPage, PlanPages } from '../../services/documents/planPages';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';
import type { ConfigurationPrompts } from './configurationPrompts';
import type { Selection } from '../options/selection';

/** Creates the commands that act on a plan document. */
export function createPlanCommands(
  pages: PlanPages,
  prompts: ConfigurationPrompts,
): Readonly<Record<CommandNameIn<'plan'>, RowCommand>> {
  const createPageCommand =
    (action: (page: PlanPage) => unknown): RowCommand =>
    async (selection) => {
      await action(getSelectedPlanPage(pages, selection));
    };
  return {
    applyPlan: createPageCommand((page) => pages.decide(page, 'apply')),
    applyPlanAndMerge: createPageCommand((page) => pages.decide(page, 'applyAndMerge')),
    applyPlanCreations: createPageCommand((page) => pages.applyCreations(page)),
    planDeletions: createPageCommand((page) => prompts.planDeletions(page)),
    planRecreation: createPageCommand((page) => pages.decide(page, 'recreate')),
    cancelPlan: createPageCommand((page) => pages.decide(page, 'cancel')),
    showPlanDifferences: createPageCommand((page) => pages.showWithDiffs(page)),
    togglePlanUpdates: createPageCommand((page) => pages.setUpdateStreams(page, !page.plan.updateStreams)),
    undoPlan: createPageCommand((page) => prompts.undo(page)),
  };
}

function getSelectedPlanPage(pages: PlanPages, { plan }: Selection): PlanPage {
  const page = plan === undefined ? undefined : pages.find(plan);
  if (page === undefined)
    throw new BackupError('internal', t('This plan is from an earlier VS Code session. Create the plan again.'));
  return page;
}
