import { ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import {
  sumStoredBytes,
  BackupError,
  isCompleteBackup,
  listSavedConsumers,
  readListedStreams,
  type BackupSource,
  type ChangedFile,
  type ManifestStream,
  type SavedConsumers,
  type SetChanges,
  type SourceStream,
} from '../../../engine';
import { bucketOf, formatBytes, joinPath, mapYielding, stringifyJson, traitsOf } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { streamLocationOf } from '../../services/backups/conditions';
import type { ListedBackup } from '../../services/backups/listedBackup';
import type { Condition } from '../../services/backups/verifications';
import type { EntryLists } from '../../services/buckets/entryList';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { describeStreamContents } from '../../ui/texts/describeStreamContents';
import { EntriesRow } from '../buckets/entriesRow';
import { buildTooltip } from '../buildTooltip';
import { ErrorRow, InfoRow } from '../noteRows';
import { Row } from '../row';
import { icons, stateNames, createTreeItem } from './createTreeItem';
import { streamCountsOf, describeDrillFailure, describeStreamCounts } from './describeBackup';
import { AddedFileRow, loadFileRows, ManifestRow } from './fileRows';

/**
 * Returns the rows of a backup: its streams, including those that could not be backed up, and any error that affects
 * the entire backup.
 */
export async function loadStreamRows(sets: BackupSets, backup: ListedBackup, parent: Row): Promise<Row[]> {
  const { source, conditions, whole, changes } = await sets.open(backup.path);
  const rowsWithData = await mapYielding(
    source.streams,
    (stream) =>
      new StreamWithDataRow(
        parent,
        sets,
        source,
        stream,
        conditions.get(streamLocationOf(stream)),
        changes,
        backup.drills?.failures.get(stream.name),
      ),
  );
  const rowsWithoutData = (source.manifest?.streams ?? [])
    .filter(({ outcome }) => source.kind === 'set' && outcome !== 'backedUp')
    .map((entry) => new StreamWithoutDataRow(parent, sets, source, entry, changes));
  const configurationOnlyRows = (source.configurationOnly ?? []).map(
    (name) => new StreamWithoutDataRow(parent, sets, source, { name, outcome: 'configurationOnly' }),
  );
  const added = (changes?.added ?? []).map((path) => new AddedFileRow(parent, joinPath(source.path, path)));
  const rows: Row[] = [...rowsWithData, ...rowsWithoutData, ...configurationOnlyRows, ...added];
  if (whole !== undefined) rows.unshift(new ErrorRow(parent, new BackupError('archiveDamaged', whole)));
  if (rows.length === 0) rows.push(new InfoRow(parent, t('No streams')));
  // The manifest of a local set is opened from the Explorer.
  const showsManifest = sets.showsFiles && !traitsOf(source.path).isOnDisk && source.kind === 'set';
  return showsManifest ? [...rows, new ManifestRow(parent, source.path)] : rows;
}

/** A stream whose data is in the backup. */
export class StreamWithDataRow extends Row {
  override readonly source: string;
  override readonly stream: string;
  override readonly path: string;
  private readonly state: Condition['state'];
  private readonly hasFileRows: boolean;
  /** The stream's restore points in all sets. Undefined until the tooltip is requested. */
  private allPoints: Parameters<typeof sumStoredBytes>[0] | undefined;

  /** @param drillProblem Why the restore point failed its last conclusive drill. */
  constructor(
    parent: Row,
    private readonly sets: BackupSets,
    private readonly backup: BackupSource,
    private readonly content: SourceStream,
    private readonly condition: Condition | undefined,
    private readonly changes: SetChanges | undefined,
    private readonly drillProblem: string | undefined,
  ) {
    super(parent);
    // If two archives contain the same stream, the name is ambiguous, so the row identifies the archive by its
    // location.
    const isDuplicate = (each: SourceStream) => each !== content && each.name === content.name;
    this.source =
      content.problem !== undefined && backup.streams.some(isDuplicate) ? streamLocationOf(content) : backup.path;
    this.stream = content.name;
    this.path = content.folder;
    this.state = condition?.state ?? 'notVerified';
    this.hasFileRows = sets.showsFiles || (changes?.byStream.has(content.name) ?? false);
  }

  override item(): TreeItem {
    const { name, manifestEntry } = this.content;
    const hasFailedDrill = this.drillProblem !== undefined;
    const isComplete = isCompleteBackup(manifestEntry ?? {}) && this.condition?.gaps === undefined;
    const isIncomplete = !isComplete && this.state !== 'damaged';
    const item = {
      id: `stream:${streamLocationOf(this.content)}`,
      label: name,
      description: hasFailedDrill ? t('drill failed') : isIncomplete ? t('incomplete') : this.describeContents(),
      icon: hasFailedDrill ? icons.damaged : isIncomplete ? icons.incomplete : icons[this.state],
      state: stateNames[this.state],
      contextValue: this.content.isOverwrittenValues
        ? 'overwritten'
        : `stream ${this.state}${bucketOf(name) ? ' bucket' : ''}`,
      ...((this.hasFileRows || bucketOf(name) !== undefined || this.consumers.size > 0) && {
        open: 'collapsed' as const,
      }),
    };
    return createTreeItem(this, item);
  }

  override async prepareTooltip(): Promise<void> {
    const { manifest } = this.backup;
    const read = manifest && (await this.sets.readCatalog(manifest.context).catch(() => undefined));
    this.allPoints = read?.catalog.histories.get(this.stream)?.points;
  }

  override tooltip(): MarkdownString {
    const { name, folder, manifestEntry, missingConsumers, archiveBytes } = this.content;
    const reason = this.condition?.reason ?? '';
    const damaged = this.state === 'damaged';
    const { allPoints: points } = this;
    const lines = [
      [t('State'), damaged ? '' : reason],
      [t('Contents'), describeStreamCounts(this.content)],
      [t('Increment'), manifestEntry?.increment && countOf(manifestEntry.increment.messages, 'new message')],
      [
        t('Incomplete'),
        manifestEntry?.error?.message ?? manifestEntry?.notRestorable ?? this.condition?.gaps?.join(' '),
      ],
      [t('Comparison with the server'), manifestEntry?.notComparedBecause ?? manifestEntry?.differsBecause],
      [t('Sequences'), manifestEntry && t('{0} to {1}', manifestEntry.firstSeq, manifestEntry.lastSeq)],
      [t('Consumers'), manifestEntry && String(manifestEntry.consumers)],
      [t('Consumers saved in the manifest'), missingConsumers.map((consumer) => consumer.name).join(', ')],
      [t('Archive'), formatBytes(archiveBytes)],
      [
        t('All its backups'),
        points && t('{0} in {1}', formatBytes(sumStoredBytes(points)), countOf(points.length, 'set')),
      ],
      [t('Folder'), folder],
    ] as const;
    const drillNote =
      this.drillProblem === undefined ? undefined : { text: describeDrillFailure(name, this.drillProblem) };
    return buildTooltip(name, lines, damaged ? { text: reason } : undefined, drillNote);
  }

  /** Creates the row for the keys or objects, if the stream is a bucket. */
  createEntriesRow(lists: EntryLists): EntriesRow | undefined {
    const bucket = bucketOf(this.stream);
    if (bucket === undefined) return undefined;
    const list = lists.of({ source: this.source, bucket });
    // The NATS CLI can write another backup to the same folder.
    const version = stringifyJson([this.state, this.content.archiveBytes, this.content.state ?? null]);
    if (list.version !== version) list.reset(version);
    return new EntriesRow(this, this.item().id ?? '', list);
  }

  protected override async load(): Promise<Row[]> {
    const { name, folder } = this.content;
    const rows = await loadFileRows(
      this,
      this.sets,
      this.backup,
      { name, folder, place: streamLocationOf(this.content) },
      this.changes,
    );
    const problem = await this.findUnreportedProblem();
    const consumers = [...this.consumers].map(([consumer, position]) => new SavedConsumerRow(this, consumer, position));
    return [...(problem === undefined ? [] : [new ErrorRow(this, problem)]), ...consumers, ...rows];
  }

  private describeContents(): string {
    if (this.state === 'damaged') return stateNames.damaged;
    const counts = streamCountsOf(this.content);
    if (counts === undefined) return formatBytes(this.content.archiveBytes);
    const { messages, num_subjects: subjects } = this.content.state ?? {};
    // The server reports its state before the snapshot, which can then have other messages.
    const subjectCount = messages === counts.messages && typeof subjects === 'number' ? subjects : undefined;
    return describeStreamContents(this.stream, { messages: counts.messages, bytes: counts.bytes, subjectCount });
  }

  private get consumers(): SavedConsumers {
    const { manifest } = this.backup;
    return manifest === undefined ? new Map() : listSavedConsumers(manifest, this.stream);
  }

  /**
   * Reads the stream's files and returns any problem with them. Applies only to a large local set, whose streams were listed
   * from the manifest alone.
   */
  private async findUnreportedProblem(): Promise<BackupError | undefined> {
    const { path, manifest, isOutline } = this.backup;
    const entry = this.content.manifestEntry;
    if (!isOutline || manifest === undefined || entry === undefined || this.state === 'damaged') return undefined;
    if (!traitsOf(path).isOnDisk) return undefined;
    const [stream] = await readListedStreams(path, manifest, [entry]);
    return stream?.problem;
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error);
  }
}

