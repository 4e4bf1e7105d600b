import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { InfoRow } from '../../src/extension/views/noteRows';
import { RowTree } from '../../src/extension/views/rowTree';

describe('the change of a branch', () => {
  let tree: RowTree;
  let announcements: number;
  beforeEach(() => {
    tree = new RowTree(() => Promise.resolve([]));
    announcements = 0;
    tree.onDidChangeTreeData(() => (announcements += 1));
  });
  afterEach(() => tree.dispose());

  /** Runs `body` on a fake clock. It is synchronous, so that the timers of VS Code are not affected. */
  function withFakeClock(body: (advance: () => void) => void): void {
    mock.timers.enable({ apis: ['setTimeout'] });
    try {
      body(() => mock.timers.tick(2000));
    } finally {
      mock.timers.reset();
    }
  }

  for (const row of [undefined, new InfoRow(undefined, 'parent')]) {
    it(`is announced again until VS Code requests the ${row ? 'children' : 'root rows'}`, async () => {
      await tree.getChildren(row);
      withFakeClock((advance) => {
        tree.redraw(row);
        tree.isVisible = () => true;
        advance();
        assert.equal(announcements, 2);
        void tree.getChildren(row);
        advance();
        assert.equal(announcements, 2);
      });
    });
  }

  it('is announced once if the view is hidden', () =>
    withFakeClock((advance) => {
      tree.redraw();
      advance();
      assert.equal(announcements, 1);
    }));
});

describe('the selection of a view that is reloading @quick', () => {
  const row = new InfoRow(undefined, 'reloaded');
  let tree: RowTree;
  beforeEach(() => (tree = new RowTree(() => Promise.resolve([]))));
  afterEach(() => tree.dispose());

  /** Requests the row's item and then adds the row to the selection, in the order of VS Code. */
  async function finishReload(): Promise<void> {
    await tree.getTreeItem(row);
    tree.getCurrentSelection = () => [row];
  }

  it('is returned when VS Code has the row again', async () => {
    const selection = tree.waitForSelection();
    await finishReload();
    assert.deepEqual(await selection, [row]);
  });

  it('is empty if the user has selected another row in the meantime', async () => {
    const selection = tree.waitForSelection();
    tree.handleSelectionChange([]);
    await finishReload();
    assert.deepEqual(await selection, []);
  });
});
