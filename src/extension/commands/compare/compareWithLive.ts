import type { CompareWithLiveResult, LiveComparison, CompareConfigurationRequest } from '../../../engine';
import type { Comparisons } from '../../services/configuration/comparisons';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import type { ComparisonPrompts } from './comparisonPrompts';
import { flag, rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { absolutePath } from '../options/restoreOptions';
import type { ContextRequest } from '../../services/runs/contextRequest';

/** Creates the command that opens the differences between a backup (left) and the server (right) as diffs. */
export function compareWithLive(comparisons: Comparisons, prompts: ComparisonPrompts): Command<'compareWithLive'> {
  return {
    run: async (options) => {
      const shouldOpenDiffs = flag(rawOptions(options), 'openDiffs', true);
      return resultOf(await comparisons.withLive(readLiveComparison(options), readToken(options), shouldOpenDiffs));
    },
    prompt: (selection) => prompts.withLive(selection),
  };
}

function readLiveComparison(options: object): ContextRequest<CompareConfigurationRequest> {
  rejectUnknownOptions(options, ['context', 'source', 'streams', 'openDiffs']);
  const raw = rawOptions(options);
  const streams = readStreamsOption(raw);
  return {
    context: requiredText(raw, 'context'),
    source: absolutePath(requiredText(raw, 'source')),
    ...(streams === undefined ? {} : { streams }),
  };
}

function resultOf({ pairs, problems }: LiveComparison): CompareWithLiveResult {
  return { compared: pairs.map(({ compared }) => compared), problems };
}
