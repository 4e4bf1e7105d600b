import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import { reasonOf, type BackupError, type ErrorCode } from '../../engine';
import type { CommandTarget } from '../ids';
import { withLocalTimes } from '../ui/format';
import { t } from '../ui/l10n';
import { buildTooltip } from './buildTooltip';
import { Row } from './row';

/** Row title for each error code. */
const titleByErrorCode: Partial<Record<ErrorCode, string>> = {
  connectionRefused: t('Connection refused'),
  connectionLost: t('Connection lost'),
  unauthorized: t('Not authorized'),
  permissionDenied: t('Permission denied'),
  tlsFailed: t('TLS failed'),
  jetStreamNotEnabled: t('JetStream is not enabled'),
  serverError: t('Server error'),
  timeout: t('Timed out'),
  invalidContext: t('Invalid context'),
  contextNotFound: t('Context not found'),
  notSupported: t('Not supported'),
  archiveDamaged: t('Damaged'),
  fileAccess: t('Cannot be read'),
  notABackup: t('Not a backup'),
  storageUnavailable: t('Backup location unreachable'),
  storageDenied: t('Access denied'),
  keyRequired: t('Private key required'),
};

/** The errors that have their own commands in a row's menu. The code is part of the row's context value. */
const codesWithCommands: readonly ErrorCode[] = ['storageUnavailable', 'storageDenied', 'keyRequired'];

/** A row for a branch that failed to load. It offers a retry, and has the reason in its tooltip. */
export class ErrorRow extends Row {
  constructor(
    parent: Row | undefined,
    readonly error: BackupError,
    target: CommandTarget = {},
  ) {
    super(parent);
    Object.assign(this, target);
  }

  /** Whether the only obstacle is the user's consent to run a credential program. */
  get needsConsent(): boolean {
    return this.error.option === 'allowPrograms';
  }

  get title(): string {
    return this.needsConsent ? t('Program needs approval') : (titleByErrorCode[this.error.code] ?? t('Error'));
  }

  override item(): TreeItem {
    const item = new TreeItem(this.title);
    // Without a specific title, even the truncated reason is more useful than none.
    if (this.title === t('Error')) item.description = this.reason;
    item.iconPath = this.needsConsent
      ? new ThemeIcon('shield')
      : new ThemeIcon('error', new ThemeColor('list.errorForeground'));
    const { code } = this.error;
    item.contextValue = this.needsConsent
      ? 'error consent'
      : codesWithCommands.includes(code)
        ? `error ${code}`
        : 'error';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.title, [], { text: this.reason });
  }

  private get reason(): string {
    return this.context === undefined ? this.error.message : reasonOf(this.error);
  }
}

/** A row that marks an empty branch or shows a note. */
export class InfoRow extends Row {
  /** @param explanation The full text, for the tooltip. */
  constructor(
    parent: Row | undefined,
    readonly text: string,
    private readonly icon = 'info',
    private readonly explanation?: string,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const item = new TreeItem(withLocalTimes(this.text));
    item.iconPath = new ThemeIcon(this.icon);
    item.contextValue = 'info';
    return item;
  }

  override tooltip(): MarkdownString | undefined {
    return this.explanation === undefined
      ? undefined
      : buildTooltip(this.text, [], { text: this.explanation, icon: 'info' });
  }
}
