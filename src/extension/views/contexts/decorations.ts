import { FileDecoration, ThemeColor, Uri, window, type Disposable } from 'vscode';
import type { ReplicaProblemKind } from '../../../engine';
import { redact } from '../../../engine/helpers';
import type { DriftMarkKind } from './driftMarks';
import { t } from '../../ui/l10n';

const scheme = 'jetstream-row';

/** A decoration on a row. */
export interface RowMark {
  kind: ReplicaProblemKind | DriftMarkKind | 'reset';
  /** One-sentence explanation for the tooltip. */
  text: string;
}

const badges: Readonly<Record<RowMark['kind'], { badge: string; label: string; color: string }>> = {
  reset: { badge: '!', label: t('data loss'), color: 'list.errorForeground' },
  lostQuorum: { badge: '!!', label: t('no quorum'), color: 'list.errorForeground' },
  noLeader: { badge: '!', label: t('no leader'), color: 'list.errorForeground' },
  offlineReplica: { badge: '!', label: t('peer offline'), color: 'list.warningForeground' },
  laggingReplica: { badge: '~', label: t('peer lagging'), color: 'list.warningForeground' },
  differs: { badge: 'M', label: t('differs'), color: 'gitDecoration.modifiedResourceForeground' },
  withoutFile: { badge: 'U', label: t('no file'), color: 'gitDecoration.untrackedResourceForeground' },
  onlyInFiles: { badge: 'D', label: t('missing'), color: 'gitDecoration.deletedResourceForeground' },
  unreadable: { badge: '?', label: t('file unusable'), color: 'list.warningForeground' },
};

/** Returns the description of a decorated row. It explains the badge, and is short enough to leave room for it. */
export function labelOfMark({ kind }: RowMark): string {
  return badges[kind].label;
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
