import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import { commandId } from '../ids';
import { createCommandTarget } from '../ui/commandTarget';
import { countOf, formatFirstNames } from '../ui/format';
import { t } from '../ui/l10n';
import { buildTooltip } from './buildTooltip';
import { Row } from './row';

const maxTooltipStreams = 20;

/** The row of a context's unfinished operations. Clicking it resolves them. */
export class ResolveOperationRow extends Row {
  /** @param descriptions The description of each operation, by the name of its stream. */
  constructor(
    parent: Row | undefined,
    override readonly context: string,
    private readonly descriptions: ReadonlyMap<string, string>,
  ) {
    super(parent);
  }

  override item(): TreeItem {
    const [first = '', ...others] = this.descriptions.keys();
    const title =
      others.length === 0
        ? t('Resolve Operation on {0}…', first)
        : t('Resolve {0}…', countOf(this.descriptions.size, 'Operation'));
    const item = new TreeItem(title);
    if (this.parent === undefined) item.description = this.context;
    item.iconPath = new ThemeIcon('tools', new ThemeColor('list.warningForeground'));
    item.contextValue = 'unfinishedOperation';
    const target = createCommandTarget({ context: this.context });
    item.command = { command: commandId('resolveOperation'), title, arguments: [target] };
    return item;
  }

  override tooltip(): MarkdownString {
    const [first = '', ...others] = this.descriptions.values();
    const text = others.length === 0 ? first : t('The operations on these streams are in progress or did not finish.');
    const streams = formatFirstNames([...this.descriptions.keys()], maxTooltipStreams);
    return buildTooltip(streams, [[t('Context'), this.context]], { text, icon: 'warning' });
  }
}
