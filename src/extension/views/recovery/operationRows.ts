import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import { describeOperation, type UnfinishedOperation } from '../../../engine';
import type { Operations } from '../../services/runs/operations';
import { operationLabel } from '../../ui/operationLabel';
import { buildTooltip } from '../buildTooltip';
import { ErrorRow } from '../noteRows';
import { Row } from '../row';

/** Returns a row for each interrupted operation of any context, and for each record that cannot be read. */
export function buildOperationRows({ interrupted, problems }: Operations): Row[] {
  return [
    ...interrupted.map((operation) => new OperationRow(operation)),
    ...problems.map((problem) => new ErrorRow(undefined, problem)),
  ];
}

class OperationRow extends Row {
  override readonly path: string;

  constructor(private readonly operation: UnfinishedOperation) {
    super(undefined);
    this.path = operation.folder;
  }

  override item(): TreeItem {
    const item = new TreeItem(operationLabel(this.operation));
    item.description = this.operation.context;
    item.iconPath = new ThemeIcon('warning', new ThemeColor('list.warningForeground'));
    item.contextValue = 'unfinishedOperation';
    return item;
  }

  override tooltip(): MarkdownString {
    return buildTooltip(operationLabel(this.operation), [], {
      text: describeOperation(this.operation),
      icon: 'warning',
    });
  }
}