/**
 * A row for a stream whose messages are not in the backup, because only its configuration was saved or its backup
 * failed or was canceled.
 */
class StreamWithoutDataRow extends Row {
  override readonly source: string;
  override readonly path: string;
  override readonly stream: string;
  private readonly hasFileRows: boolean;

  constructor(
    parent: Row,
    private readonly sets: BackupSets,
    private readonly backup: BackupSource,
    private readonly entry: Pick<ManifestStream, 'name' | 'outcome' | 'error'>,
    private readonly changes?: SetChanges,
  ) {
    super(parent);
    this.source = this.path = backup.path;
    this.stream = entry.name;
    this.hasFileRows = sets.showsFiles || this.problems.length > 0;
  }

  override item(): TreeItem {
    const { name, outcome } = this.entry;
    const isDamaged = this.problems.length > 0;
    const item = {
      id: `stream:${this.backup.path}:${name}`,
      label: name,
      description: outcome === 'configurationOnly' ? t('no data') : outcomeNames[outcome],
      icon: isDamaged
        ? icons.damaged
        : outcome === 'configurationOnly' && isCompleteBackup(this.entry)
          ? icons.configuration
          : icons.incomplete,
      state: isDamaged ? stateNames.damaged : outcomeNames[outcome],
      contextValue: `streamWithoutData ${outcome}`,
      ...(this.hasFileRows && { open: 'collapsed' as const }),
    };
    return createTreeItem(this, item);
  }

