import { basename, dirname } from 'node:path';
import type { MarkdownString, TreeItem } from 'vscode';
import { isSetFolderName, type BackupError } from '../../../engine';
import { groupDigits, traitsOf } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { isSafetyBackup, type ListedBackup } from '../../services/backups/listedBackup';
import { isMarkedAfterLoss } from '../../services/disposableContexts';
import { nameOfContextFolder } from '../../ui/texts/describeAccount';
import { countOf, describeAge, describeTime, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { buildTooltip, type TooltipLine, type TooltipNote } from '../buildTooltip';
import { Row } from '../row';
import { ErrorRow } from '../noteRows';
import { ConfigurationFolderRow, UndoFolderRow } from './configurationRows';
import {
  describeCopyFolders,
  describeDrillFailure,
  formatBackupTimes,
  describeStreamCounts,
  describeSet,
  describeStreams,
} from './describeBackup';
import { encryptedIcons, icons, stateNames, createTreeItem, type RowItem } from './createTreeItem';
import { PartialRow } from './partialRow';
import { loadStreamRows } from './backupStreamRows';
import { safetyLabel } from '../../ui/texts/recoveryTexts';

/**
 * Returns the rows for the backups of one context, or for those that have no context.
 *
 * @param openedPath The path that the user opened, and can therefore close.
 */
export async function buildBackupRows(
  sets: BackupSets,
  listed: readonly ListedBackup[],
  parent: Row | undefined,
  openedPath?: string,
): Promise<Row[]> {
  const undoFoldersByParent = new Map(
    listed.flatMap((each) => (each.kind === 'undoFolder' ? [[dirname(each.path), each]] : [])),
  );
  const now = Date.now();
  const times = await formatBackupTimes(listed, now);
  const copyFolders = describeCopyFolders(listed);
  const nestedUndoFolders = new Set<ListedBackup>();
  const rows = listed.map((backup) => {
    if (backup.kind === 'partial') return new PartialRow(parent, backup);
    if (backup.kind === 'undoFolder') return nestedUndoFolders.has(backup) ? [] : new UndoFolderRow(parent, backup);
    const opened = backup.path === openedPath;
    if (backup.kind === 'configurationFolder') {
      const undo = undoFoldersByParent.get(dirname(backup.path));
      if (undo !== undefined) nestedUndoFolders.add(undo);
      return new ConfigurationFolderRow(parent, backup, undo, opened);
    }
    const age = backup.time === 0 ? '' : describeAge(backup.time, now);
    const texts = { time: times.get(backup) ?? '', age, copyFolder: copyFolders.get(backup) };
    if (backup.isOverwrittenValues) return new OverwrittenValuesRow(parent, sets, backup, texts, opened);
    return backup.kind === 'set'
      ? new SetRow(parent, sets, backup, texts, opened)
      : new NonSetBackupRow(parent, sets, backup, texts, opened);
  });
  return rows.flat();
}

type CompleteBackup = Exclude<ListedBackup, { kind: 'partial' | 'configurationFolder' | 'undoFolder' }>;

/** A backup, with its streams as children. */
abstract class BackupRow<Backup extends CompleteBackup> extends Row {
  override readonly source: string;
  override readonly path: string;

  /** @param opened Whether the user opened this backup directly and can therefore close it. */
  constructor(
    parent: Row | undefined,
    private readonly sets: BackupSets,
    protected readonly backup: Backup,
    protected readonly texts: { time: string; age: string; copyFolder: string | undefined },
    private readonly opened: boolean,
  ) {
    super(parent);
    this.source = this.path = backup.path;
  }

  protected abstract labels(): Pick<RowItem, 'label' | 'description' | 'icon' | 'state'>;
  protected abstract tooltipLines(): readonly TooltipLine[];

  override item(): TreeItem {
    const { kind, path, isOverwrittenValues } = this.backup;
    const contextValue = `${isOverwrittenValues ? 'overwritten' : 'backup'} ${kind}${this.opened ? ' opened' : ''}`;
    return createTreeItem(this, { ...this.labels(), id: `backup:${path}`, contextValue, open: 'collapsed' });
  }

  override tooltip(): MarkdownString {
    const { condition, path } = this.backup;
    const damaged = condition.state === 'damaged';
    const lines: TooltipLine[] = [
      ...this.tooltipLines(),
      [t('State'), damaged ? '' : condition.reason],
      [t('Folder'), path],
    ];
    return buildTooltip(
      this.labels().label,
      lines,
      damaged ? { text: condition.reason } : undefined,
      ...buildDrillNotes(this.backup),
    );
  }

  protected override load(): Promise<Row[]> {
    return loadStreamRows(this.sets, this.backup, this);
  }

  protected override createFailureRow(error: BackupError): Row {
    return new ErrorRow(this, error, traitsOf(this.path).isOnDisk ? {} : { path: this.path });
  }
}

/** Maximum number of streams whose drill problem is shown in the tooltip of a set. */
const maxDrillNotes = 3;

function buildDrillNotes({ drills }: ListedBackup): TooltipNote[] {
  const failures = [...(drills?.failures ?? [])];
  const omittedCount = failures.length - maxDrillNotes;
  return [
    ...failures.slice(0, maxDrillNotes).map(([stream, problem]) => ({ text: describeDrillFailure(stream, problem) })),
    ...(omittedCount > 0 ? [{ text: t('Additional problems: {0}', omittedCount) }] : []),
  ];
}

class SetRow extends BackupRow<Extract<ListedBackup, { kind: 'set' }>> {
  protected labels(): Pick<RowItem, 'label' | 'description' | 'icon' | 'state'> {
    const { path, summary, drills } = this.backup;
    const hasFailedDrill = (drills?.failures.size ?? 0) > 0;
    const isRenamed = basename(path) !== '' && !isSetFolderName(basename(path));
    const name = isRenamed ? basename(path) : isSafetyBackup(this.backup) ? summary.safetyStream : undefined;
    const problem = hasFailedDrill ? t('drill failed') : this.describeProblem();
    const afterLoss = isMarkedAfterLoss(summary) ? t('after loss') : '';
    const contents = name === undefined ? this.describeContents() : this.texts.age;
    const { icon, state } = this.describeState(hasFailedDrill);
    return {
      label: name ?? this.texts.time,
      description: joinWithDots(problem, afterLoss, this.texts.copyFolder, problem === undefined ? contents : ''),
      icon,
      state: summary.encryption ? t('encrypted, {0}', state) : state,
    };
  }

  private describeProblem(): string | undefined {
    const { summary, condition } = this.backup;
    if (condition.state === 'damaged' || condition.state === 'archived') return stateNames[condition.state];
    // A salvage usually loses something, which the icon shows.
    if (summary.safety === 'salvage') return t('salvaged');
    return condition.isIncomplete ? t('incomplete') : undefined;
  }

  private describeContents(): string {
    const { summary } = this.backup;
    if (!this.parent?.isGroup) return summary.context;
    if (summary.outcomes.backedUp === 0) return t('no data');
    return summary.increments ? t('increment') : (summary.onlyStream ?? describeStreams(summary));
  }

  private describeState(hasFailedDrill: boolean): Required<Pick<RowItem, 'icon' | 'state'>> {
    const { summary, condition } = this.backup;
    const state = stateNames[condition.state];
    if (condition.state === 'damaged' || hasFailedDrill) return { icon: icons.damaged, state };
    if (condition.isIncomplete) return { icon: icons.incomplete, state };
    if (summary.outcomes.backedUp === 0) return { icon: icons.configuration, state: t('configuration only') };
    const kind = isMarkedAfterLoss(summary) ? 'afterLoss' : condition.state;
    return { icon: (summary.encryption ? encryptedIcons : icons)[kind], state };
  }

  protected tooltipLines(): readonly TooltipLine[] {
    const { context, serverVersion, safety, outcomes, encryption, increments } = this.backup.summary;
    const partial = this.backup.summary.partial + (this.backup.condition.gaps?.length ?? 0);
    const { failures, lastPassed } = this.backup.drills ?? {};
    const passed = failures?.size === 0 ? lastPassed : undefined;
    const notBackedUpCount = outcomes.failed + outcomes.cancelled;
    return [
      [t('Context'), context],
      [t('Server'), serverVersion && t('nats-server {0}', serverVersion)],
      [t('Taken'), `${describeTime(this.backup.time)}, ${this.texts.age}`],
      [t('Kind'), safetyLabel(safety)],
      [t('Contents'), describeSet(this.backup.summary)],
      [
        t('Data loss'),
        isMarkedAfterLoss(this.backup.summary) ? t('Taken after a loss, so it lacks the lost messages') : '',
      ],
      [t('Increments, which need earlier backups'), increments && countOf(increments.count, 'stream')],
      [t('Encrypted to'), encryption?.recipients.join(', ')],
      [t('Partially backed up'), partial > 0 ? countOf(partial, 'stream') : ''],
      [t('Not backed up'), notBackedUpCount > 0 ? countOf(notBackedUpCount, 'stream') : ''],
      [t('Added since the backup'), this.backup.added ? countOf(this.backup.added, 'file') : ''],
      [t('Last passed drill'), passed && joinWithDots(describeTime(Date.parse(passed.ended)), passed.summary)],
    ];
  }
}

/** The values that a restore of keys or objects overwrote. */
class OverwrittenValuesRow extends BackupRow<CompleteBackup> {
  protected labels(): Pick<RowItem, 'label' | 'description' | 'icon' | 'state'> {
    const { condition } = this.backup;
    const damage = condition.state === 'damaged' && { icon: icons.damaged, state: stateNames.damaged };
    return { label: t('Overwritten values'), description: this.texts.age, icon: icons.saved, ...damage };
  }

  protected tooltipLines(): readonly TooltipLine[] {
    return [
      [t('Contents'), t('Only the values that a restore of keys or objects overwrote')],
      [t('Context'), nameOfContextFolder(dirname(dirname(this.path)))],
      [t('Stream'), this.backup.stream?.name],
      [t('Saved'), describeTime(this.backup.time)],
    ];
  }
}

type NonSetBackupKind = Exclude<CompleteBackup['kind'], 'set'>;

const writerLabelByKind: Readonly<Record<NonSetBackupKind, string>> = {
  accountFolder: t('the NATS CLI (account backup)'),
  flatFolder: t('the NATS CLI (account backup), or an export from a backup'),
  streamFolder: t('the NATS CLI (stream backup)'),
  damaged: '',
};

/** A backup folder written by the NATS CLI, or an unreadable backup. */
class NonSetBackupRow extends BackupRow<Exclude<CompleteBackup, { kind: 'set' }>> {
  protected labels(): Pick<RowItem, 'label' | 'description' | 'icon' | 'state'> {
    const { path, condition } = this.backup;
    const description = condition.state === 'damaged' ? stateNames.damaged : this.texts.age;
    return { label: basename(path), description, icon: icons[condition.state], state: stateNames[condition.state] };
  }

  protected tooltipLines(): readonly TooltipLine[] {
    return [
      [t('Written by'), writerLabelByKind[this.backup.kind]],
      [t('Contents'), this.describeContents()],
      [t('Last modified'), this.backup.time === 0 ? '' : describeTime(this.backup.time)],
    ];
  }

  private describeContents(): string {
    const { backup } = this;
    if (backup.kind === 'accountFolder') return countOf(backup.streamFolders, 'stream');
    if (backup.kind === 'flatFolder') {
      // `nats backup --data` kept only the data of the last stream, so a folder can have more configurations than
      // archives.
      const { archives, configurations } = backup;
      const more = configurations > archives ? t('configuration of {0}', groupDigits(configurations)) : '';
      return more === '' ? countOf(archives, 'stream') : t('data of {0}, {1}', countOf(archives, 'stream'), more);
    }
    if (backup.kind !== 'streamFolder' || backup.stream === undefined) return '';
    const { name } = backup.stream;
    return joinWithDots(name === basename(backup.path) ? '' : name, describeStreamCounts(backup.stream));
  }
}
