import { findEntryDeletion, hasNote, outlineStream, type PlannedStream } from '../../../../engine';
import { formatBytes, groupDigits } from '../../../../engine/helpers';
import type { Cell, RowAction, RowView } from '../../../../webview/protocol/restoreReview';
import { countMerged, countOf, joinWithDots } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { sanitizeName } from '../../../ui/sanitize';
import { describeDifferences } from './describeDifferences';
import { describeRowFields } from './describeFields';
import { createNote, toDisplayText } from '../../../ui/texts/displayText';
import type { NotedRow } from './arrangeNotes';
import type { RowChoice } from './readChoices';
import { isRestorable, type RestoreReview } from './restoreReview';
import { isSkippedAsUnchanged, isUpload, listActions, targetOf } from './reviewRow';

export function describeRow(review: RestoreReview, { choice, notes }: NotedRow): RowView {
  const { row, action, name } = choice;
  const stream = sanitizeName(row.stream);
  const isExpanded = isUpload(action) && row.isExpanded;
  const hasSeveralSources = review.rows.some(({ from }) => from.source !== row.from.source);
  const isLost = review.target.streams.get(targetOf(row))?.isLost === true;
  const options = listActions(row, review.target.streams).map((value) => ({ value, label: labelOf(value, isLost) }));
  const planned = review.planOf(row)?.planned;
  const source = t('From {0}.', row.from.name);
  const backup = describeBackup(choice, planned);
  return {
    id: row.id,
    name: stream,
    newName: name === row.stream || choice.errors.name !== undefined ? '' : t('as {0}', sanitizeName(name)),
    action: { label: t('Action for {0}', stream), value: action, options },
    cells: [
      describeServer(review, choice),
      { ...backup, tooltip: toDisplayText(joinWithDots(backup.tooltip, source)) },
      ...(action === 'update' ? [describeRemovals(review, choice), { text: '–' }] : describeCosts(choice, planned)),
    ],
    comparison: describeDifferences(review, row),
    notes: [
      ...notes.map(({ severity, text }) => createNote(severity, text)),
      ...(isExpanded && hasSeveralSources ? [createNote('info', source)] : []),
    ],
    areNotesOutdated: isExpanded && review.planOf(row) === undefined,
    links: listLinks(review, choice),
    ...(isUpload(action) && { toggle: { text: t('Details'), label: t('Details of {0}', stream), isExpanded } }),
    fields: isExpanded ? describeRowFields(review, choice) : [],
  };
}

export function labelOf(action: RowAction, isLost = false): string {
  const labels: Record<RowAction, string> = {
    restore: t('Restore'),
    rename: t('Restore under a new name'),
    merge: t('Merge'),
    replace: isLost ? t('Replace without a backup') : t('Replace'),
    replaceEmpty: t('Replace empty stream'),
    update: t('Update configuration only'),
    skip: t('Skip'),
  };
  return labels[action];
}

function describeServer(review: RestoreReview, { row }: RowChoice): Cell {
  const existing = review.target.streams.get(targetOf(row));
  const planned = review.planOf(row)?.planned;
  const state = planned?.merge?.live.state ?? planned?.replaces?.state ?? existing?.state;
  if (existing === undefined) return { text: t('Does not exist') };
  if (isSkippedAsUnchanged(row))
    return { text: t('Unchanged'), tooltip: t('The messages, configuration and consumers equal those in the backup.') };
  if (state !== undefined && planned?.unanswered !== true) return describeSize(state);
  return existing.isLost || planned?.unanswered ? { text: t('No response'), isWarning: true } : { text: t('Exists') };
}

function describeBackup({ row: { backedUp } }: RowChoice, planned: PlannedStream | undefined): Cell {
  const { messages, bytes } = backedUp?.manifestEntry ?? backedUp?.state ?? {};
  const size: Cell =
    typeof messages === 'number' && typeof bytes === 'number'
      ? describeSize({ messages, bytes })
      : { text: t('Unknown') };
  if (planned?.merge !== undefined || planned?.keptBackups !== undefined) {
    const { returning, isEstimate } = outlineStream(planned);
    const unit = planned.merge?.report.unit ?? 'message';
    const count = unit === 'message' ? groupDigits(returning) : countMerged(returning, unit);
    return {
      text: isEstimate ? t('At least {0} to bring back', count) : t('{0} to bring back', count),
      tooltip: joinWithDots(size.text, size.tooltip),
    };
  }
  if (planned?.filtered !== undefined) {
    const { kept, dropped } = planned.filtered;
    return { text: t('{0} kept, {1} dropped', groupDigits(kept), groupDigits(dropped)) };
  }
  return planned?.upload === undefined ? size : describeSize(planned.expected);
}

