import { checkStreamNames } from '../../engine/helpers';
import type { RefreshRequests } from '../services/refreshRequests';
import type { Runner } from '../services/runs/runner';
import { t } from '../ui/l10n';
import type { Log } from '../ui/log';
import { pickOne } from '../ui/questions/ask';
import type { Command } from './options/command';
import { checkOptionNames, invalidOptionError, readOptionalString } from './options/readOptions';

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

/** Creates the command that reloads one stream, one context, or everything from the servers and from disk. */
export function createRefreshCommand(requests: RefreshRequests): Command<'refresh'> {
  const requestRefresh = (context: string | undefined, stream: string | undefined) => {
    requests.request({ ...(context === undefined ? {} : { context }), ...(stream === undefined ? {} : { stream }) });
    return Promise.resolve();
  };
  return {
    run: (options) => {
      const raw = checkOptionNames(options, ['context', 'stream']);
      const context = readOptionalString(raw, 'context');
      const stream = readOptionalString(raw, 'stream');
      if (stream !== undefined) checkStreamNames([stream], 'stream');
      if (stream !== undefined && context === undefined)
        throw invalidOptionError('context', t('is required when "stream" is set'));
      return requestRefresh(context, stream);
    },
    prompt: async ({ contexts }) => {
      if (contexts.length === 0) await requestRefresh(undefined, undefined);
      for (const { context, streams = [undefined] } of contexts) {
        for (const stream of streams) await requestRefresh(context, stream);
      }
    },
  };
}

export function createShowLogCommand(log: Log): Command<'showLog'> {
  const show = () => Promise.resolve(log.show());
  return { run: show, prompt: show };
}