  override tooltip(): MarkdownString {
    const { name, outcome, error } = this.entry;
    const lines = [
      [t('State'), t('{0}; the backup contains no data for this stream', outcomeNames[outcome])],
      [t('Cause'), error?.message],
    ] as const;
    return buildTooltip(name, lines, ...this.problems.map(({ problem }) => ({ text: problem.message })));
  }

  private get problems(): readonly ChangedFile[] {
    return this.changes?.byStream.get(this.stream) ?? [];
  }

  protected override load(): Promise<Row[]> {
    const { name } = this.entry;
    return loadFileRows(this, this.sets, this.backup, { name, place: name }, this.changes);
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error);
  }
}

const outcomeNames: Readonly<Record<ManifestStream['outcome'], string>> = {
  backedUp: t('backed up'),
  configurationOnly: t('configuration only'),
  failed: t('failed'),
  cancelled: t('canceled'),
};

/** A durable consumer of a stream whose data is in the backup. */
class SavedConsumerRow extends Row {
  override readonly source: string;
  override readonly stream: string;

  /** @param position Its first unacknowledged sequence, if the manifest records it. */
  constructor(
    parent: Row & { readonly source: string; readonly stream: string },
    override readonly consumer: string,
    private readonly position: string | undefined,
  ) {
    super(parent);
    this.source = parent.source;
    this.stream = parent.stream;
  }

  override item(): TreeItem {
    const item = new TreeItem(this.consumer);
    item.id = `consumer:${this.source}:${this.stream}:${this.consumer}`;
    item.description = this.position === undefined ? '' : t('seq {0}', this.position);
    item.iconPath = new ThemeIcon('inbox');
    item.contextValue = 'savedConsumer';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.consumer, [
      [t('Stream'), this.stream],
      [t('First unacknowledged sequence'), this.position],
    ]);
  }
}
