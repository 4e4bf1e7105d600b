import { toDriftResult, type CompareConfigurationRequest } from '../../../engine';
import type { Comparisons } from '../../services/configuration/comparisons';
import type { ContextRequest } from '../../services/runs/runner';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { defaultStreamOf, readConsumerExclusion } from '../options/configurationOptions';
import { resolveBackupPath } from '../options/pathOptions';
import { asRawOptions, checkOptionNames, readBooleanOption, readRequiredString } from '../options/readOptions';
import type { ComparisonPrompts } from './comparisonPrompts';

/** Creates the command that opens the differences between the server (left) and a backup (right) as diffs. */
export function createCompareWithLiveCommand(
  comparisons: Comparisons,
  prompts: ComparisonPrompts,
): Command<'compareWithLive'> {
  return {
    run: async (options) => {
      const shouldOpenDiffs = readBooleanOption(asRawOptions(options), 'openDiffs', true);
      return toDriftResult(
        await comparisons.compareWithLive(readLiveComparison(options), readToken(options), shouldOpenDiffs),
      );
    },
    prompt: (selection) => prompts.compareWithLive(selection),
  };
}

function readLiveComparison(options: object): ContextRequest<CompareConfigurationRequest> {
  const raw = checkOptionNames(options, ['context', 'source', 'streams', 'excludeConsumers', 'openDiffs']);
  const streams = readStreamsOption(raw);
  return {
    context: readRequiredString(raw, 'context'),
    source: resolveBackupPath(readRequiredString(raw, 'source')),
    ...(streams === undefined ? {} : { streams }),
    ...defaultStreamOf(raw),
    ...readConsumerExclusion(raw),
  };
}

/** Creates the command that opens the configuration differences between two backups as diffs. */
export function createCompareBackupsCommand(
  comparisons: Comparisons,
  prompts: ComparisonPrompts,
): Command<'compareBackups'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['left', 'right', 'openDiffs']);
      const readSide = (option: 'left' | 'right') => ({
        source: resolveBackupPath(readRequiredString(raw, option), option),
      });
      const request = { left: readSide('left'), right: readSide('right') };
      const shouldOpenDiffs = readBooleanOption(raw, 'openDiffs', true);
      const { pairs, problems } = await comparisons.compareBackups(request, readToken(options), shouldOpenDiffs);
      return { compared: pairs.map(({ compared }) => compared), problems };
    },
    prompt: (selection) => prompts.compareBackups(selection),
  };
}
