import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, Uri, workspace } from 'vscode';
import { asOfTimeOf, traitsOf } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import type { Row } from '../row';

/** Display properties of a row in the Backups view. */
export interface RowItem {
  /** ID that is stable across refreshes, so that the row stays expanded. Unique within a top-level folder. */
  id: string;
  label: string;
  description?: string;
  icon: ThemeIcon;
  /** Text equivalent of the icon, for screen readers. */
  state?: string;
  /** Value for the `when` clauses of menus: the row type, followed by space-separated flags. */
  contextValue: string;
  open?: 'collapsed' | 'expanded';
}

const collapsibleStates = {
  collapsed: TreeItemCollapsibleState.Collapsed,
  expanded: TreeItemCollapsibleState.Expanded,
};

/**
 * Creates the tree item for a file or folder. Adds the flag `remote` or `onDisk` for menus, and `inside` if the path is
 * in the workspace.
 */
export function createTreeItem(owner: Row & { readonly path: string }, row: RowItem): TreeItem {
  const item = new TreeItem(
    row.label,
    row.open === undefined ? TreeItemCollapsibleState.None : collapsibleStates[row.open],
  );
  item.id = `${findLocationPath(owner)}\0${row.id}`;
  item.iconPath = row.icon;
  item.contextValue = [row.contextValue, ...placeFlagsOf(owner.path)].join(' ');
  if (row.description !== undefined) item.description = row.description;
  const labelParts = [row.label, ...new Set([row.state, row.description])].filter(
    (part) => part !== undefined && part !== '',
  );
  item.accessibilityInformation = { label: sanitizeLine(labelParts.join(', ')) };
  return item;
}

function placeFlagsOf(path: string): string[] {
  if (!traitsOf(path).isOnDisk) return asOfTimeOf(path) === undefined ? ['remote'] : ['remote', 'earlier'];
  return workspace.getWorkspaceFolder(Uri.file(path)) === undefined ? ['onDisk'] : ['onDisk', 'inside'];
}

/**
 * Returns the path of a row's top-level ancestor. It is part of each item ID, because nested folders can list the same
 * backup twice. Top-level groups exist only if there is a single folder, and their paths change with their contents.
 */
function findLocationPath(row: Row): string | undefined {
  if (row.parent !== undefined) return findLocationPath(row.parent);
  return row.isGroup ? '' : row.path;
}

export const icons = {
  verified: new ThemeIcon('pass', new ThemeColor('testing.iconPassed')),
  archived: new ThemeIcon('inbox'),
  notVerified: new ThemeIcon('circle-large-outline'),
  damaged: new ThemeIcon('error', new ThemeColor('list.errorForeground')),
  incomplete: new ThemeIcon('warning', new ThemeColor('list.warningForeground')),
  afterLoss: new ThemeIcon('arrow-circle-down', new ThemeColor('list.warningForeground')),
  safety: new ThemeIcon('shield'),
  configuration: new ThemeIcon('settings-gear'),
  configurationFiles: new ThemeIcon('files'),
  saved: new ThemeIcon('discard'),
  context: new ThemeIcon('archive'),
  folder: new ThemeIcon('folder'),
  remote: new ThemeIcon('cloud'),
  writing: new ThemeIcon('loading~spin'),
  abandoned: new ThemeIcon('circle-slash'),
  json: new ThemeIcon('json'),
  archive: new ThemeIcon('file-zip'),
  file: new ThemeIcon('file'),
  added: new ThemeIcon('new-file'),
} as const;

/** Icons of encrypted sets, in the colors of their verification states. */
export const encryptedIcons = {
  verified: new ThemeIcon('lock', new ThemeColor('testing.iconPassed')),
  archived: new ThemeIcon('inbox'),
  notVerified: new ThemeIcon('lock'),
  afterLoss: new ThemeIcon('lock', new ThemeColor('list.warningForeground')),
} as const;

/** Display names of the verification states. */
export const stateNames = {
  verified: t('verified'),
  notVerified: t('not verified'),
  archived: t('archived'),
  damaged: t('damaged'),
} as const;
