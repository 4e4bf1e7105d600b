import { ThemeColor, ThemeIcon, TreeItem } from 'vscode';
import { commandId, type EntryListTarget } from '../../ids';
import { t } from '../../ui/l10n';
import { Row } from '../row';

/** The only row of a list that was not read to protect a leaf node connection. Clicking it prompts for consent. */
export class ListAnywayRow extends Row {
  constructor(
    parent: Row,
    override readonly entryList: EntryListTarget,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const item = new TreeItem(t('List Anyway…'));
    item.description = t('a large value could disconnect a leaf node');
    item.iconPath = new ThemeIcon('warning', new ThemeColor('list.warningForeground'));
    item.command = { command: commandId('refreshEntries'), title: t('List Anyway…'), arguments: [this] };
    return item;
  }
}
