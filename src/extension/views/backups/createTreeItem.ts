import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, Uri, workspace } from 'vscode';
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
 * Creates the tree item for a file or folder on disk. Adds the `inside` flag for menus if the path is in the workspace.
 */
export function createTreeItem(owner: Row & { readonly path: string }, row: RowItem): TreeItem {
  const item = new TreeItem(
    row.label,
    row.open === undefined ? TreeItemCollapsibleState.None : collapsibleStates[row.open],
  );
  item.id = `${findRootRow(owner).path}\0${row.id}`;
  item.iconPath = row.icon;
  const isInWorkspace = workspace.getWorkspaceFolder(Uri.file(owner.path)) !== undefined;
  item.contextValue = `${row.contextValue} onDisk${isInWorkspace ? ' inside' : ''}`;
  if (row.description !== undefined) item.description = row.description;
  const labelParts = [row.label, row.state, row.description].filter((part) => part !== undefined && part !== '');
  item.accessibilityInformation = { label: sanitizeLine(labelParts.join(', ')) };
  return item;
}

/**
 * Returns a row's top-level ancestor. The ancestor's path is part of each item ID, because nested folders can list the
 * same backup twice.
 */
function findRootRow(row: Row): Row {
  return row.parent === undefined ? row : findRootRow(row.parent);
}

export const icons = {
  verified: new ThemeIcon('pass', new ThemeColor('testing.iconPassed')),
  notVerified: new ThemeIcon('circle-large-outline'),
  damaged: new ThemeIcon('error', new ThemeColor('list.errorForeground')),
  incomplete: new ThemeIcon('warning', new ThemeColor('list.warningForeground')),
  configuration: new ThemeIcon('settings-gear'),
  configurationFiles: new ThemeIcon('files'),
  saved: new ThemeIcon('discard'),
  folder: new ThemeIcon('folder'),
  writing: new ThemeIcon('loading~spin'),
  abandoned: new ThemeIcon('circle-slash'),
  json: new ThemeIcon('json'),
  archive: new ThemeIcon('file-zip'),
  file: new ThemeIcon('file'),
  added: new ThemeIcon('new-file'),
} as const;

/** Display names of the verification states. */
export const stateNames = { verified: t('verified'), notVerified: t('not verified'), damaged: t('damaged') } as const;
