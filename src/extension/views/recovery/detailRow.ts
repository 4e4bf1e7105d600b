import { TreeItem, type Command, type MarkdownString, type ThemeIcon } from 'vscode';
import { commandId, type CommandTarget } from '../../ids';
import { t } from '../../ui/l10n';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';

interface Detail {
  label: string;
  description?: string;
  icon: ThemeIcon;
  /** The full text, for the tooltip. */
  sentences: readonly string[];
  /** The context or stream that a click opens in the Recovery map. */
  opens?: CommandTarget;
}

/** A row that fits a narrow side bar, and has its sentences in its tooltip. */
export class DetailRow extends Row {
  constructor(
    parent: Row | undefined,
    private readonly detail: Detail,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const { label, description = '', icon, opens } = this.detail;
    const item = new TreeItem(label);
    item.description = description;
    item.iconPath = icon;
    item.contextValue = 'info';
    if (opens !== undefined) item.command = createShowMapCommand(opens);
    return item;
  }

  override accessibleDetails(): readonly string[] {
    return this.detail.sentences;
  }

  protected override appearance(item?: TreeItem): string {
    return [super.appearance(item), ...this.accessibleDetails()].join('\n');
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.detail.label, [], ...this.detail.sentences.map((text) => ({ text, icon: 'info' })));
  }
}

export function createShowMapCommand(target: CommandTarget): Command {
  return { title: t('Show Recovery Map'), command: commandId('showRecoveryMap'), arguments: [target] };
}
