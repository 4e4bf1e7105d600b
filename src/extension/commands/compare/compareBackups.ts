import type { BackupComparison, CompareBackupsResult } from '../../../engine';
import type { Comparisons } from '../../services/configuration/comparisons';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import type { ComparisonPrompts } from './comparisonPrompts';
import { flag, rawOptions, rejectUnknownOptions, requiredText } from '../options/readOptions';
import { absolutePath } from '../options/restoreOptions';

/** Creates the command that opens the configuration differences between two backups as diffs. */
export function compareBackups(comparisons: Comparisons, prompts: ComparisonPrompts): Command<'compareBackups'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['left', 'right', 'openDiffs']);
      const raw = rawOptions(options);
      const side = (option: 'left' | 'right') => ({ source: absolutePath(requiredText(raw, option), option) });
      const request = { left: side('left'), right: side('right') };
      return resultOf(await comparisons.ofBackups(request, readToken(options), flag(raw, 'openDiffs', true)));
    },
    prompt: (selection) => prompts.ofBackups(selection),
  };
}

function resultOf({ pairs, problems }: BackupComparison): CompareBackupsResult {
  return { compared: pairs.map(({ compared }) => compared), problems };
}
