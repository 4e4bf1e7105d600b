import assert from 'node:assert/strict';
import { TreeItem } from 'vscode';
import { Disposables } from '../../../../src/extension/services/disposables';
import type { Row } from '../../../../src/extension/views/row';
import { createContextsTree, type ContextsTreeFixture } from './contextsTree';

/**
 * Reads the Contexts tree in a host test as VS Code does. A path is the list of labels from a context down to a row.
 * Every row on a path is expanded, so that it receives live updates.
 */
export class ContextsTreeDriver {
  private readonly disposables = new Disposables();
  private readonly fixture: ContextsTreeFixture;

  /**
   * Creates the tree.
   * @param configHome The test's own `XDG_CONFIG_HOME`, which isolates it from the contexts of other tests.
   */
  constructor(configHome: string) {
    const sharedConfigHome = process.env['XDG_CONFIG_HOME'];
    assert.ok(sharedConfigHome, 'XDG_CONFIG_HOME is not set');
    // The context store reads the variable once, in its constructor.
    process.env['XDG_CONFIG_HOME'] = configHome;
    try {
      this.fixture = createContextsTree(this.disposables);
    } finally {
      process.env['XDG_CONFIG_HOME'] = sharedConfigHome;
    }
  }

  /** Returns `label | description` of each child of a row, or of each context if the path is empty. */
  async rows(...path: string[]): Promise<string[]> {
    const rows = await this.expand(path);
    const items = await Promise.all(rows.map((row) => this.fixture.tree.getTreeItem(row)));
    return items.map(({ label, description }) => [label as string, description].filter(Boolean).join(' | '));
  }

  /** Returns the tooltip of a row as plain text. */
  async tooltip(...path: string[]): Promise<string> {
    const { tooltip } = this.fixture.tree.resolveTreeItem(new TreeItem(''), await this.find(path)) as TreeItem;
    assert.ok(typeof tooltip === 'object', `${path.join('/')} has no tooltip`);
    return tooltip.value
      .replaceAll('**', '')
      .replaceAll('  \n', '\n')
      .replaceAll('&nbsp;', ' ')
      .replace(/\\(.)/g, '$1');
  }

  /** Returns the kind of a row's decoration, such as `differs`, or an empty string if it has none. */
  async readDecoration(...path: string[]): Promise<string> {
    return (await this.find(path)).item().resourceUri?.query ?? '';
  }

  dispose(): void {
    this.disposables.dispose();
  }

  private async expand(path: readonly string[]): Promise<Row[]> {
    const { tree, openRows } = this.fixture;
    if (path.length === 0) return await tree.getChildren();
    const row = await this.find(path);
    const children = await tree.getChildren(row);
    openRows.handleExpand(row);
    return children;
  }

  private async find(path: readonly string[]): Promise<Row> {
    const siblings = await this.expand(path.slice(0, -1));
    const row = siblings.find((each) => each.item().label === path.at(-1));
    assert.ok(row, `there is no row ${path.join('/')}`);
    return row;
  }
}
