import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import type { ConfigurationPlan } from '../../../src/engine';
import { PlanRefresher } from '../../../src/extension/commands/plan/planRefresher';
import type { Services } from '../../../src/extension/createServices';
import type { PlanPage } from '../../../src/extension/services/documents/planPages';
import { useTempDir } from '../../support/disk/tempDir';

describe('an open plan', () => {
  const temp = useTempDir();

  it('accepts the first click if its file changed again while it was planned', async () => {
    const file = temp('stream_ORDERS.json');
    const laterEdits = ['the second edit'];
    writeFileSync(file, 'an edit');
    const createPlan = () => {
      for (const text of laterEdits.splice(0)) writeFileSync(file, text);
      return Promise.resolve({ context: readFileSync(file, 'utf8'), updateStreams: true, items: [] } as unknown);
    };
    const page = { state: 'open', plan: { updateStreams: true } } as PlanPage;
    let showPlan: (plan: ConfigurationPlan) => void;
    const shown = new Promise<ConfigurationPlan>((resolve) => (showPlan = resolve));
    const services = {
      plans: { revise: (_: PlanPage, plan: ConfigurationPlan) => showPlan(plan) },
      configurationFolders: { excludedConsumersOf: () => [] },
      fileContexts: { findPlanWarning: () => undefined },
    } as unknown as Services;
    const refresher = new PlanRefresher(services, 'local', [file], createPlan as () => Promise<ConfigurationPlan>);
    try {
      refresher.scheduleRefresh(page);
      assert.equal((await shown).context, 'the second edit');
      page.state = 'decided';
      assert.equal(await refresher.refresh(page), true);
    } finally {
      refresher.dispose();
    }
  });
});
