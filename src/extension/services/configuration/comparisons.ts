import { basename, dirname } from 'node:path';
import { commands, window, workspace, type CancellationToken, type Disposable, type Uri } from 'vscode';
import {
  compareBackups,
  compareConfiguration,
  planConfiguration,
  type MessagesAtStake,
  configurationFileName,
  identifySource,
  isSetFolderName,
  parseSetFolderTime,
  type BackupComparison,
  type CompareBackupsRequest,
  type ComparedConfiguration,
  type CompareConfigurationRequest,
  type ConfigurationRequest,
  type ConfigurationSource,
  type LiveComparison,
  type NamedConfiguration,
  type RestoreConfigurationResult,
  type SourceConfiguration,
} from '../../../engine';
import { isWithin } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { describeTime, formatFirstNames, formatItemName } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { BackupDocuments } from '../documents/backupDocuments';
import { Disposables } from '../disposables';
import { keyOfDiffTab, openDiffs, type ConfigurationDiff } from '../documents/openDiffs';
import { fileUriOf } from '../documents/remoteFiles';
import { backupUri, liveUri, type BackupConfiguration } from '../documents/uris';
import type { LiveDocuments } from '../documents/liveDocuments';
import type { ContextRequest, Runner } from '../runs/runner';
import type { ResolveSettings } from '../runs/transfers';
import type { ConfigurationFolders } from './configurationFolders';

/** The files that a diff with the server shows, and their target. */
type ApplicableDiff = Omit<ContextRequest<ConfigurationRequest>, 'updateStreams'>;

/** Total size of the archives that a background comparison reads. A backup of the NATS CLI has its consumers only there. */
const maxBackgroundArchiveBytes = 64 * 2 ** 20;

/** Compares configurations while showing progress, and opens the differences as diffs. */
export class Comparisons implements Disposable {
  private readonly owned = new Disposables();
  /** The diffs with the server that have changes to apply, by the key of their editor. */
  private readonly applicableDiffs = new Map<string, ApplicableDiff>();
  /** The streams and consumers that each of those diffs shows. */
  private readonly shownItems = new Map<string, string[]>();
  private canApply = false;

  constructor(
    private readonly runner: Runner,
    private readonly resolve: ResolveSettings,
    private readonly live: LiveDocuments,
    private readonly backups: BackupDocuments,
    private readonly folders: ConfigurationFolders,
  ) {
    this.owned.add(window.tabGroups.onDidChangeTabs(() => this.updateContextKey()));
    this.owned.add(window.tabGroups.onDidChangeTabGroups(() => this.updateContextKey()));
  }

  /** The diff with the server in the active editor, if it has changes to apply. */
  get activeDiff(): ApplicableDiff | undefined {
    const { activeTab } = window.tabGroups.activeTabGroup;
    return activeTab && this.applicableDiffs.get(keyOfDiffTab(activeTab));
  }

  /**
   * Compares a backup with the server.
   *
   * @throws BackupError if nothing can be compared.
   */
  async compareWithLive(
    compared: ContextRequest<CompareConfigurationRequest>,
    token?: CancellationToken,
    shouldOpenDiffs = true,
  ): Promise<LiveComparison> {
    const request = await this.buildLiveRequest(compared);
    const title = t('Comparing configuration with {0}', compared.context);
    const comparison = await this.runner.run(title, (ctx) => compareConfiguration(request, ctx), token);
    if (shouldOpenDiffs) await this.openLiveDiffs(compared, comparison);
    return comparison;
  }

  /**
   * Compares a backup with the server in the background, without progress and without reading large archives.
   *
   * @throws BackupError if nothing can be compared.
   */
  async compareSilently(
    compared: ContextRequest<CompareConfigurationRequest>,
    token: CancellationToken,
  ): Promise<LiveComparison> {
    const request = { ...(await this.buildLiveRequest(compared)), maxArchiveBytes: maxBackgroundArchiveBytes };
    return await this.runner.runSilently((ctx) => compareConfiguration(request, ctx), token);
  }

