import { basename, dirname } from 'node:path';
import { workspace, type CancellationToken, type Uri } from 'vscode';
import {
  compareBackups,
  compareConfiguration,
  configurationFileName,
  identifySource,
  isSetFolderName,
  parseSetFolderTime,
  type BackupComparison,
  type CompareBackupsRequest,
  type ComparedConfiguration,
  type CompareConfigurationRequest,
  type ConfigurationSource,
  type LiveComparison,
  type NamedConfiguration,
  type SourceConfiguration,
} from '../../../engine';
import { describeTime } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { BackupDocuments } from '../documents/backupDocuments';
import { openDiffs, type ConfigurationDiff } from '../documents/openDiffs';
import { fileUriOf } from '../documents/remoteFiles';
import { backupUri, liveUri, type BackupConfiguration } from '../documents/uris';
import type { LiveDocuments } from '../documents/liveDocuments';
import type { Runner } from '../runs/runner';
import type { ResolveSettings } from '../runs/transfers';
import type { ContextRequest } from '../runs/contextRequest';

/** Compares configurations while showing progress, and opens the differences as diffs. */
export class Comparisons {
  constructor(
    private readonly runner: Runner,
    private readonly resolve: ResolveSettings,
    private readonly live: LiveDocuments,
    private readonly backups: BackupDocuments,
  ) {}

  /**
   * Compares a backup with the server.
   *
   * @throws BackupError if nothing can be compared.
   */
  async compareWithLive(
    { context, ...rest }: ContextRequest<CompareConfigurationRequest>,
    token?: CancellationToken,
    shouldOpenDiffs = true,
  ): Promise<LiveComparison> {
    const request = { ...rest, settings: await this.resolve(context) };
    const title = t('Comparing configuration with {0}', context);
    const comparison = await this.runner.run(title, (ctx) => compareConfiguration(request, ctx), token);
    if (shouldOpenDiffs) await this.openLiveDiffs(context, comparison);
    return comparison;
  }

  /**
   * Compares two backups.
   *
   * @throws BackupError if nothing can be compared.
   */
  async compareBackups(
    sides: CompareBackupsRequest,
    token?: CancellationToken,
    shouldOpenDiffs = true,
  ): Promise<BackupComparison> {
    const request = { ...sides };
    const comparison = await this.runner.run(
      t('Comparing configuration'),
      (ctx) => compareBackups(request, ctx),
      token,
    );
    if (shouldOpenDiffs) await this.openBackupDiffs(comparison);
    return comparison;
  }

  private async openLiveDiffs(context: string, { source, pairs }: LiveComparison): Promise<void> {
    const differing = pairs.filter(({ compared }) => compared.state !== 'same');
    const side = await describeComparisonSide(source.path);
    const diffs = differing.map(({ compared, left, right, server }): ConfigurationDiff => {
      const { stream, consumer } = compared;
      const name = fileNameOf(left ?? compared);
      const leftUri = left && this.createSideUri(left, source.path, side);
      const of = { context, stream, ...(consumer === undefined ? {} : { consumer }) };
      const rightUri = liveUri(leftUri === undefined ? of : { ...of, form: leftUri }, undefined, name);
      this.live.storePrefetched(rightUri, { ...server, ...(right === undefined ? {} : { config: right.config }) });
      const emptyRight = right === undefined ? { rightIsEmpty: true } : {};
      return { name, right: rightUri, ...emptyRight, ...(leftUri === undefined ? {} : { left: leftUri }) };
    });
    const left = await describeLeftSide(source.path, diffs.length === 1 && differing[0]?.left?.form === 'plain');
    await openDiffs(diffs, { ...(left === undefined ? {} : { left }), right: t('live in {0}', context) });
  }

