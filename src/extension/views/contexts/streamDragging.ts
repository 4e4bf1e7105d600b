import { commands, DataTransferItem, type DataTransfer, type TreeDragAndDropController } from 'vscode';
import { commandId, type CommandTarget } from '../../ids';
import { createCommandTarget } from '../../ui/commandTarget';
import type { Row } from '../row';

/** MIME type that VS Code assigns to rows dragged from the Contexts view. */
const contextRowsMimeType = 'application/vnd.code.tree.jetstream.contexts';

/** Copies streams that are dragged onto another context. Nothing is copied until the user has reviewed the plan. */
export class StreamDragging implements TreeDragAndDropController<Row> {
  readonly dragMimeTypes = [contextRowsMimeType];
  readonly dropMimeTypes = [contextRowsMimeType];
  private dragged: CommandTarget[] = [];

  handleDrag(rows: readonly Row[], data: DataTransfer): void {
    this.dragged = rows.flatMap(({ context, stream, consumer }) =>
      context === undefined || stream === undefined || consumer !== undefined
        ? []
        : [createCommandTarget({ context, stream })],
    );
    // VS Code requires a serializable value, and rows are not serializable.
    data.set(contextRowsMimeType, new DataTransferItem(String(this.dragged.length)));
  }

  async handleDrop(target: Row | undefined): Promise<void> {
    const [first] = this.dragged;
    if (target?.context === undefined || first === undefined || first.context === target.context) return;
    const selected = [...this.dragged, createCommandTarget({ context: target.context })];
    await commands.executeCommand(commandId('copyStream'), first, selected);
  }
}
