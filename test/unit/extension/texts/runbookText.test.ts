import assert from 'node:assert/strict';
import { buildRunbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import { layOutLine } from '../../../../src/extension/editors/page/pageLine';
import { renderRunbook } from '../../../../src/extension/editors/runbookText';
import type { RunbookPage } from '../../../../src/extension/services/recovery/runbooks';
import { createStream, createTopology, sampleBackup } from '../../jobs/recovery/pictures';
import { buildReport } from '../../jobs/recovery/runbooks';

describe('the status in a runbook', () => {
  it('separates the streams that accept no messages from those that survive the same loss', async () => {
    const report = buildReport(
      createTopology('n1 n2 n3-'),
      createStream('n1 n2 n3-', { name: 'ELECTING', isElectionOverdue: true }),
      createStream('n1 n2 n3-', { name: 'ORDERS' }),
      createStream('n1 n3-', { name: 'PAIR' }),
      createStream('n1 n2 n3-', { name: 'PAUSED', isPaused: true }),
    );
    const page = { context: 'shop', runbook: await buildRunbook(report) } as RunbookPage;
    const lines = renderRunbook(page).map((line) => layOutLine(line).text.trim());
    assert.deepEqual(lines.slice(lines.indexOf('Lost or unavailable'), lines.indexOf('Servers')), [
      'Lost or unavailable',
      'unavailable, no quorum: PAIR',
      'unavailable, no leader: ELECTING',
      'rejects publishers: PAUSED',
      'Other streams',
      'available, no spare server: ORDERS',
    ]);
  });

  for (const field of ['unfinishedApply', 'unfinishedRestore'])
    it(`gives the advice for a stream with ${field}, although no step covers it`, async () => {
      const stream = createStream('n1 n2 n3', { [field]: { text: 'Finish it.' }, lastVerifiedBackup: sampleBackup });
      const runbook = await buildRunbook(buildReport(createTopology('n1 n2 n3'), stream));
      const lines = renderRunbook({ context: 'shop', runbook } as RunbookPage).map((line) => layOutLine(line).text);
      assert.equal(lines.findLast(Boolean), 'Finish it.');
    });

  it('reports a complete recovery only after a failure has ended', async () => {
    const build = (servers: string, before?: RunbookPage['runbook']) =>
      buildRunbook(buildReport(createTopology(servers), createStream(servers)), before);
    const healthy = await build('n1 n2 n3');
    const failed = await build('n1 n2 n3-', healthy);
    const recovered = await build('n1 n2 n3', failed);
    const isComplete = (runbook: RunbookPage['runbook']) =>
      renderRunbook({ context: 'shop', runbook } as RunbookPage).some((line) =>
        layOutLine(line).text.startsWith('The recovery is complete.'),
      );
    const runbooks = [healthy, failed, recovered, await build('n1 n2 n3', recovered)];
    assert.deepEqual(runbooks.map(isComplete), [false, false, true, true]);
  });
});
