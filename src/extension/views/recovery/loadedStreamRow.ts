import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import type { StepButton } from '../../ui/stepButtons';
import { buildTooltip } from '../buildTooltip';
import { Row } from '../row';

/** The row of a stream whose skipped files a restore has loaded. Clicking it starts the step that opens the stream. */
export class LoadedStreamRow extends Row {
  constructor(
    override readonly context: string,
    private readonly button: StepButton,
    private readonly explanation: string,
  ) {
    super(undefined);
  }

  override item(): TreeItem {
    const { title, command, targets } = this.button;
    const item = new TreeItem(title);
    item.description = this.context;
    item.iconPath = new ThemeIcon('tools', new ThemeColor('list.warningForeground'));
    item.command = { command, title, arguments: [targets[0], targets] };
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.button.title, [], { text: this.explanation, icon: 'warning' });
  }
}
