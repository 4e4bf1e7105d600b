import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import type { AccountInfo } from '../../../engine';
import { formatBytes } from '../../../engine/helpers';
import { countOf, joinWithDots } from '../../ui/format';
import { maxUsageRatio } from '../../ui/texts/describeAccount';
import { t } from '../../ui/l10n';
import { Row } from '../row';
import { buildAccountTooltip } from './tooltips';

/** The account row, which shows usage and limits. */
export class AccountRow extends Row {
  constructor(
    parent: Row,
    private account: AccountInfo,
    private readonly address: string,
  ) {
    super(parent);
  }

  /** Updates the account information and returns whether the row must be rendered again. */
  applyInfo(account: AccountInfo): boolean {
    return this.applyAndCheckChanged(() => (this.account = account));
  }

  override item(): TreeItem {
    const item = new TreeItem(t('Account'));
    item.id = `${this.parent?.context}//account`;
    const { streams, storage, memory } = this.account;
    item.description = this.isNearlyFull
      ? t('nearly full')
      : joinWithDots(countOf(streams, 'stream'), formatBytes(storage + memory));
    item.iconPath = this.isNearlyFull
      ? new ThemeIcon('warning', new ThemeColor('list.warningForeground'))
      : new ThemeIcon('dashboard');
    item.contextValue = 'account';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildAccountTooltip(this.account, this.address);
  }

  private get isNearlyFull(): boolean {
    return maxUsageRatio(this.account) >= 0.9;
  }
}
