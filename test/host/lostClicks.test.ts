import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commands, TreeItem, Uri, window, workspace } from 'vscode';
import { parseSelection } from '../../src/extension/commands/options/selection';
import { Row } from '../../src/extension/views/row';
import { RowTree } from '../../src/extension/views/rowTree';
import { useScriptedPrompts } from '../support/vscode/scriptedPrompts';

interface Data {
  description?: string;
  source?: string;
  children?: Record<string, Data>;
}

class DataRow extends Row {
  constructor(
    parent: Row | undefined,
    readonly name: string,
    private readonly data: Data,
  ) {
    super(parent);
    Object.assign(this, { source: data.source });
  }

  override item(): TreeItem {
    return Object.assign(new TreeItem(this.name), { description: this.data.description });
  }

  protected override load(): Promise<Row[]> {
    return Promise.resolve(buildRows(this, this.data.children));
  }
}

function buildRows(parent: Row | undefined, rows: Record<string, Data> = {}): Row[] {
  return Object.entries(rows).map(([name, data]) => new DataRow(parent, name, data));
}

describe('the reload of a view @quick', () => {
  let tree: RowTree;
  let data: Record<string, Data>;
  let shown: Map<string, Row>;
  let announced: (Row | undefined)[];

  /** Requests all rows, as VS Code does if they are expanded. */
  async function render(parent?: Row): Promise<void> {
    for (const row of await tree.getChildren(parent)) {
      shown.set((await tree.getTreeItem(row)).label as string, row);
      await render(row);
    }
  }

  async function reloadWith(children: Record<string, Data>): Promise<void> {
    data = { shop: { children } };
    await tree.reload();
  }

  beforeEach(async () => {
    data = { shop: { children: { A: { source: '/monday' }, B: {} } } };
    shown = new Map();
    announced = [];
    tree = new RowTree(() => Promise.resolve(buildRows(undefined, data)));
    tree.onDidChangeTreeData((row) => announced.push(row));
    await render();
  });
  afterEach(() => tree.dispose());

  it('announces nothing if the rows look the same, but gives commands their current data', async () => {
    await reloadWith({ A: { source: '/tuesday' }, B: {} });
    assert.equal(announced.length, 0);
    assert.deepEqual(parseSelection([shown.get('A')]).sources, [{ source: '/tuesday' }]);
  });

  it('announces only the row that differs, as the object that VS Code has', async () => {
    await reloadWith({ A: {}, B: { description: 'new' } });
    assert.ok(announced.length === 1 && announced[0] === shown.get('B'));
    assert.equal((await tree.getTreeItem(shown.get('B')!)).description, 'new');
  });

  it('announces only the parent of a new row', async () => {
    await reloadWith({ A: {}, B: { description: 'new' }, C: {} });
    assert.ok(announced.length === 1 && announced[0] === shown.get('shop'));
  });

  it('compares the children of a collapsed row when it is expanded again', async () => {
    tree.isVisible = () => true;
    tree.handleCollapse(shown.get('shop')!);
    await reloadWith({ A: {}, B: { description: 'new' } });
    assert.equal(announced.length, 0);
    const changed = new Promise((resolve) => tree.onDidChangeTreeData(resolve));
    tree.handleExpand(shown.get('shop')!);
    assert.ok((await changed) === shown.get('B'));
  });
});

describe('a command whose row VS Code has lost', () => {
  const prompts = useScriptedPrompts();
  const folder = join(workspace.workspaceFolders?.[0]?.uri.fsPath ?? '', 'lost-row');
  const runWithoutRow = (command: string) => commands.executeCommand(`jetstream.${command}`, undefined, undefined);
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('shows its picker, even with one choice @quick', async () => {
    const running = runWithoutRow('pruneBackups');
    const [first] = await prompts.readQuickPickItems(/^VS Code lost the selection\. Prune the backups in which/);
    assert.equal(first?.label, 'Local backup folder');
    prompts.escape();
    await running;
  });

  it('does not act on the active editor', async () => {
    mkdirSync(folder);
    writeFileSync(join(folder, 'stream_A.json'), '{"name":"A"}');
    await window.showTextDocument(Uri.file(join(folder, 'stream_A.json')));
    for (const command of ['compareWithLive', 'restoreConfiguration']) {
      const running = runWithoutRow(command);
      await prompts.readQuickPickItems(/^VS Code lost the selection\. \w+ which configuration/);
      prompts.escape();
      await running;
    }
  });

  it('reports the loss if it has no picker', async () => {
    await runWithoutRow('copyBackupPath');
    await prompts.notification(/^VS Code lost the selection because the view was refreshing/);
  });
});
