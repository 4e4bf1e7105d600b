import type { Runner } from '../services/runs/runner';
import { pickOne } from '../ui/questions/ask';
import { t } from '../ui/l10n';
import type { Command } from './options/command';

/**
 * Creates the command that cancels running operations, for users who see progress in the log instead of in a
 * notification.
 */
export function cancel(runner: Runner): Command<'cancel'> {
  const all = () => runner.cancelAll();
  return {
    run: () => Promise.resolve(all()),
    prompt: async ({ cancel: own }) => {
      const { runs } = runner;
      if (own !== undefined || runs.length <= 1) return (own ?? all)();
      const each = runs.map((run) => ({ label: run.title, value: run.cancel }));
      const choices = [{ label: t('All {0} operations', runs.length), value: all }, ...each];
      (await pickOne(t('Cancel Operations'), t('Select the operation to cancel'), choices))?.();
    },
  };
}
