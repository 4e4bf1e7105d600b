import { existsSync } from 'node:fs';
import { commands, workspace } from 'vscode';
import {
  assessSalvage,
  findContextNameProblem,
  isBackupError,
  messageOf,
  type SalvagedStream,
  type SalvageResult,
} from '../../../engine';
import { areStreamPatterns, escapeMarkdown, groupDigits, traitsOf, withFinalPeriod } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { commandId } from '../../ids';
import type { SalvageOptions } from '../../services/runs/transfers';
import { createCommandTarget } from '../../ui/commandTarget';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions, type NotificationAction } from '../../ui/notify';
import { pickOne, promptForText } from '../../ui/questions/ask';
import { chooseFolder, showOpenDialog } from '../../ui/questions/dialogs';
import type { BackupPrompts } from '../backup/backupPrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveWorkspacePath } from '../options/pathOptions';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readOptionalStrings,
  readRequiredString,
  type RawOptions,
} from '../options/readOptions';

const knownOptions = [
  'source',
  'directory',
  'name',
  'streams',
  'exclude',
  'account',
  'storeKeyFile',
  'config',
  'dryRun',
];

/** Creates the command that turns the store directory of a stopped server into a backup set. */
export function createSalvageStoreCommand(services: SalvageServices, backups: BackupPrompts): Command<'salvageStore'> {
  const { transfers } = services;
  const prompts = new SalvagePrompts(services, backups);
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
      const request = {
        source: readSource(raw),
        backupFolder: transfers.backupFolder(readOptionalString(raw, 'directory')),
        context: readName(raw) ?? (await prompts.findDefaultName()),
        streams: readPatterns(raw, 'streams'),
        exclude: readPatterns(raw, 'exclude'),
        account: readOptionalString(raw, 'account'),
        storeKeyFile: readPath(raw, 'storeKeyFile'),
        config: readPath(raw, 'config'),
        dryRun: readBooleanOption(raw, 'dryRun', false),
      };
      return await transfers.salvage(request, readToken(options));
    },
    prompt: ({ sources }) => prompts.salvage(sources.map(({ source }) => source)),
  };
}

function readSource(raw: RawOptions): string {
  const source = readRequiredString(raw, 'source');
  if (traitsOf(source).isOnDisk) return resolveWorkspacePath(source);
  throw invalidOptionError('source', t('is in object storage. Download it, and specify the local folder or tar file'));
}

function readName(raw: RawOptions): string | undefined {
  const name = readOptionalString(raw, 'name');
  const problem = name === undefined ? undefined : findContextNameProblem(name);
  if (problem !== undefined) throw invalidOptionError('name', problem);
  return name;
}

function readPatterns(raw: RawOptions, option: string): string[] | undefined {
  const patterns = readOptionalStrings(raw, option);
  if (patterns === undefined || areStreamPatterns(patterns)) return patterns;
  throw invalidOptionError(option, t('must contain stream names, in which * matches any text'));
}

function readPath(raw: RawOptions, option: string): string | undefined {
  const path = readOptionalString(raw, option);
  return path && resolveWorkspacePath(path, option);
}

type SalvageServices = Pick<Services, 'transfers' | 'contexts' | 'backupSets' | 'notifier' | 'reports'>;

const title = t('Salvage Store Directory');

/** Prompts for what a salvage needs, and reports its result. */
class SalvagePrompts {
  constructor(
    private readonly services: SalvageServices,
    private readonly backups: BackupPrompts,
  ) {}

  /** Returns the name under which the selected context's backups are stored, or `salvaged`. */
  async findDefaultName(): Promise<string> {
    return (await this.services.contexts.list()).selected ?? 'salvaged';
  }

  /** @param selected The selected folders and files. The user is prompted if there are none. */
  async salvage(selected: readonly string[]): Promise<void> {
    const source = await chooseSource(selected);
    if (source === undefined) return;
    const context = await promptForText(title, {
      prompt: t("Name of the backups to add the salvaged set to, normally the server's context"),
      value: await this.findDefaultName(),
      validate: (text) => {
        const problem = findContextNameProblem(text);
        return problem && t('The name {0}.', problem);
      },
    });
    if (context === undefined) return;
    const backupFolder = await this.backups.chooseDestination();
    if (backupFolder !== undefined) await this.runAndReport({ source, context, backupFolder });
  }

  /** Only a salvage finds out whether it needs an account or a key. It then writes nothing, and is repeated with the answer. */
  private async runAndReport(options: SalvageOptions): Promise<void> {
    let result: SalvageResult;
    try {
      result = await this.services.transfers.salvage(options);
    } catch (error) {
      if (!isBackupError(error) || error.option !== 'account' || options.account !== undefined) throw error;
      const account = await this.chooseAccount(options);
      return account === undefined ? undefined : await this.runAndReport({ ...options, account });
    }
    if (result.directory === undefined && lacksKey(result)) await this.retryWithKey(options, result);
    else await this.report(options, result);
  }

