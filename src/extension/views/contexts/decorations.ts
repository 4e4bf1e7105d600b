import { basename } from 'node:path';
import { FileDecoration, ThemeColor, Uri, window, type Disposable } from 'vscode';
import { describeChange, type ConfigurationKind, type FieldChange, type ReplicaProblemKind } from '../../../engine';
import { redact } from '../../../engine/helpers';
import type { DriftState } from '../../services/configuration/contextDrift';
import { countOf, formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { formatFieldValue } from '../../ui/texts/formatFieldValue';
import type { TooltipLine, TooltipNote } from '../buildTooltip';

const scheme = 'jetstream-row';

/** A decoration on a row. */
export interface RowMark {
  kind: ReplicaProblemKind | DriftMarkKind | 'reset' | 'closed';
  /** One-sentence explanation for the tooltip. */
  text: string;
  /** Description of the row. Default: the label of the kind. */
  label?: string;
}

const badges: Readonly<Record<RowMark['kind'], { badge: string; label: string; color: string }>> = {
  reset: { badge: '!', label: t('data loss'), color: 'list.errorForeground' },
  closed: { badge: '!', label: t('rejects publishers'), color: 'list.warningForeground' },
  lostQuorum: { badge: '!!', label: t('no quorum'), color: 'list.errorForeground' },
  noLeader: { badge: '!', label: t('no leader'), color: 'list.errorForeground' },
  offlineReplica: { badge: '!', label: t('peer offline'), color: 'list.warningForeground' },
  laggingReplica: { badge: '~', label: t('peer lagging'), color: 'list.warningForeground' },
  differs: { badge: 'M', label: t('differs'), color: 'gitDecoration.modifiedResourceForeground' },
  withoutFile: { badge: 'U', label: t('no file'), color: 'gitDecoration.untrackedResourceForeground' },
  onlyInFiles: { badge: 'D', label: t('missing'), color: 'gitDecoration.deletedResourceForeground' },
  unreadable: { badge: '?', label: t('file unusable'), color: 'list.warningForeground' },
};

export const closedMark: RowMark = {
  kind: 'closed',
  text: t('Publishers are rejected, because an operation on this stream is in progress or did not finish.'),
};

export const loadedMark: RowMark = {
  ...closedMark,
  text: t(
    'Publishers are rejected, because the server had skipped this stream at startup. To open it, run "Assess Recovery…".',
  ),
};

/** Returns the description of a decorated row. It explains the badge, and is short enough to leave room for it. */
export function labelOfMark({ kind, label }: RowMark): string {
  return label ?? badges[kind].label;
}

/**
 * Returns the URI of a decorated row. Other rows have no URI, which avoids decoration overhead. The ID is a single path
 * segment, because VS Code sometimes loses decorations if one URI extends the path of another that has a query.
 */
export function createMarkUri({ kind, text }: RowMark, id: string): Uri {
  return Uri.from({ scheme, path: `/${encodeURIComponent(id)}`, query: kind, fragment: text });
}

/** Registers the provider that decorates rows with a badge and a color, using only the row's URI. */
export function registerMarkDecorations(): Disposable {
  return window.registerFileDecorationProvider({
    provideFileDecoration: (uri) => {
      if (uri.scheme !== scheme || !(uri.query in badges)) return undefined;
      const { badge, color } = badges[uri.query as RowMark['kind']];
      return new FileDecoration(badge, redact(uri.fragment), new ThemeColor(color));
    },
  });
}

/** How a row differs from the files in the workspace. */
type DriftMarkKind = 'differs' | 'withoutFile' | 'onlyInFiles' | 'unreadable';

/** Drift decoration of a row, with its tooltip text. */
interface DriftMark {
  kind: DriftMarkKind;
  text: string;
}

const maxFieldsShown = 6;
const maxConsumersShown = 5;

/** Returns the decoration for a drift state. Undefined if the state is unknown or matches the file. */
export function driftMarkOf(state: DriftState | undefined): DriftMark | undefined {
  switch (state?.kind) {
    case undefined:
    case 'same':
      return undefined;
    case 'withoutFile':
      return { kind: 'withoutFile', text: t('Not in the configuration files') };
    case 'unreadable':
      return { kind: 'unreadable', text: t('The file {0} cannot be used', basename(state.file)) };
    case 'differs':
      return {
        kind: 'differs',
        text: t('Differs from {0} in {1}', basename(state.file), countOf(state.changes.length, 'field')),
      };
  }
}

/** Returns the decoration of a stream for the drift of its consumers, whose own rows may not be visible. */
export function consumerDriftMarkOf(consumers: readonly string[] = []): RowMark | undefined {
  if (consumers.length === 0) return undefined;
  const text = t('Consumers that do not match their files: {0}.', formatFirstNames(consumers, maxConsumersShown));
  return { kind: 'differs', text, label: t('consumer drift') };
}

/** Returns a tooltip note that describes the drift and how to resolve it. */
export function driftNoteOf(state: DriftState | undefined): TooltipNote | undefined {
  const mark = driftMarkOf(state);
  return mark && { icon: 'git-compare', text: `${mark.text}. ${nextStepOf(mark)}` };
}

export const onlyInFilesMark: DriftMark = {
  kind: 'onlyInFiles',
  text: t('Not on the server, only in the configuration files'),
};

const nextSteps: Readonly<Record<DriftMarkKind, string>> = {
  differs: t('Run Diff Configuration with Server to see the differences, or Export Configuration to update the file.'),
  withoutFile: t('Run Export Configuration to create the file.'),
  onlyInFiles: t('Run Apply Configuration to create it.'),
  unreadable: t('Fix the file, or delete it and run Export Configuration to recreate it.'),
};

/** Returns a sentence that explains how to resolve the drift. */
export function nextStepOf({ kind }: DriftMark): string {
  return nextSteps[kind];
}

/** Formats the first differing fields, with the server's value first, as in a diff: `max_age: unlimited → 1 h`. */
export function formatDriftLines(kind: ConfigurationKind, state: DriftState | undefined): TooltipLine[] {
  if (state?.kind !== 'differs') return [];
  const lines = state.changes.slice(0, maxFieldsShown).map((change) => formatChangeLine(kind, change));
  const omittedCount = state.changes.length - maxFieldsShown;
  return omittedCount > 0 ? [...lines, [t('Not shown'), countOf(omittedCount, 'more field')]] : lines;
}

function formatChangeLine(kind: ConfigurationKind, { field, from, to }: FieldChange): TooltipLine {
  return [field, describeChange(kind, { field, from, to }) ?? `${formatFieldValue(from)} → ${formatFieldValue(to)}`];
}