  /**
   * Returns the messages that an update to a source's configurations would remove, by stream. Shows no progress.
   *
   * @throws BackupError if the update cannot be planned.
   */
  async countUpdateRemovals(
    update: { context: string; source: string; streams: string[] },
    token: CancellationToken,
  ): Promise<Map<string, MessagesAtStake[]>> {
    const request = { ...(await this.buildLiveRequest(update)), updateStreams: true, askServer: false };
    const { items } = await this.runner.runSilently((ctx) => planConfiguration(request, ctx), token);
    const byStream = Map.groupBy(items, ({ change }) => change.stream);
    return new Map(
      update.streams.map((stream) => [
        stream,
        byStream.get(stream)?.flatMap(({ change }) => change.deletes ?? []) ?? [],
      ]),
    );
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

  /** Opens the differences with the server on the left, as in a plan, so that green marks what Apply adds. */
  async openLiveDiffs(
    compared: ContextRequest<CompareConfigurationRequest>,
    { source, pairs }: LiveComparison,
  ): Promise<void> {
    const { context } = compared;
    const differing = pairs.filter(({ compared }) => compared.state !== 'same');
    const side = await describeComparedFiles(compared);
    const diffs = differing.map(({ compared, left: saved, right: live, server }): ConfigurationDiff => {
      const { stream, consumer } = compared;
      const name = fileNameOf(saved ?? compared);
      const right = saved && this.createSideUri(saved, source.path, side);
      const of = { context, stream, ...(consumer !== undefined && { consumer }), ...(right && { form: right }) };
      const left = liveUri(of, undefined, name);
      this.live.storePrefetched(left, { ...server, ...(live && { config: live.config }) });
      return { name, left, leftIsEmpty: live === undefined, ...(right && { right }) };
    });
    const isWorkingFile = diffs.length === 1 && differing[0]?.left?.form === 'plain' && !(await isBackup(source.path));
    // The title identifies a multi-diff editor, so it must differ for each set of streams that Apply would plan.
    const names = diffs.length > 1 && compared.streams ? formatFirstNames(compared.streams, 5) : undefined;
    const liveSide = names === undefined ? t('live in {0}', context) : t('{0} live in {1}', names, context);
    const key = await openDiffs(diffs, { left: liveSide, right: isWorkingFile ? t('file') : side });
    if (key === undefined) return;
    this.shownItems.set(
      key,
      differing.map((pair) => formatItemName(pair.compared)),
    );
    const { consumer, ...request } = compared;
    const [file] = differing.flatMap(({ left }) => left?.file ?? []);
    if (file === undefined) this.applicableDiffs.delete(key);
    else this.applicableDiffs.set(key, { ...request, ...(consumer !== undefined && { file }) });
    this.updateContextKey();
  }

  /** Closes the diffs with the server in which an Apply has left no difference. */
  async closeAppliedDiffs(
    { context, source }: Pick<ApplicableDiff, 'context' | 'source'>,
    { applied }: RestoreConfigurationResult,
  ): Promise<void> {
    const done = new Set(applied.filter(({ differences }) => differences.length === 0).map(formatItemName));
    const isApplied = (key: string) => {
      const diff = this.applicableDiffs.get(key);
      const hasSameFiles =
        diff?.context === context && (isWithin(diff.source, source) || isWithin(source, diff.source));
      return hasSameFiles && this.shownItems.get(key)?.every((item) => done.has(item));
    };
    const tabs = window.tabGroups.all.flatMap((group) => group.tabs);
    await window.tabGroups.close(
      tabs.filter((tab) => !tab.isDirty && isApplied(keyOfDiffTab(tab))),
      true,
    );
  }

  dispose(): void {
    this.owned.dispose();
  }

  private async buildLiveRequest({
    context,
    ...rest
  }: ContextRequest<CompareConfigurationRequest>): Promise<CompareConfigurationRequest> {
    const root = this.folders.findRoot(rest.source);
    return { ...rest, ...(root && { root }), settings: await this.resolve(context) };
  }

  private updateContextKey(): void {
    const canApply = this.activeDiff !== undefined;
    if (canApply !== this.canApply)
      void commands.executeCommand('setContext', contextKeys.canApplyComparison, canApply);
    this.canApply = canApply;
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

/** Returns the name of the side of a comparison with the server that has the files. */
export async function describeComparedFiles({
  source,
  also = [],
}: ContextRequest<CompareConfigurationRequest>): Promise<string> {
  const names = await Promise.all([{ source }, ...also].map((each) => describeComparisonSide(each.source)));
  return formatFirstNames([...new Set(names)], 3);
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

async function isBackup(path: string): Promise<boolean> {
  return parseFolderTimestamp(path) !== undefined || (await identifySource(path)).set !== undefined;
}

function fileNameOf(named: SourceConfiguration | NamedConfiguration | { stream: string; consumer?: string }): string {
  if ('form' in named && named.form === 'plain') return basename(named.file);
  return configurationFileName(named.stream, 'consumer' in named ? named.consumer : undefined);
}
