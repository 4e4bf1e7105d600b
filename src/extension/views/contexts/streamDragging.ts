import { commands, DataTransferItem, type DataTransfer, type TreeDragAndDropController } from 'vscode';
import { commandId, type CommandTarget } from '../../ids';
import type { Row } from '../row';

/** MIME type that VS Code assigns to rows dragged from the Contexts view. */
const contextRowsMimeType = 'application/vnd.code.tree.jetstream.contexts';

/**
 * A dragged stream or the context it was dropped on. It is a class so that it can be distinguished from an options
 * object.
 */
class DragTarget implements CommandTarget {
  declare readonly stream?: string;

  constructor(
    readonly context: string,
    stream?: string,
  ) {
    if (stream !== undefined) this.stream = stream;
  }
}

/** Copies streams that are dragged onto another context. Nothing is copied until the user has reviewed the plan. */
export class StreamDragging implements TreeDragAndDropController<Row> {
  readonly dragMimeTypes = [contextRowsMimeType];
  readonly dropMimeTypes = [contextRowsMimeType];
  private dragged: DragTarget[] = [];

  handleDrag(rows: readonly Row[], data: DataTransfer): void {
    this.dragged = rows.flatMap(({ context, stream, consumer }) =>
      context === undefined || stream === undefined || consumer !== undefined ? [] : [new DragTarget(context, stream)],
    );
    // VS Code requires a serializable value, and rows are not serializable.
    data.set(contextRowsMimeType, new DataTransferItem(String(this.dragged.length)));
  }

  async handleDrop(target: Row | undefined): Promise<void> {
    const [first] = this.dragged;
    if (target?.context === undefined || first === undefined || first.context === target.context) return;
    const selected = [...this.dragged, new DragTarget(target.context)];
    await commands.executeCommand(commandId('copyStream'), first, selected);
  }
}
