import { ThemeColor, ThemeIcon, TreeItem, TreeItemCollapsibleState, Uri, workspace } from 'vscode';
import { t } from '../../ui/l10n';
import { shown } from '../../ui/shown';
import type { Row } from '../row';

/** What a row of the Backups view shows. */
export interface RowItem {
  /** The same row has the same id after the disk was read again, so that it stays open. Unique in one folder of the view. */
  id: string;
  label: string;
  description?: string;
  icon: ThemeIcon;
  /** What the icon says, for those who hear it. */
  state?: string;
  /** Told from others by the `when` clauses of menus, to the first space; what follows are flags. */
  contextValue: string;
  open?: 'collapsed' | 'expanded';
}

const states = { collapsed: TreeItemCollapsibleState.Collapsed, expanded: TreeItemCollapsibleState.Expanded };

/** Of a row that stands for something on the disk; menus ask whether the Explorer shows that. */
export function treeItem(of: Row & { readonly path: string }, row: RowItem): TreeItem {
  const item = new TreeItem(row.label, row.open === undefined ? TreeItemCollapsibleState.None : states[row.open]);
  item.id = `${topmost(of).path}\0${row.id}`;
  item.iconPath = row.icon;
  const inside = workspace.getWorkspaceFolder(Uri.file(of.path)) !== undefined;
  item.contextValue = `${row.contextValue} onDisk${inside ? ' inside' : ''}`;
  if (row.description !== undefined) item.description = row.description;
  const said = [row.label, row.state, row.description].filter((part) => part !== undefined && part !== '');
  item.accessibilityInformation = { label: shown(said.join(', ')) };
  return item;
}

/** The same backup may be in two folders of the view, one of which is in the other. */
function topmost(row: Row): Row {
  return row.parent === undefined ? row : topmost(row.parent);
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

/** What is known of data, in words. */
export const stateNames = { verified: t('verified'), notVerified: t('not verified'), damaged: t('damaged') } as const;
