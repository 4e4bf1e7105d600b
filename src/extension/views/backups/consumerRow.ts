import { ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import { t } from '../../ui/l10n';
import { buildTooltip, Row } from '../row';

/** A durable consumer of a stream whose data is in the backup. */
export class SavedConsumerRow extends Row {
  override readonly source: string;
  override readonly stream: string;

  /** @param position Its first unacknowledged sequence, if the manifest records it. */
  constructor(
    parent: Row & { readonly source: string; readonly stream: string },
    override readonly consumer: string,
    private readonly position: string | undefined,
  ) {
    super(parent);
    this.source = parent.source;
    this.stream = parent.stream;
  }

  override item(): TreeItem {
    const item = new TreeItem(this.consumer);
    item.id = `consumer:${this.source}:${this.stream}:${this.consumer}`;
    item.description = this.position === undefined ? '' : t('seq {0}', this.position);
    item.iconPath = new ThemeIcon('inbox');
    item.contextValue = 'savedConsumer';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(this.consumer, [
      [t('Stream'), this.stream],
      [t('First unacknowledged sequence'), this.position],
    ]);
  }
}
