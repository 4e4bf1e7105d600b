import { BackupError } from '../../../engine';
import type { PlanCommandName } from '../../ids';
import { openPlanDiffs } from '../../services/documents/planDiffs';
import type { PlanPage, PlanPages } from '../../services/documents/planPages';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';
import type { ConfigurationPrompts } from './configurationPrompts';
import type { Selection } from '../options/selection';

/** Creates the commands that act on a plan document. */
export function planCommands(
  pages: PlanPages,
  prompts: ConfigurationPrompts,
): Readonly<Record<PlanCommandName, RowCommand>> {
  const onPage =
    (action: (page: PlanPage) => unknown): RowCommand =>
    async (selection) => {
      await action(pageOf(pages, selection));
    };
  return {
    applyPlan: onPage((page) => pages.decide(page, 'apply')),
    applyPlanCreations: onPage((page) => pages.decide(page, 'applyCreations')),
    cancelPlan: onPage((page) => pages.decide(page, 'cancel')),
    showPlanDifferences: onPage((page) => openPlanDiffs(page)),
    togglePlanUpdates: onPage((page) => pages.setUpdates(page, !page.plan.updateStreams)),
    undoPlan: onPage((page) => prompts.undo(page)),
  };
}

function pageOf(pages: PlanPages, { plan }: Selection): PlanPage {
  const page = plan === undefined ? undefined : pages.find(plan);
  if (page === undefined)
    throw new BackupError('internal', t('This plan is from an earlier VS Code session. Create the plan again.'));
  return page;
}