  /**
   * Opens the diffs between two backups. The right side follows the JSON formatting of the left side, so that only
   * differences in values appear.
   */
  private async openBackupDiffs({ left, right, pairs }: BackupComparison): Promise<void> {
    const isSameMinute = (await describeComparisonSide(left.path)) === (await describeComparisonSide(right.path));
    const isSameContext = left.context === right.context;
    const nameOf = async ({ path, context }: ConfigurationSource) =>
      `${await describeComparisonSide(path, isSameMinute)}${isSameContext || context === undefined ? '' : ` ${t('of {0}', context)}`}`;
    const sides = { left: await nameOf(left), right: await nameOf(right) };
    const differing = pairs.filter(({ compared }) => !hasNoDifference(compared));
    const diffs = differing.map((pair): ConfigurationDiff => {
      const leftUri = pair.left && this.createSideUri(pair.left, left.path, sides.left);
      const rightUri = pair.right && this.createSideUri(pair.right, right.path, sides.right, leftUri);
      return {
        name: fileNameOf(pair.left ?? pair.right ?? pair.compared),
        ...(leftUri === undefined ? {} : { left: leftUri }),
        ...(rightUri === undefined ? {} : { right: rightUri }),
      };
    });
    const title = diffs.length > 1 ? t('Configuration: {0} ↔ {1}', sides.left, sides.right) : undefined;
    await openDiffs(diffs, sides, title);
  }

  /**
   * Returns the URI for one side of a diff. A plain configuration file is opened directly, so that it can be edited in
   * the diff.
   */
  private createSideUri(configuration: SourceConfiguration, source: string, side: string, form?: Uri): Uri {
    if (configuration.form === 'plain' && form === undefined) return fileUriOf(configuration.file);
    const { stream } = configuration;
    const consumer = configuration.kind === 'consumer' ? { consumer: configuration.consumer } : {};
    const of: BackupConfiguration = { source, stream, ...consumer, ...(form === undefined ? {} : { form }) };
    const uri = backupUri(of, side, fileNameOf(configuration));
    this.backups.cache(uri, configuration);
    return uri;
  }
}

/**
 * Returns whether there is no difference to show, because both sides are equal or one backup does not include the item.
 */
export function hasNoDifference({ state }: ComparedConfiguration<string>): boolean {
  return state === 'same' || state === 'notInLeft' || state === 'notInRight';
}

/**
 * Returns the name of one side of a comparison: `backup 2026-11-23 12:00` for a set or its contents, `backup
 * before-migration` for a renamed set, and otherwise the workspace-relative path.
 */
export async function describeComparisonSide(path: string, withSeconds = false): Promise<string> {
  const { set } = await identifySource(path);
  if (set?.renamed !== undefined) return t('backup {0}', set.renamed);
  const time = set === undefined ? parseFolderTimestamp(path) : Date.parse(set.started);
  if (time === undefined) return workspace.asRelativePath(path);
  return t('backup {0}', withSeconds ? describeTime(time) : describeTime(time).slice(0, 16));
}

/**
 * Returns the time, in milliseconds since the epoch, from the timestamp name of the folder that is or contains `path`.
 * This is the only time recorded for a configuration saved before a change. For a backup set, the manifest has the time
 * regardless of the folder name.
 */
export function parseFolderTimestamp(path: string): number | undefined {
  for (let each = path; dirname(each) !== each; each = dirname(each)) {
    const name = basename(each);
    if (isSetFolderName(name)) return parseSetFolderTime(name);
  }
  return undefined;
}

/** Returns the title of the left side, or undefined for a single file outside a backup, whose name is sufficient. */
async function describeLeftSide(path: string, isFile: boolean): Promise<string | undefined> {
  const isBackup = parseFolderTimestamp(path) !== undefined || (await identifySource(path)).set !== undefined;
  return isFile && !isBackup ? undefined : await describeComparisonSide(path);
}

function fileNameOf(named: SourceConfiguration | NamedConfiguration | { stream: string; consumer?: string }): string {
  if ('form' in named && named.form === 'plain') return basename(named.file);
  return configurationFileName(named.stream, 'consumer' in named ? named.consumer : undefined);
}
