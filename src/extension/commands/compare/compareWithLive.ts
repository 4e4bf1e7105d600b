import type { CompareWithLiveResult, LiveComparison, CompareConfigurationRequest } from '../../../engine';
import type { Comparisons } from '../../services/configuration/comparisons';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { defaultStreamOf } from '../options/configurationOptions';
import type { ComparisonPrompts } from './comparisonPrompts';
import {
  asRawOptions,
  checkOptionNames,
  readBooleanOption,
  readRequiredString,
  resolveBackupPath,
} from '../options/readOptions';
import type { ContextRequest } from '../../services/runs/contextRequest';

/** Creates the command that opens the differences between the server (left) and a backup (right) as diffs. */
export function createCompareWithLiveCommand(
  comparisons: Comparisons,
  prompts: ComparisonPrompts,
): Command<'compareWithLive'> {
  return {
    run: async (options) => {
      const shouldOpenDiffs = readBooleanOption(asRawOptions(options), 'openDiffs', true);
      return toApiResult(
        await comparisons.compareWithLive(readLiveComparison(options), readToken(options), shouldOpenDiffs),
      );
    },
    prompt: (selection) => prompts.compareWithLive(selection),
  };
}

function readLiveComparison(options: object): ContextRequest<CompareConfigurationRequest> {
  const raw = checkOptionNames(options, ['context', 'source', 'streams', 'openDiffs']);
  const streams = readStreamsOption(raw);
  return {
    context: readRequiredString(raw, 'context'),
    source: resolveBackupPath(readRequiredString(raw, 'source')),
    ...(streams === undefined ? {} : { streams }),
    ...defaultStreamOf(raw),
  };
}

function toApiResult({ pairs, problems }: LiveComparison): CompareWithLiveResult {
  return { compared: pairs.map(({ compared }) => compared), problems };
}
