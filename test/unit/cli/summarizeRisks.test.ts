import assert from 'node:assert/strict';
import { summarizeRisks } from '../../../src/cli/brief/summarizeRisks';
import { assessRisks } from '../../../src/engine';
import { buildRunbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
import type { MetaQuorum } from '../../../src/engine/results/recoveryResults';
import { createStream, createTopology } from '../jobs/recovery/pictures';
import { buildReport } from '../jobs/recovery/runbooks';

describe('summarizeRisks', () => {
  async function summarize(quorumOfMeta: MetaQuorum) {
    const report = buildReport(createTopology('n1 n2- n3-', { quorumOfMeta }), createStream('n1 n2- n3-'));
    return summarizeRisks(report, (await buildRunbook(report)).steps, assessRisks(report, true));
  }

  it('defers the recovery of offline servers, except in the five minutes of a rescue', async () => {
    assert.match(JSON.stringify(await summarize({ held: false })), /add --verbose/);
    assert.equal(await summarize({ held: true, isRescued: true }), undefined);
  });
});
