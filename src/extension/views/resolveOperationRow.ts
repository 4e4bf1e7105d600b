import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import { commandId } from '../ids';
import { createCommandTarget } from '../ui/commandTarget';
import { t } from '../ui/l10n';
import { buildTooltip } from './buildTooltip';
import { Row } from './row';

/** The row of a stream that an unfinished operation may have left closed. Clicking it resolves the operation. */
export class ResolveOperationRow extends Row {
  constructor(
    parent: Row | undefined,
    override readonly context: string,
    private readonly closed: { name: string; text: string },
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const title = t('Resolve Operation on {0}…', this.closed.name);
    const item = new TreeItem(title);
    item.iconPath = new ThemeIcon('tools', new ThemeColor('list.warningForeground'));
    item.contextValue = 'info';
    const target = createCommandTarget({ context: this.context, stream: this.closed.name });
    item.command = { command: commandId('resolveOperation'), title, arguments: [target] };
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.closed.name, [], { text: this.closed.text, icon: 'warning' });
  }
}
