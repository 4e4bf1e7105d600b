import type { CancellationToken, WorkspaceFolder } from 'vscode';
import {
  assessBackup,
  assessDrift,
  identifySource,
  assessDrill,
  assessVerification,
  BackupError,
  checkStatus,
  configurationFolderOf,
  contextFolderName,
  findNewestSet,
  parseDuration,
  runPrunePlan,
  type RunReport,
} from '../../engine';
import { joinPath, resolvePath, traitsOf } from '../../engine/helpers';
import type { JetStreamVerbs } from '../api';
import { readConsumerReadOptions, readExpectResets, readStreamsOption } from '../commands/options/backupOptions';
import { readConsumerExclusion } from '../commands/options/configurationOptions';
import { resolveBackupPath } from '../commands/options/pathOptions';
import {
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readRequiredString,
  type RawOptions,
} from '../commands/options/readOptions';
import { readRetentionRule } from '../commands/sets/pruneBackups';
import type { Services } from '../createServices';
import { signalOf } from '../services/runs/cancellation';
import { plaintextConsent } from '../services/storage/plaintextConsent';
import { t } from '../ui/l10n';
import { confirm } from '../ui/questions/ask';
import { describeReleasedStreams } from '../ui/texts/releasedStreams';

/** Services that tasks need in addition to the API commands. */
export type TaskServices = Pick<Services, 'configurationFolders' | 'contexts' | 'transfers' | 'drills'>;

interface TaskRun extends TaskServices {
  verbs: JetStreamVerbs;
  /** The workspace folder of the task, against which its paths are resolved. */
  folder: WorkspaceFolder | undefined;
  print: (line: string) => void;
  token: CancellationToken;
}

/** The task actions, named after the commands of the command-line tool. */
export const taskActions = ['backup', 'verify', 'drift', 'prune', 'status', 'drill'] as const;

/**
 * Runs the action of a task definition.
 *
 * @throws BackupError if the action cannot start.
 */
export async function runTask(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const action = taskActions.find((each) => each === definition['action']);
  const actions = { backup: backUp, verify, drill, drift: checkDrift, prune: runPruneTask, status: runStatusTask };
  if (action !== undefined) return await actions[action](definition, run);
  const message = t('The option "action" must be one of: {0}.', taskActions.join(', '));
  throw new BackupError('invalidOption', message, { option: 'action' });
}

async function backUp(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const context = readRequiredString(definition, 'context');
  const streams = readStreamsOption(definition);
  const directory = resolveBackupFolder(definition, run);
  const contents = {
    data: readBooleanOption(definition, 'data', true),
    consumers: readBooleanOption(definition, 'consumers', true),
    ...readConsumerReadOptions(definition),
    ...readExpectResets(definition),
  };
  await confirmConnection(context, run);
  run.print(t('Backing up {0}…', context));
  const options = { context, directory, ...contents, ...(streams && { streams }), token: run.token };
  // A task is defined by the workspace, so only the user can allow an unencrypted backup.
  return assessBackup(await plaintextConsent.run('prompt', () => run.verbs.backupAccount(options)));
}

async function verify(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const source =
    resolveSourcePath(definition, run) ??
    (await findNewestSet(resolveBackupFolder(definition, run), readRequiredString(definition, 'context')));
  run.print(t('Verifying {0}…', source));
  return assessVerification(await run.verbs.verifyBackup({ source, token: run.token }));
}

/** Prompts before a download, because a workspace must not be able to allow one. */
async function drill(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const source = resolveSourcePath(definition, run) ?? {
    location: resolveBackupFolder(definition, run),
    context: readRequiredString(definition, 'context'),
  };
  const options = {
    streams: readStreamsOption(definition),
    serverVersion: readOptionalString(definition, 'serverVersion'),
  };
  run.print(t('Restoring into a temporary local server…'));
  return assessDrill(await run.drills.run({ source, ...options, download: 'prompt', token: run.token }));
}

async function checkDrift(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const context = readRequiredString(definition, 'context');
  const streams = readStreamsOption(definition);
  const source = resolveSourcePath(definition, run) ?? resolveConfigurationFolder(definition, context, run);
  await confirmConnection(context, run);
  run.print(t('Comparing {0} with {1}…', source, context));
  const options = {
    context,
    source,
    ...(streams && { streams }),
    ...readConsumerExclusion(definition),
    openDiffs: false,
    token: run.token,
  };
  const result = await run.verbs.compareWithLive(options);
  return assessDrift(result, streams, { isBackup: (await identifySource(source)).set !== undefined });
}

