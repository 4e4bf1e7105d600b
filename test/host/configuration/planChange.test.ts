import assert from 'node:assert/strict';
import { workspace } from 'vscode';
import { emptySelection } from '../../../src/extension/commands/options/selection';
import { createPlanChangeCommand } from '../../../src/extension/commands/plan/changeStreams';
import { eventually } from '../../support/eventually';

describe('planning a draft', () => {
  it('does not show the plan of an earlier request that finishes after a later one', async () => {
    const { uri } = await workspace.openTextDocument({ language: 'jsonc', content: '{ "max_msgs": 5 }' });
    const draft = { kind: 'change', name: 'Change', title: 'Plan', request: {} } as const;
    const drafts = { find: () => draft, close: () => Promise.resolve() };
    const shown: string[] = [];
    const pendingResolvers: (() => void)[] = [];
    const plan = async (_request: object, _content: object, isLatest: () => boolean) => {
      const number = pendingResolvers.length + 1;
      await new Promise<void>((resolve) => pendingResolvers.push(resolve));
      if (isLatest()) shown.push(`plan ${number}`);
      return false;
    };
    const run = createPlanChangeCommand(drafts, plan);
    const selection = { ...emptySelection, draft: uri.toString() };
    const first = run(selection);
    const second = run(selection);
    await eventually(() => assert.equal(pendingResolvers.length, 2));
    for (const end of pendingResolvers.reverse()) end();
    await Promise.all([first, second]);
    assert.deepEqual(shown, ['plan 2']);
  });
});
