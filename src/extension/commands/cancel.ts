import type { Runner } from '../services/runs/runner';
import { pickOne } from '../ui/questions/ask';
import { t } from '../ui/l10n';
import type { Command } from './options/command';

/**
 * Creates the command that cancels running operations, for users who see progress in the log instead of in a
 * notification.
 */
export function createCancelCommand(runner: Runner): Command<'cancel'> {
  const cancelAll = () => runner.cancelAll();
  return {
    run: () => Promise.resolve(cancelAll()),
    prompt: async ({ cancel: cancelSelected }) => {
      const { runs } = runner;
      if (cancelSelected !== undefined || runs.length <= 1) return (cancelSelected ?? cancelAll)();
      const operationChoices = runs.map((run) => ({ label: run.title, value: run.cancel }));
      const choices = [{ label: t('All {0} operations', runs.length), value: cancelAll }, ...operationChoices];
      (await pickOne(t('Cancel Operations'), t('Select the operation to cancel'), choices))?.();
    },
  };
}