/** Returns the context's mapped folder, unless the task names a backup folder of its own. */
function resolveConfigurationFolder(definition: RawOptions, context: string, run: TaskRun): string {
  const hasDirectory = readOptionalString(definition, 'directory') !== undefined;
  const mapped = hasDirectory ? undefined : run.configurationFolders.findMapped(context, run.folder);
  return mapped ?? configurationFolderOf(resolveBackupFolder(definition, run), context);
}

function resolveBackupFolder(definition: RawOptions, { transfers, folder }: TaskRun): string {
  return transfers.backupFolder(readOptionalString(definition, 'directory'), folder);
}

function resolveSourcePath(definition: RawOptions, { folder }: TaskRun): string | undefined {
  const source = readOptionalString(definition, 'source');
  return source === undefined ? undefined : resolvePath(resolveBackupPath(source, 'source', folder));
}

/**
 * Asks the user before a task connects to a context that does not connect automatically. A task is defined by the
 * workspace and can start when the workspace opens, so no task property can give this consent.
 */
async function confirmConnection(context: string, { contexts }: TaskRun): Promise<void> {
  if (await contexts.canAutoConnect(context)) return;
  const detail = t('This context does not connect automatically. The task changes nothing on the server.');
  if (await confirm(t('Allow this task to connect to {0}?', context), detail, t('Connect'))) return;
  throw new BackupError('cancelled', t('The task was canceled because it was not allowed to connect to {0}.', context));
}

/**
 * Prints the plan of a prune, and carries it out once the user or the option `yes` has approved it.
 *
 * @throws BackupError `invalidOption`, `notABackup`; `cancelled` if the user declines.
 */
async function runPruneTask(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const location = resolveBackupFolder(definition, run);
  const context = readRequiredString(definition, 'context');
  const folder = joinPath(location, contextFolderName(context));
  const rehash = readBooleanOption(definition, 'rehash', false);
  const options = { folder, context, ...readRetentionRule(definition), rehash, token: run.token };
  const isDryRun = readBooleanOption(definition, 'dryRun', false);
  const isApproved = readBooleanOption(definition, 'yes', false);
  const { sets } = await run.verbs.pruneBackups({ ...options, dryRun: true });
  if (sets.length === 0)
    throw new BackupError('notABackup', t('{0} has no backup set. Check "directory" and "context".', folder));
  const approve = async (lines: string[], extent: string) => {
    for (const line of lines) run.print(line);
    const question = t('Delete {0} of {1}?', extent, context);
    const detail = traitsOf(folder).isOnDisk
      ? t("The task's terminal shows the plan. If there is no trash, the sets are deleted permanently.")
      : t("The task's terminal shows the plan. A bucket has no trash, so the sets are deleted permanently.");
    const warning = describeReleasedStreams(sets);
    if (!isApproved && !(await confirm(question, warning === undefined ? detail : `${warning} ${detail}`, t('Delete'))))
      throw new BackupError('cancelled', t('The task was canceled. Nothing was deleted.'));
  };
  return await runPrunePlan(sets, { isDryRun, isUnattended: isApproved, approve }, (approved) =>
    run.verbs.pruneBackups({ ...options, confirm: [...approved], forGood: true }),
  );
}

/**
 * Checks that a context's backups are recent and good.
 *
 * @throws BackupError `invalidOption`
 */
async function runStatusTask(definition: RawOptions, run: TaskRun): Promise<RunReport> {
  const location = resolveBackupFolder(definition, run);
  const context = readRequiredString(definition, 'context');
  const maxAge = readOptionalString(definition, 'maxAge');
  const maxAgeMs = maxAge === undefined ? Infinity : Number(parseDuration(maxAge)) / 1_000_000;
  if (!(maxAgeMs > 0)) throw invalidOptionError('maxAge', t('must be a duration with a unit, such as 26h or 7d'));
  return await checkStatus(
    { location, context, maxAgeMs, streams: readStreamsOption(definition) },
    signalOf(run.token),
  );
}
