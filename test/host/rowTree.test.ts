import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { RowTree } from '../../src/extension/views/rowTree';

describe('a change of the root rows', () => {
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

  it('is announced again until VS Code requests the rows', () =>
    withFakeClock((advance) => {
      tree.isVisible = () => true;
      tree.redraw();
      advance();
      assert.equal(announcements, 2);
      void tree.getChildren();
      advance();
      assert.equal(announcements, 2);
    }));

  it('is announced once if the view is hidden', () =>
    withFakeClock((advance) => {
      tree.redraw();
      advance();
      assert.equal(announcements, 1);
    }));
});
