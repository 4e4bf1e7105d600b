import { basename, dirname, relative } from 'node:path';
import {
  Range,
  ThemeColor,
  ThemeIcon,
  TreeItem,
  TreeItemCollapsibleState,
  Uri,
  workspace,
  type MarkdownString,
} from 'vscode';
import {
  compareNames,
  parseEntityKey,
  type ConfigurationProblem,
  type EntityName,
  type StreamRepair,
  type SourceConfiguration,
} from '../../../engine';
import { groupDigits, isWithin } from '../../../engine/helpers';
import { commandId } from '../../ids';
import type { DriftReport, DriftState } from '../../services/configuration/contextDrift';
import { countOf, formatFirstNames, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { InfoRow } from '../noteRows';
import { Row } from '../row';
import {
  createMarkUri,
  driftMarkOf,
  driftNoteOf,
  formatDriftLines,
  labelOfMark,
  nextStepOf,
  onlyInFilesMark,
} from './decorations';
import type { ContextsViewServices } from './rowServices';
import { createLossMark } from './tooltips';

type DifferingState = Extract<DriftState, { kind: 'differs' }>;

/** A file without a known difference from the server, and the stream or consumer that it defines. */
interface OtherFile extends EntityName {
  path: string;
  isCompared: boolean;
}

/** The configuration files of a context. Its children are the differences from the server, and then the other files. */
export class ConfigurationFilesRow extends Row {
  /** The configuration folder, or the first one if several workspace roots have one. */
  declare source?: string;
  declare otherSources?: string[];
  declare path?: string;

  constructor(
    parent: Row,
    override readonly context: string,
    private readonly services: Pick<ContextsViewServices, 'drift' | 'lastBackups' | 'losses'>,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const item = new TreeItem(t('Configuration files'), TreeItemCollapsibleState.Collapsed);
    const [folder, ...others] = this.report?.folders ?? [];
    this.otherSources = others;
    Object.assign(this, { source: folder, path: folder });
    item.id = `${this.context}//files`;
    if (this.report === undefined) {
      item.collapsibleState = TreeItemCollapsibleState.None;
      item.description = t('click to export');
      item.command = {
        command: commandId('backupConfiguration'),
        title: t('Export Configuration…'),
        arguments: [this],
      };
    } else item.description = summarizeDrift(this.report, this.lost)[0]?.brief ?? t('in sync');
    item.iconPath = new ThemeIcon('files');
    item.contextValue = 'files';
    return item;
  }

  override tooltip(): MarkdownString {
    const { report } = this;
    if (report === undefined) {
      const text = t('Export the streams and consumers as files that you can edit, diff and apply.');
      return buildTooltip(t('Configuration files'), [], { text, icon: 'info' });
    }
    const findings = summarizeDrift(report, this.lost).map(({ text }) => text);
    return buildTooltip(t('Configuration files'), [
      [t('State'), joinWithDots(...findings) || t('in sync')],
      [t('Without a file'), formatNameList(findNamesWithoutFile(report))],
      [t('Folder'), report.folders.join(', ')],
    ]);
  }

  /** Builds the children from the current drift report on every call. */
  override async children(): Promise<readonly Row[]> {
    const { report } = this;
    if (report === undefined) return [];
    const differing = [...report.states].flatMap(([key, state]) =>
      state.kind === 'differs' ? [new DifferenceRow(this, this.context, parseEntityKey(key), state)] : [],
    );
    const rows: Row[] = [
      ...differing.sort((a, b) => compareRows(a, b)),
      ...(await createFileOnlyRows(this, findFileOnlyConfigurations(report), this.services, report.folders)),
      ...report.problems.map((problem) => new UnusableFileRow(this, this.context, problem, report.folders)),
    ];
    const hasDifferences = rows.length > 0;
    const without = findNamesWithoutFile(report);
    if (without.length > 0)
      rows.push(
        new InfoRow(this, t('{0} without a file', groupDigits(without.length)), 'info', formatNameList(without)),
      );
    if (report.unlistedStreamCount > 0)
      rows.push(new InfoRow(this, t('Consumers not compared'), 'info', describeUnlistedStreams(report)));
    const others = listOtherFiles(report);
    const otherRows =
      hasDifferences && others.length > 1
        ? [new OtherFilesRow(this, others)]
        : others.map((file) => new FileRow(this, this.context, file));
    return rows.length + others.length > 0 ? [...rows, ...otherRows] : [new InfoRow(this, t('No files'))];
  }

  private get lost(): ReadonlyMap<string, StreamRepair> {
    return this.services.losses?.of(this.context) ?? new Map();
  }

  private get report(): DriftReport | undefined {
    return this.services.drift.reportOf(this.context);
  }
}

/** A stream or consumer that differs from its file. Clicking the row opens the diff. */
class DifferenceRow extends Row {
  override readonly stream: string;
  override readonly source: string;
  override readonly path: string;
  declare readonly consumer?: string;

  constructor(
    parent: Row,
    override readonly context: string,
    name: EntityName,
    private readonly state: DifferingState,
  ) {
    super(parent);
    this.stream = name.stream;
    if (name.consumer !== undefined) this.consumer = name.consumer;
    this.source = this.path = state.file;
  }

  override item(): TreeItem {
    const { stream, consumer, state } = this;
    const item = new TreeItem(consumer ?? stream);
    item.id = `${this.context}//files/${stream}/${consumer ?? ''}`;
    item.description = joinWithDots(consumer && stream, countOf(state.changes.length, 'field'));
    item.iconPath = new ThemeIcon('diff');
    item.contextValue = 'file differs';
    item.command = { command: commandId('compareWithLive'), title: t('Diff with Server'), arguments: [this] };
    const mark = driftMarkOf(state);
    if (mark !== undefined) item.resourceUri = createMarkUri(mark, item.id);
    return item;
  }

  override tooltip(): MarkdownString {
    const { state, stream, consumer } = this;
    return buildTooltip(
      consumer ?? stream,
      [
        [t('Consumer of'), consumer && stream],
        ...formatDriftLines(consumer === undefined ? 'stream' : 'consumer', state),
        [t('File'), state.file],
      ],
      driftNoteOf(state),
    );
  }
}

/** Folds the files without a known difference, so that they do not separate the differences from the streams. */
class OtherFilesRow extends Row {
  constructor(
    override readonly parent: ConfigurationFilesRow,
    private readonly files: readonly OtherFile[],
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { files } = this;
    const item = new TreeItem(t('{0} other files', groupDigits(files.length)), TreeItemCollapsibleState.Collapsed);
    item.id = `${this.parent.context}//files/equal`;
    item.description = files.every(({ isCompared }) => isCompared) ? t('in sync') : t('partly checked');
    item.iconPath = new ThemeIcon('files');
    item.contextValue = 'info';
    return item;
  }

  protected override load(): Promise<readonly Row[]> {
    return Promise.resolve(this.files.map((file) => new FileRow(this, this.parent.context, file)));
  }
}

/** A file without a known difference from the server. It specifies no context, so that no command acts on all streams. */
class FileRow extends Row {
  override readonly path: string;

  constructor(
    parent: Row,
    private readonly contextName: string,
    private readonly file: OtherFile,
  ) {
    super(parent);
    this.path = file.path;
  }

  override item(): TreeItem {
    const { path, stream, consumer } = this.file;
    const item = new TreeItem(consumer ?? stream);
    item.id = `${this.contextName}//files/equal/${path}`;
    if (consumer !== undefined) item.description = stream;
    item.iconPath = new ThemeIcon('json');
    item.contextValue = 'file equal';
    item.command = { command: 'vscode.open', title: t('Open'), arguments: [Uri.file(path), { preview: true }] };
    return item;
  }

  override tooltip(): MarkdownString {
    const { stream, consumer, isCompared } = this.file;
    return buildTooltip(consumer ?? stream, [
      [t('Consumer of'), consumer && stream],
      [t('State'), isCompared ? t('in sync') : t('not compared')],
      [t('File'), this.path],
    ]);
  }
}

/** Creates the rows of files whose stream or consumer is not on the server, and finds out which of them a backup has. */
export async function createFileOnlyRows(
  parent: Row & { readonly context: string },
  files: readonly SourceConfiguration[],
  { lastBackups, losses }: Pick<ContextsViewServices, 'lastBackups' | 'losses'>,
  folders: readonly string[] = [],
): Promise<FileOnlyRow[]> {
  const { context } = parent;
  const rows: FileOnlyRow[] = [];
  for (const file of files) {
    const isSaved = await lastBackups.isSaved(
      context,
      file.stream,
      file.kind === 'consumer' ? file.consumer : undefined,
    );
    rows.push(new FileOnlyRow(parent, context, file, isSaved, losses?.of(context).get(file.stream), folders));
  }
  return rows;
}

/** A file of a stream or consumer that is not on the server. */
class FileOnlyRow extends Row {
  override readonly stream: string;
  override readonly source: string;
  override readonly path: string;
  declare readonly consumer?: string;

  /**
   * @param isSaved Whether a backup has the stream's messages or the consumer's position.
   * @param loss The data loss of the file's stream. The file alone would create the stream without its messages.
   * @param folders The context's configuration folders.
   */
  constructor(
    parent: Row,
    override readonly context: string,
    file: SourceConfiguration,
    private readonly isSaved: boolean,
    private readonly loss: StreamRepair | undefined,
    folders: readonly string[],
  ) {
    super(parent);
    this.stream = file.stream;
    if (file.kind === 'consumer') this.consumer = file.consumer;
    // Use the folder for a stream, so that its consumers are restored too.
    const folder = file.kind === 'stream' ? folders.find((each) => isWithin(file.file, each)) : undefined;
    this.source = folder ?? file.file;
    this.path = file.file;
  }

  override item(): TreeItem {
    const { stream, consumer, path } = this;
    const isUnderFilesRow = this.parent instanceof ConfigurationFilesRow;
    const item = new TreeItem(consumer ?? stream);
    item.id = `${this.context}/${isUnderFilesRow ? '/files' : stream}/only/${stream}/${consumer ?? ''}`;
    const mark = createLossMark(this.loss) ?? onlyInFilesMark;
    item.description = joinWithDots(isUnderFilesRow ? consumer && stream : undefined, labelOfMark(mark));
    item.iconPath = new ThemeIcon('json');
    const saved = consumer === undefined ? 'savedStream' : 'savedConsumer';
    item.contextValue = this.loss ? 'dataLoss' : this.isSaved ? `file only ${saved}` : 'file only';
    item.resourceUri = createMarkUri(mark, item.id);
    item.command = { command: 'vscode.open', title: t('Open'), arguments: [Uri.file(path), { preview: true }] };
    return item;
  }

  override tooltip(): MarkdownString {
    const note = { icon: 'git-compare', text: `${onlyInFilesMark.text}. ${this.describeNextStep()}` };
    return buildTooltip(
      this.consumer ?? this.stream,
      [
        [t('Consumer of'), this.consumer && this.stream],
        [t('File'), this.path],
      ],
      createLossMark(this.loss) ?? note,
    );
  }

  private describeNextStep(): string {
    if (!this.isSaved) return nextStepOf(onlyInFilesMark);
    return this.consumer === undefined
      ? t('A backup has its messages. Run Restore Lost Streams to get them back.')
      : t('A backup has its position. Run Restore Consumer to continue there.');
  }
}

/** A row for a configuration file that cannot be compared with the server because it is unreadable or invalid. */
class UnusableFileRow extends Row {
  override readonly path: string;

  /** @param folders The context's configuration folders. */
  constructor(
    parent: Row,
    override readonly context: string,
    private readonly problem: ConfigurationProblem,
    private readonly folders: readonly string[],
  ) {
    super(parent);
    this.path = problem.file;
  }

  override item(): TreeItem {
    const { file, line } = this.problem;
    const item = new TreeItem(basename(file));
    const [folder = '', ...others] = this.folders;
    item.description = others.length === 0 ? relative(folder, dirname(file)) : workspace.asRelativePath(dirname(file));
    item.iconPath = new ThemeIcon('warning', new ThemeColor('list.warningForeground'));
    item.contextValue = 'file unusable';
    const lineIndex = Math.max(0, (line ?? 1) - 1);
    const options = { preview: true, selection: new Range(lineIndex, 0, lineIndex, 0) };
    item.command = { command: 'vscode.open', title: t('Open'), arguments: [Uri.file(file), options] };
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(basename(this.path), [[t('Cannot be used'), this.problem.error.message]]);
  }
}

/** Counts each kind of drift, the most important first. `brief` is for the row, and `text` for its tooltip. */
function summarizeDrift(
  report: DriftReport,
  lost: ReadonlyMap<string, StreamRepair>,
): { brief: string; text: string }[] {
  const states = [...report.states.values()];
  const differing = states.filter(({ kind }) => kind === 'differs').length;
  const without = findNamesWithoutFile(report).length;
  const onlyInFiles = findFileOnlyConfigurations(report);
  const lostCount = onlyInFiles.filter(({ stream }) => lost.has(stream) && !lost.get(stream)?.mismatch).length;
  const onlyInFilesCount = onlyInFiles.length - lostCount;
  const unusable = report.problems.length;
  const differs = differing === 1 ? t('1 differs') : t('{0} differ', groupDigits(differing));
  const missing = t('{0} not on the server', groupDigits(onlyInFilesCount));
  const unsaved = t('{0} without a file', groupDigits(without));
  return [
    { count: lostCount, brief: t('data loss'), text: t('{0} with data loss', groupDigits(lostCount)) },
    {
      count: unusable,
      brief: t('{0} unusable', groupDigits(unusable)),
      text: t('{0} unusable', countOf(unusable, 'file')),
    },
    { count: differing, brief: differs, text: differs },
    { count: onlyInFilesCount, brief: missing, text: missing },
    { count: without, brief: unsaved, text: unsaved },
    { count: report.unlistedStreamCount, brief: t('partly checked'), text: describeUnlistedStreams(report) },
  ].filter(({ count }) => count > 0);
}

function describeUnlistedStreams({ unlistedStreamCount }: DriftReport): string {
  return t('consumers of {0} not compared', countOf(unlistedStreamCount, 'stream'));
}

/**
 * Returns the files that have no other row, each stream before its consumers. A file that defines a stream and its
 * consumers is listed once, as the stream.
 */
function listOtherFiles({ states, onlyInFiles, uncompared, problems }: DriftReport): OtherFile[] {
  const filesOf = (kind: 'same' | 'differs') =>
    [...states].flatMap(([key, state]) => (state.kind === kind ? { key, file: state.file } : []));
  const listed = new Set([...filesOf('differs'), ...onlyInFiles, ...problems].map(({ file }) => file));
  const others = [...filesOf('same'), ...[...uncompared].map(([key, file]) => ({ key, file }))]
    .filter(({ file }) => !listed.has(file))
    .sort((a, b) => compareNames(a.key, b.key));
  return [...Map.groupBy(others, ({ file }) => file)].map(([path, items]) => ({
    ...parseEntityKey(items[0]?.key ?? ''),
    path,
    isCompared: items.every(({ key }) => !uncompared.has(key)),
  }));
}

/** Returns the configurations that exist only in files, omitting consumers whose stream is also in the result. */
function findFileOnlyConfigurations({ onlyInFiles }: DriftReport): SourceConfiguration[] {
  const streams = new Set(onlyInFiles.flatMap((file) => (file.kind === 'stream' ? [file.stream] : [])));
  return onlyInFiles.filter((file) => file.kind === 'stream' || !streams.has(file.stream));
}

/**
 * Returns the names of the streams and consumers that have no configuration file, such as `EVENTS`. A consumer
 * (`DISPATCH of ORDERS`) is listed only if its stream has a file.
 */
function findNamesWithoutFile({ states }: DriftReport): string[] {
  const names = [...states].flatMap(([key, { kind }]) => (kind === 'withoutFile' ? [parseEntityKey(key)] : []));
  const streams = new Set(names.flatMap(({ stream, consumer }) => (consumer === undefined ? [stream] : [])));
  return names.flatMap(({ stream, consumer }) => {
    if (consumer === undefined) return [stream];
    return streams.has(stream) ? [] : [t('{0} of {1}', consumer, stream)];
  });
}

function formatNameList(names: string[]): string {
  return formatFirstNames(names, 10);
}

function compareRows(a: DifferenceRow, b: DifferenceRow): number {
  const [left, right] = [a, b].map(({ stream, consumer = '' }) => `${stream}\0${consumer}`);
  return (left ?? '') < (right ?? '') ? -1 : 1;
}