function describeSize({ messages, bytes }: { messages: number; bytes: number }): Cell {
  return { text: countOf(messages, 'message'), tooltip: formatBytes(bytes) };
}

/** Describes the messages that the update of a configuration removes, as by a lower limit. */
function describeRemovals(review: RestoreReview, { row }: RowChoice): Cell {
  const removals = review.removals.find(row);
  if (removals === undefined) return { text: '…' };
  if (typeof removals === 'string') return { text: t('Unknown'), tooltip: toDisplayText(removals), isWarning: true };
  const count = removals.reduce((sum, { messages }) => sum + messages, 0);
  if (count === 0) return { text: t('None') };
  // Several changes can remove the same message.
  const isExact = removals.length === 1 && removals.every(({ exact }) => exact);
  return {
    text: isExact ? groupDigits(count) : t('Up to {0}', groupDigits(count)),
    tooltip: toDisplayText(joinWithDots(...removals.map(({ reason }) => reason))),
    isWarning: true,
  };
}

/** Describes the messages that a replace removes from the server, and the consumers that it moves or deletes. */
function describeCosts({ action, request }: RowChoice, planned: PlannedStream | undefined): Cell[] {
  const both = (cell: Cell) => [cell, cell];
  if (request !== undefined && planned === undefined) return both({ text: '…' });
  if (planned === undefined || !isRestorable(planned)) return both({ text: action === 'skip' ? '' : '–' });
  if (planned.action === 'restore') return both({ text: t('None') });
  if (planned.merge !== undefined) {
    const { redelivered, renumbered } = planned.seriesReport ?? planned.merge.report;
    const owed = outlineStream(planned).deliveries.reduce((sum, each) => sum + each.owed, 0);
    const deliveries = {
      text:
        redelivered === 0
          ? t('{0} to deliver', groupDigits(owed))
          : t('{0} + {1} again', groupDigits(owed), groupDigits(redelivered)),
      tooltip: t(
        'Returning messages that were unacknowledged in the backup: {0}. Second deliveries: {1}.',
        groupDigits(owed),
        groupDigits(redelivered),
      ),
      isWarning: true,
    };
    // The positions of ordered consumers and followers are unknown.
    const repeats =
      renumbered && hasNote(planned, 'renumbered')
        ? { text: t('Up to {0} again', groupDigits(renumbered.messages)), isWarning: true }
        : { text: t('None') };
    return [{ text: t('None') }, owed + redelivered === 0 ? repeats : deliveries];
  }
  if (planned.replaces === undefined) return both({ text: t('Unknown'), isWarning: true });
  const {
    lostMessages: lost,
    changedConsumers: changed,
    rewoundConsumers: rewound,
    deletedConsumers: deleted,
  } = planned.replaces;
  const changes = joinWithDots(
    deleted > 0 ? t('{0} deleted', groupDigits(deleted)) : '',
    rewound > 0 ? t('{0} rewound', groupDigits(rewound)) : '',
    changed > deleted + rewound ? t('{0} changed', groupDigits(changed - deleted - rewound)) : '',
  );
  return [
    lost === 0 ? { text: t('None') } : { text: t('Up to {0}', groupDigits(lost)), isWarning: true },
    changed === 0 ? { text: t('None') } : { text: changes, isWarning: true },
  ];
}

function listLinks(review: RestoreReview, { row, action }: RowChoice): RowView['links'] {
  const { unfinished } = review.target;
  const hasFiles = row.isExpanded && row.from.passing !== true && row.backedUp?.config !== undefined;
  const isUnfinished = review.planOf(row)?.planned?.unfinished !== undefined || unfinished.has(targetOf(row));
  const otherBackups = (row.sources ?? []).flatMap(({ source, name }, index) =>
    source === row.from.source ? [] : { name: index, label: toDisplayText(t('Use {0}', name)) },
  );
  return [
    ...(isUpload(action) ? otherBackups : []),
    ...(isUnfinished ? [{ name: 'resolveOperation' as const, label: t('Resolve Unfinished Operation…') }] : []),
    ...(review.planOf(row)?.planned?.steps?.some(findEntryDeletion)
      ? [{ name: 'copyDeleteCommands' as const, label: t('Copy Delete Commands') }]
      : []),
    ...(hasFiles && isUpload(action)
      ? [{ name: 'showConfiguration' as const, label: t('Show Configuration in Backup') }]
      : []),
  ];
}
