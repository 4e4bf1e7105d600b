import type { CancellationToken, WorkspaceFolder } from 'vscode';
import {
  BackupError,
  configurationFolderOf,
  findNewestSet,
  assessBackup,
  assessDrift,
  assessDrill,
  assessVerification,
  type RunReport,
} from '../../engine';
import { resolvePath } from '../../engine/helpers';
import type { JetStreamVerbs } from '../api';
import { readConsumerReadOptions, readExpectResets, readStreamsOption } from '../commands/options/backupOptions';
import {
  readBooleanOption,
  readOptionalString,
  readRequiredString,
  type RawOptions,
} from '../commands/options/readOptions';
import { resolveBackupPath } from '../commands/options/pathOptions';
import type { Drills } from '../services/backups/drills';
import type { ConfigurationFolders } from '../services/configuration/configurationFolders';
import type { Contexts } from '../services/contexts/contexts';
import type { Transfers } from '../services/runs/transfers';
import { confirm } from '../ui/questions/ask';
import { t } from '../ui/l10n';
import { runPruneTask, runStatusTask } from './locationTasks';

/** Services that tasks need in addition to the API commands. */
export interface TaskServices {
  configurationFolders: ConfigurationFolders;
  contexts: Contexts;
  transfers: Transfers;
  drills: Drills;
}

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
  if (action === 'prune') return await runPruneTask(definition, resolveBackupFolder(definition, run), run);
  if (action === 'status') return await runStatusTask(definition, resolveBackupFolder(definition, run), run);
  if (action !== undefined) return await { backup: backUp, verify, drill, drift: checkDrift }[action](definition, run);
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
  return assessBackup(await run.verbs.backupAccount(options));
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
  const options = { context, source, ...(streams && { streams }), openDiffs: false, token: run.token };
  return assessDrift(await run.verbs.compareWithLive(options), streams);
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
