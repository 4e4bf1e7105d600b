import { ThemeIcon, TreeItem } from 'vscode';
import { groupDigits } from '../../../engine/helpers';
import { commandId, type EntryListTarget } from '../../ids';
import { t } from '../../ui/l10n';
import { Row } from '../row';

/** The last row of an incomplete list. Clicking it adds the next page. */
export class ShowMoreRow extends Row {
  /** @param total Undefined if the total is not known. */
  constructor(
    parent: Row,
    override readonly entryList: EntryListTarget,
    private readonly shownCount: number,
    private readonly total: number | undefined,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { total } = this;
    const shown = groupDigits(this.shownCount);
    const item = new TreeItem(t('Show More'));
    item.description = total === undefined ? t('{0} shown', shown) : t('{0} of {1}', shown, groupDigits(total));
    item.iconPath = new ThemeIcon('ellipsis');
    item.contextValue = 'bucketList filter';
    item.command = { command: commandId('showMoreEntries'), title: t('Show More'), arguments: [this] };
    return item;
  }
}
