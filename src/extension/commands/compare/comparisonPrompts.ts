import { dirname } from 'node:path';
import {
  identifySource,
  isExcludedConsumer,
  listUnsavedConsumers,
  type BackupState,
  type CompareBackupsRequest,
  type ComparedConfiguration,
  type ComparisonProblem,
} from '../../../engine';
import type { Services } from '../../createServices';
import {
  hasNoDifference,
  parseFolderTimestamp,
  describeComparedFiles,
  describeComparisonSide,
} from '../../services/configuration/comparisons';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { countOf, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction } from '../../ui/notify';
import { chooseBackup } from '../backup/chooseBackup';
import { offerToRecordStreams, withConsumerStreams } from '../configurationFiles/withConsumerStreams';
import type { SelectedSource, Selection } from '../options/selection';
import { readSourceDisplayName, createTooManySourcesError } from '../options/sourceNames';
import type { FileRequests } from '../plan/fileRequests';
import { isWithin } from '../../../engine/helpers';

/** Prompts the user for the inputs of a comparison and reports its result. */
export class ComparisonPrompts {
  constructor(
    private readonly services: Pick<Services, 'comparisons' | 'backupSets' | 'configurationFolders' | 'notifier'>,
    private readonly requests: FileRequests,
  ) {}

  async compareWithLive(selection: Selection): Promise<void> {
    if (selection.sources.length > 1 && !canBeCombined(selection, this.services.configurationFolders)) {
      const advice = t('Diff one backup at a time with the server, or diff two backups with each other.');
      throw await createTooManySourcesError(pathsOf(selection), advice);
    }
    const files = await this.requests.resolve(selection, 'diff');
    if (files === undefined) return;
    const request = { ...files, ...(selection.consumer !== undefined && { consumer: selection.consumer }) };
    if (isExcludedConsumer(selection, files))
      return this.services.notifier.info(
        t('This consumer is not compared, because the setting "jetstream.excludeConsumers" matches it.'),
      );
    const answered = await withConsumerStreams((consumerStreams) =>
      this.services.comparisons.compareWithLive({ ...request, consumerStreams }, undefined, false),
    );
    if (answered === undefined) return;
    const { result: comparison, consumerStreams } = answered;
    await this.services.comparisons.openLiveDiffs({ ...request, consumerStreams }, comparison);
    const compared = comparison.pairs.map((pair) => pair.compared);
    const left = await describeComparedFiles(request);
    this.reportResult(compared, comparison.problems, left, t('the server of {0}', request.context));
    for (const { text } of comparison.source.warnings?.slice(0, 1) ?? []) this.services.notifier.warn(text);
    const [consumer] = listUnsavedConsumers(compared);
    if (consumer !== undefined && files.excludeConsumers !== undefined)
      this.services.notifier.info(
        t('Only consumers without files differ. If an application creates them, you can exclude them.'),
        createCommandAction(t('Exclude from Files…'), 'excludeConsumer', { context: request.context, consumer }),
      );
    offerToRecordStreams(consumerStreams, this.services.notifier);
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

/** Returns whether the selected files are all in configuration folders or all in one folder, and so form one source. */
function canBeCombined(selection: Selection, known: ConfigurationFolders): boolean {
  const paths = pathsOf(selection);
  const folders = new Set(paths.map((path) => (path.endsWith('.json') ? dirname(path) : path)));
  return folders.size === 1 || paths.every((path) => known.findRoot(path) !== undefined);
}

/** Formats the number of compared items, such as `2 streams and 1 consumer`. */
function formatCounts(compared: ComparedConfiguration<string>[]): string {
  const streams = compared.filter(({ kind }) => kind === 'stream').length;
  const consumers = compared.length - streams;
  if (consumers === 0) return countOf(streams, 'stream');
  if (streams === 0) return countOf(consumers, 'consumer');
  return t('{0} and {1}', countOf(streams, 'stream'), countOf(consumers, 'consumer'));
}
