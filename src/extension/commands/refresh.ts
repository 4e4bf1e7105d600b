import { checkStreamNames } from '../../engine/helpers';
import type { RefreshRequests } from '../services/refreshRequests';
import { t } from '../ui/l10n';
import type { Command } from './options/command';
import { checkOptionNames, invalidOptionError, readOptionalString } from './options/readOptions';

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
