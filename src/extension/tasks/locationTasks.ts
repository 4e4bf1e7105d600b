import type { CancellationToken } from 'vscode';
import {
  BackupError,
  checkStatus,
  contextFolderName,
  describePruneExtent,
  describePrunePlan,
  parseDuration,
  assessPrune,
  reportPrunePlan,
  type RunReport,
} from '../../engine';
import { joinPath, traitsOf } from '../../engine/helpers';
import type { JetStreamVerbs } from '../api';
import { readStreamsOption } from '../commands/options/backupOptions';
import {
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readRequiredString,
  type RawOptions,
} from '../commands/options/readOptions';
import { readRetentionRule } from '../commands/sets/pruneBackups';
import { signalOf } from '../services/runs/cancellation';
import { t } from '../ui/l10n';
import { confirm } from '../ui/questions/ask';
import { describeReleasedStreams } from '../ui/texts/releasedStreams';

interface LocationTaskRun {
  verbs: JetStreamVerbs;
  print: (line: string) => void;
  token: CancellationToken;
}

/**
 * Prints the plan of a prune, and carries it out once the user or the option `yes` has approved it.
 *
 * @throws BackupError `invalidOption`, `notABackup`; `cancelled` if the user declines.
 */
export async function runPruneTask(definition: RawOptions, location: string, run: LocationTaskRun): Promise<RunReport> {
  const context = readRequiredString(definition, 'context');
  const folder = joinPath(location, contextFolderName(context));
  const rehash = readBooleanOption(definition, 'rehash', false);
  const options = { folder, context, ...readRetentionRule(definition), rehash, token: run.token };
  const [isDryRun, isApproved] = ['dryRun', 'yes'].map((option) => readBooleanOption(definition, option, false));
  const { sets } = await run.verbs.pruneBackups({ ...options, dryRun: true });
  if (sets.length === 0)
    throw new BackupError('notABackup', t('{0} has no backup set. Check "directory" and "context".', folder));
  const approved = sets.filter(({ action }) => action === 'remove').map(({ directory }) => directory);
  if (isDryRun || approved.length === 0) return reportPrunePlan(sets);
  for (const line of describePrunePlan(sets)) run.print(line);
  const question = t('Delete {0} of {1}?', describePruneExtent(sets), context);
  const detail = traitsOf(folder).isOnDisk
    ? t("The task's terminal shows the plan. If there is no trash, the sets are deleted permanently.")
    : t("The task's terminal shows the plan. A bucket has no trash, so the sets are deleted permanently.");
  const warning = describeReleasedStreams(sets);
  if (!isApproved && !(await confirm(question, warning === undefined ? detail : `${warning} ${detail}`, t('Delete'))))
    throw new BackupError('cancelled', t('The task was canceled. Nothing was deleted.'));
  const result = await run.verbs.pruneBackups({ ...options, confirm: approved, forGood: true });
  return assessPrune(result, new Set(approved));
}

/**
 * Checks that a context's backups are recent and good.
 *
 * @throws BackupError `invalidOption`
 */
export async function runStatusTask(
  definition: RawOptions,
  location: string,
  run: LocationTaskRun,
): Promise<RunReport> {
  const context = readRequiredString(definition, 'context');
  const maxAge = readOptionalString(definition, 'maxAge');
  const maxAgeMs = maxAge === undefined ? Infinity : Number(parseDuration(maxAge)) / 1_000_000;
  if (!(maxAgeMs > 0)) throw invalidOptionError('maxAge', t('must be a duration with a unit, such as 26h or 7d'));
  return await checkStatus(
    { location, context, maxAgeMs, streams: readStreamsOption(definition) },
    signalOf(run.token),
  );
}
