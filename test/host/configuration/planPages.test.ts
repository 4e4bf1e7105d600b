import assert from 'node:assert/strict';
import { window, workspace } from 'vscode';
import type { ConfigurationPlan, RestoreConfigurationResult } from '../../../src/engine';
import { uriSchemes } from '../../../src/extension/ids';
import { PlanPages } from '../../../src/extension/services/documents/planPages';
import { tabsOf } from '../../../src/extension/services/documents/tabs';

describe('the document of an applied plan', () => {
  const pages = new PlanPages(2);
  const texts = workspace.registerTextDocumentContentProvider(uriSchemes.plan, {
    provideTextDocumentContent: () => 'A plan',
  });
  after(() => {
    pages.dispose();
    texts.dispose();
  });

  const planFrom = (path: string) => {
    const plan: Partial<ConfigurationPlan> = { context: 'local', items: [], problems: [], sources: [{ path }] };
    return plan as ConfigurationPlan;
  };

  it('is not evicted while it is open, even if more plans are opened than the cache holds', async () => {
    const { page } = await pages.open(planFrom('/first'));
    await pages.markApplied(page, {
      applied: [],
      failed: [],
      plan: [],
      problems: [],
    } satisfies RestoreConfigurationResult);
    for (let number = 0; number < 3; number += 1) {
      const { page: other } = await pages.open(planFrom(`/${number}`));
      await window.tabGroups.close(tabsOf(other.uri));
    }
    assert.equal(pages.find(page.uri), page);
    await window.tabGroups.close(tabsOf(page.uri));
  });
});

describe('applying only the creations of a plan', () => {
  const pages = new PlanPages();
  after(() => pages.dispose());
  // These plans have no configurations for a diff.
  pages.showWithDiffs = () => Promise.resolve();
  const createPlan = () => {
    const items = [{ change: { stream: 'ORDERS', action: 'create' } }];
    return { context: 'local', updateStreams: false, items, sources: [{ path: '/nats' }] } as ConfigurationPlan;
  };

  it('needs another click if a new plan arrives after the first', async () => {
    const { page, decision } = await pages.open(createPlan());
    await Promise.all([pages.applyCreations(page), pages.revise(page, createPlan(), undefined)]);
    assert.equal(page.state, 'open');
    await pages.applyCreations(page);
    assert.equal(await decision, 'apply');
  });
});
