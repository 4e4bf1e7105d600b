import type { BackupComparison, CompareBackupsResult } from '../../../engine';
import type { Comparisons } from '../../services/configuration/comparisons';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import type { ComparisonPrompts } from './comparisonPrompts';
import { checkOptionNames, readBooleanOption, readRequiredString, resolveBackupPath } from '../options/readOptions';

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
      return toApiResult(
        await comparisons.compareBackups(request, readToken(options), readBooleanOption(raw, 'openDiffs', true)),
      );
    },
    prompt: (selection) => prompts.compareBackups(selection),
  };
}

function toApiResult({ pairs, problems }: BackupComparison): CompareBackupsResult {
  return { compared: pairs.map(({ compared }) => compared), problems };
}
