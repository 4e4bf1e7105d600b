import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import type { FieldName, LinkName, ReviewView, RowView } from '../../../src/webview/protocol/restoreReview';
import { eventually } from '../eventually';

/** Stand-in for the webview panel of the restore review. It sends the messages that the page would send. */
export class ScriptedReview {
  isOpen = true;
  private view: ReviewView | undefined;
  private readonly received = new vscode.EventEmitter<unknown>();
  private readonly disposed = new vscode.EventEmitter<void>();
  readonly onDidDispose = this.disposed.event;
  readonly webview = {
    cspSource: '',
    asWebviewUri: (uri: vscode.Uri) => uri,
    onDidReceiveMessage: this.received.event,
    postMessage: (view: ReviewView) => (this.view = structuredClone(view)),
  };

  /** Closes the screen, as closing its tab does. */
  dispose(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.disposed.fire();
  }

  send(message: unknown): void {
    this.received.fire(message);
  }

  /** Returns the displayed view. */
  read(): ReviewView {
    if (this.view === undefined) this.send({ kind: 'ready' });
    return this.view ?? assert.fail('the review sent no view');
  }

  /** Waits until planning has finished, and returns the view. */
  async settled(): Promise<ReviewView> {
    return await eventually(() => {
      assert.ok(!this.read().status.isBusy, this.read().status.text);
      return this.read();
    });
  }

  row(stream: string): RowView {
    return this.read().rows.find(({ name }) => name === stream) ?? assert.fail(`the review has no row ${stream}`);
  }

  /** Chooses an action by its label. */
  choose(stream: string, label: string): void {
    const { id, action } = this.row(stream);
    const option = action.options.find((each) => each.label === label) ?? assert.fail(`${stream} has no ${label}`);
    this.send({ kind: 'action', row: id, value: option.value });
  }

  /** Types into a field, after expanding the row if necessary. */
  edit(stream: string, field: FieldName, value: string): void {
    const { id, toggle } = this.row(stream);
    if (toggle?.isExpanded === false) this.send({ kind: 'toggle', row: id });
    assert.ok(
      this.row(stream).fields.some(({ name }) => name === field),
      `${stream} has no field ${field}`,
    );
    this.send({ kind: 'edit', row: id, field, value });
  }

  follow(stream: string, link: LinkName): void {
    const { id, links, comparison } = this.row(stream);
    assert.ok(
      link === 'compare' ? comparison?.linkLabel : links.some(({ name }) => name === link),
      `${stream} has no link ${link}`,
    );
    this.send({ kind: 'link', row: id, link });
  }

  /** Waits for the plan and presses the button, which must have this label. */
  async press(label: string): Promise<void> {
    const { button, status, revision, rows } = await this.settled();
    const state = [status.text, ...rows.flatMap(({ notes }) => notes.map(({ text }) => text))].join('\n');
    assert.deepEqual([button.label, button.isEnabled], [label, true], `${button.label}: ${state}`);
    this.send({ kind: 'run', revision });
  }
}