  private async chooseAccount(options: SalvageOptions): Promise<string | undefined> {
    const { streams } = await this.services.transfers.salvage({ ...options, dryRun: true });
    const choices = [...Map.groupBy(streams, ({ account = '' }) => account)].flatMap(([account, group]) => {
      const names = group.map(({ name }) => name);
      return account === '' ? [] : { label: account, description: formatFirstNames(names, 5), value: account };
    });
    return await pickOne(title, t('Salvage which account?'), choices);
  }

  private async retryWithKey(options: SalvageOptions, { accounts }: SalvageResult): Promise<void> {
    const path = await promptForText(title, {
      prompt:
        options.storeKeyFile === undefined
          ? t("The store is encrypted. Choose a file with the JetStream key from the server's configuration.")
          : t(
              "The key does not decrypt the store. Choose a file with the JetStream key from the server's configuration.",
            ),
      value: options.storeKeyFile ?? '',
      file: true,
      validate: findKeyFileProblem,
    });
    if (path === undefined) return;
    const keyed = { ...options, storeKeyFile: resolveWorkspacePath(path, 'storeKeyFile') };
    if (accounts.length > 0) return await this.runAndReport(keyed);
    // The encryption depends on the account, which a stream's folder outside a store does not show.
    const account = await promptForText(title, {
      prompt: t("Enter the name of the stream's account, or $G if the server had no accounts"),
      value: options.account ?? '$G',
      validate: (text) => (text === '' ? t('Enter an account.') : undefined),
    });
    if (account !== undefined) await this.runAndReport({ ...keyed, account });
  }

  private async report(options: SalvageOptions, result: SalvageResult): Promise<void> {
    const { backupSets, notifier, reports } = this.services;
    const { directory } = result;
    const actions: NotificationAction[] = [];
    if (directory !== undefined) {
      await backupSets.keep(directory);
      backupSets.show(directory);
      const target = createCommandTarget({ source: directory });
      actions.push({ title: t('Restore…'), run: () => commands.executeCommand(commandId('restoreStream'), target) });
      actions.push(...createStepActions(assessSalvage(result).findings));
    }
    if (lacksKey(result))
      actions.unshift({ title: t('Choose Key File…'), run: () => this.retryWithKey(options, result) });
    actions.push({ title: t('Show Report'), run: () => reports.show(t('Salvage'), formatSalvageReport(result)) });
    notifier.report(summarizeSalvage(result), ...actions);
  }
}

async function chooseSource(selected: readonly string[]): Promise<string | undefined> {
  if (selected.length === 1) return selected[0];
  if (selected.length > 1) {
    const choices = selected.map((path) => ({ label: path, value: path }));
    return await pickOne(title, t('Replicas are not merged. Salvage which store?'), choices);
  }
  // On Windows and Linux, one dialog cannot offer both files and folders.
  const kind = await pickOne(title, t('Salvage from a folder or from a tar file?'), [
    { label: t('Choose a Folder…'), description: t("a server's store_dir, or one stream's folder"), value: 'folder' },
    { label: t('Choose a Tar File…'), value: 'file' },
  ]);
  if (kind === undefined) return undefined;
  return kind === 'folder'
    ? await chooseFolder(t('Select the store directory of the stopped server'), t('Salvage'))
    : await showOpenDialog({ title: t('Select a tar file of the store directory'), openLabel: t('Salvage') });
}

function findKeyFileProblem(path: string): string | undefined {
  try {
    const exists = path !== '' && existsSync(resolveWorkspacePath(path, 'storeKeyFile'));
    return exists ? undefined : t('Enter the path of an existing file, not the key itself.');
  } catch (error) {
    return messageOf(error);
  }
}

function lacksKey({ streams }: SalvageResult): boolean {
  return streams.some(({ error }) => error?.code === 'keyRequired');
}

/** Summarizes how much was salvaged, followed by the first findings. */
function summarizeSalvage(result: SalvageResult): Summary {
  const assessment = assessSalvage(withShortDirectory(result));
  return summarizeJudgement(assessment, withFinalPeriod(assessment.summary));
}

/** Formats the result of a salvage as a Markdown document with every stream and every finding. */
function formatSalvageReport(result: SalvageResult): string {
  const { summary, details } = assessSalvage(withShortDirectory(result));
  const header = [t('Stream'), t('Messages'), t('First sequence'), t('Last sequence'), t('Consumers')];
  const rows = [header, header.map(() => '---'), ...result.streams.map((each) => toCells(each).map(escapeMarkdown))];
  const findings = details.map((text) => `- ${escapeMarkdown(text)}`).join('\n');
  const blocks = [
    `# ${t('Salvage')}`,
    `**${escapeMarkdown(summary)}**`,
    t('Source: {0}', escapeMarkdown(result.source)),
    `## ${t('Findings')}`,
    findings || t('Nothing was lost or uncertain.'),
    `## ${t('Streams')}`,
    rows.map((cells) => `| ${cells.join(' | ')} |`).join('\n'),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function toCells({ name, messages, firstSeq, lastSeq, consumers, error }: SalvagedStream): string[] {
  if (error !== undefined) return [name, t('not read'), '', '', ''];
  return [name, groupDigits(messages), firstSeq, lastSeq, groupDigits(consumers)];
}

function withShortDirectory(result: SalvageResult): SalvageResult {
  return result.directory === undefined ? result : { ...result, directory: workspace.asRelativePath(result.directory) };
}
