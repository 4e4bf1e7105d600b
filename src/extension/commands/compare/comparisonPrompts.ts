import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { window, workspace } from 'vscode';
import {
  configurationFolderOf,
  identifySource,
  type BackupState,
  type ComparedConfiguration,
  type ComparisonProblem,
  type CompareBackupsRequest,
  type CompareConfigurationRequest,
} from '../../../engine';
import type { Services } from '../../createServices';
import {
  hasNoDifference,
  parseFolderTimestamp,
  describeComparisonSide,
} from '../../services/configuration/comparisons';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { resemblesConfiguration } from '../../services/configuration/isConfigurationDocument';
import { countOf, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { pickOne } from '../../ui/questions/ask';
import { chooseBackup } from '../backup/chooseBackup';
import type { FolderPrompts } from '../configurationFiles/folderPrompts';
import type { TargetPrompts } from '../configurationFiles/targetPrompts';
import { offerToRecordStreams, withConsumerStreams } from '../configurationFiles/withConsumerStreams';
import { getSingleContext, type SelectedSource, type Selection } from '../options/selection';
import { readSourceDisplayName, createTooManySourcesError } from '../options/sourceNames';
import type { ContextRequest } from '../../services/runs/runner';
import { isWithin } from '../../../engine/helpers';

/** Prompts the user for the inputs of a comparison and reports its result. */
export class ComparisonPrompts {
  constructor(
    private readonly services: Pick<
      Services,
      'comparisons' | 'backupSets' | 'configurationFolders' | 'fileContexts' | 'notifier'
    >,
    private readonly prompts: { folders: FolderPrompts; targets: TargetPrompts },
  ) {}

  async compareWithLive(selection: Selection): Promise<void> {
    const selected = getSingleContext(selection);
    const [first, ...additionalSources] = selection.sources;
    if (additionalSources.length > 0 && !areFilesInSameFolder(selection, this.services.configurationFolders)) {
      const advice = t('Diff one backup at a time with the server, or diff two backups with each other.');
      throw await createTooManySourcesError(pathsOf(selection), advice);
    }
    const source = first?.source ?? (await this.chooseSource(selected));
    if (source === undefined) return;
    const knownContext = selected ?? (await this.services.fileContexts.findContextByFolder(source));
    const context = await this.prompts.targets.choose(
      knownContext,
      [source],
      t('Diff {0} with which context?', await readSourceDisplayName(source)),
    );
    if (context === undefined) return;
    const streams = streamNamesOf(first) ?? selection.contexts[0]?.streams;
    const request: ContextRequest<CompareConfigurationRequest> = {
      context,
      source,
      ...(streams === undefined ? {} : { streams }),
      ...(selection.consumer === undefined ? {} : { consumer: selection.consumer }),
      ...(additionalSources.length === 0 ? {} : { also: additionalSources.map(toComparisonSide) }),
    };
    const answered = await withConsumerStreams((consumerStreams) =>
      this.services.comparisons.compareWithLive({ ...request, consumerStreams }, undefined, false),
    );
    if (answered === undefined) return;
    const { result: comparison, consumerStreams } = answered;
    await this.services.comparisons.openLiveDiffs({ ...request, consumerStreams }, comparison);
    const compared = comparison.pairs.map((pair) => pair.compared);
    const left = await describeComparisonSide(additionalSources.length === 0 ? source : comparison.source.path);
    this.reportResult(compared, comparison.problems, left, t('the server of {0}', context));
    for (const { text } of comparison.source.warnings?.slice(0, 1) ?? []) this.services.notifier.warn(text);
    offerToRecordStreams(consumerStreams, this.services.notifier);
    await this.prompts.targets.offerToRemember(context, source);
  }

  async compareBackups(selection: Selection): Promise<void> {
    const sides = buildComparisonSides(selection);
    if (sides.length > 2) throw await createTooManySourcesError(pathsOf(selection), t('Select two to diff.'));
    while (sides.length < 2) {
      const [first] = sides;
      const question =
        first === undefined
          ? t('Diff which backup?')
          : t('Diff {0} with which backup?', await readSourceDisplayName(first.source));
      const source = await chooseBackup(this.services.backupSets, question, 'configuration', {
        without: first?.source,
      });
      if (source === undefined) return;
      sides.push({ ...first, source });
    }
    const [left, right] = await this.sortByAge(sides);
    if (left === undefined || right === undefined) return;
    const comparison = await this.services.comparisons.compareBackups({ left, right });
    const compared = comparison.pairs.map((pair) => pair.compared);
    const one = await describeComparisonSide(left.source);
    const other = await describeComparisonSide(right.source);
    this.reportResult(compared, comparison.problems, one, other);
    this.reportAbsentStreams(compared, 'notInLeft', one);
    this.reportAbsentStreams(compared, 'notInRight', other);
  }

  /**
   * Sorts the sides oldest first, so that later additions are shown as added. A configuration folder kept in Git is the
   * working copy, so it counts as the newest.
   */
  private async sortByAge(sides: readonly ComparisonSide[]): Promise<ComparisonSide[]> {
    const listed = await this.services.backupSets.listAll();
    const readBackupTime = async ({ source }: ComparisonSide) => {
      const { set } = await identifySource(source);
      if (set !== undefined) return Date.parse(set.started);
      if (this.services.configurationFolders.findRoot(source) !== undefined) return Infinity;
      const backup = listed.find(({ path }) => isWithin(source, path));
      return backup?.kind === 'configurationFolder' ? Infinity : (parseFolderTimestamp(source) ?? backup?.time ?? 0);
    };
    const datedSides = await Promise.all(sides.map(async (side) => ({ side, time: await readBackupTime(side) })));
    return datedSides.toSorted((a, b) => a.time - b.time).map(({ side }) => side);
  }

  /**
   * Returns the source to compare: the configuration folder of `context`, or without a context the open configuration
   * file or one of the configuration folders. If there is none, prompts the user for a backup.
   */
  private async chooseSource(context: string | undefined): Promise<string | undefined> {
    if (context === undefined) return findActiveConfigurationFile() ?? (await this.chooseAnySource());
    const own = this.services.configurationFolders.listExisting(context);
    if (own.length > 0) return await this.prompts.folders.chooseAmong(context, own);
    const opened = this.services.backupSets
      .folders()
      .flatMap(({ path, opened }) => (opened ? configurationFolderOf(path, context) : []));
    return (
      opened.find((folder) => existsSync(folder)) ??
      (await chooseBackup(this.services.backupSets, t('Diff which backup with {0}?', context), 'configuration'))
    );
  }

  private async chooseAnySource(): Promise<string | undefined> {
    const mapped = this.services.configurationFolders.listMapped().filter(({ path }) => existsSync(path));
    const listed = (await this.services.backupSets.listAll()).filter(({ kind }) => kind === 'configurationFolder');
    const folders = [...new Set([...mapped, ...listed].map(({ path }) => path))];
    if (folders.length === 1) return folders[0];
    const chooseListed = () =>
      chooseBackup(this.services.backupSets, t('Diff which backup with a server?'), 'configuration');
    if (mapped.length === 0) return await chooseListed();
    const chosen = await pickOne<string | null>(t('Configuration'), t('Diff which files with a server?'), [
      ...folders.map((path) => ({ label: workspace.asRelativePath(path), value: path })),
      { label: t('Choose a Backup…'), value: null },
    ]);
    return chosen === null ? await chooseListed() : chosen;
  }

  private reportResult(
    compared: ComparedConfiguration<string>[],
    problems: ComparisonProblem[],
    left: string,
    right: string,
  ): void {
    const [first] = problems;
    if (first !== undefined) {
      const remaining =
        problems.length > 1 ? ` ${t('Not shown: {0}.', countOf(problems.length - 1, 'more problem'))}` : '';
      this.services.notifier.warn(
        t('Some items could not be compared. {0}', first.message) + remaining,
        this.services.notifier.showLogAction(),
      );
    }
    if (compared.length === 0) {
      if (first !== undefined) return;
      this.services.notifier.info(
        t('Nothing to compare: neither {0} nor {1} contains the selected items.', left, right),
      );
    } else if (compared.every(hasNoDifference)) {
      const identicalItems = compared.filter(({ state }) => state === 'same');
      if (identicalItems.length > 0) {
        this.services.notifier.info(
          t('No difference in configuration: {0} ↔ {1}, {2}.', left, right, formatCounts(identicalItems)),
        );
      }
    }
  }

  /** Reports the streams that a backup did not include, which would otherwise appear to be deleted or new. */
  private reportAbsentStreams(
    compared: ComparedConfiguration<BackupState>[],
    state: 'notInLeft' | 'notInRight',
    backup: string,
  ): void {
    const names = [...new Set(compared.filter((each) => each.state === state).map(({ stream }) => stream))];
    if (names.length === 0) return;
    const streamList = names.length <= 5 ? joinNames(names) : countOf(names.length, 'stream');
    this.services.notifier.info(t('Could not compare {0}: not included in {1}.', streamList, backup));
  }
}

type ComparisonSide = CompareBackupsRequest['left'];

/**
 * Returns the sides to compare. Exactly two selected streams of one backup are compared with each other. Any other
 * number of streams is compared with the streams of another backup.
 */
function buildComparisonSides({ sources }: Selection): ComparisonSide[] {
  const [only, ...others] = sources;
  const [one, other, ...remaining] = only?.streams ?? [];
  if (only === undefined || others.length > 0 || !one || !other || remaining.length > 0)
    return sources.map(toComparisonSide);
  return [one, other].map(({ name }) => ({ source: only.source, streams: [name] }));
}

function toComparisonSide(selected: SelectedSource): ComparisonSide {
  const streams = streamNamesOf(selected);
  return { source: selected.source, ...(streams === undefined ? {} : { streams }) };
}

function streamNamesOf(selected: SelectedSource | undefined): string[] | undefined {
  return selected?.streams?.map(({ name }) => name);
}

function pathsOf({ sources }: Selection): string[] {
  return sources.map(({ source }) => source);
}

/** Returns whether all selected files are in one folder or configuration folder, and so form a single source. */
function areFilesInSameFolder(selection: Selection, known: ConfigurationFolders): boolean {
  const folders = pathsOf(selection).map(
    (path) => known.findRoot(path) ?? (path.endsWith('.json') ? dirname(path) : path),
  );
  return new Set(folders).size === 1;
}

/**
 * Returns the path of the configuration file in the active editor, if any. It is the default source when the
 * command runs from the Command Palette.
 */
function findActiveConfigurationFile(): string | undefined {
  const document = window.activeTextEditor?.document;
  if (document?.uri.scheme !== 'file') return undefined;
  const { fileName } = document;
  return /^stream_.*\.json$/.test(basename(fileName)) || resemblesConfiguration(document) ? fileName : undefined;
}

/** Formats the number of compared items, such as `2 streams and 1 consumer`. */
function formatCounts(compared: ComparedConfiguration<string>[]): string {
  const streams = compared.filter(({ kind }) => kind === 'stream').length;
  const consumers = compared.length - streams;
  if (consumers === 0) return countOf(streams, 'stream');
  if (streams === 0) return countOf(consumers, 'consumer');
  return t('{0} and {1}', countOf(streams, 'stream'), countOf(consumers, 'consumer'));
}
