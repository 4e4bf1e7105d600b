import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { assessRepair } from '../../../../src/engine/jobs/recovery/assessRepair';
import { listOfferSteps } from '../../../../src/engine/jobs/repairPlan/listRepairSteps';
import { listRepairStages } from '../../../../src/engine/jobs/restore/plan/repairOrder';
import { createNotRestoredResult, createRejectedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { RepairAction, StreamRepair, VerifiedBackup } from '../../../../src/engine/results/recoveryResults';

const postpone = (name: string) => createRejectedStream(name, new BackupError('postponed', 'It was postponed.'));

function buildRepair(name: string, action: RepairAction): StreamRepair {
  return { name, action, actionIfNamed: action, reason: 'used', why: '', cautions: [], offers: [] };
}

describe('the MQTT streams of a repair', () => {
  it('are in one group, so that none is postponed without the others', () => {
    const retentions = { $MQTT_sess: 'limits', $MQTT_msgs: 'interest', RECORDS: 'limits' } as const;
    const planned = Object.entries(retentions).map(([name, retention]) => ({
      ...postpone(name),
      knownConfig: { name, retention },
    }));
    assert.deepEqual(
      listRepairStages(planned).map(({ streams }) => streams.map(({ name }) => name)),
      [['RECORDS'], ['$MQTT_sess', '$MQTT_msgs']],
    );
  });

  it('get no command that merges a safety backup', () => {
    const offers = [{ kind: 'safety' as const, backup: { directory: 'set' } as VerifiedBackup, text: '' }];
    const countSteps = (name: string) => listOfferSteps({ ...buildRepair(name, 'restore'), offers }).length;
    assert.deepEqual([countSteps('ORDERS'), countSteps('$MQTT_sess')], [1, 0]);
  });
});

describe('the command for a postponed queue', () => {
  it('replaces the queue only if the repair was to replace it', () => {
    const listModes = (action: RepairAction) =>
      assessRepair('prod', {
        plan: [buildRepair('JOBS', action)],
        streams: [createNotRestoredResult(postpone('JOBS'))],
        remaining: [],
        gaps: [],
        unfinished: [],
        seconds: 0,
      }).steps?.map((step) => step.kind === 'repair' && step.existing);
    assert.deepEqual([listModes('merge'), listModes('replace')], [[undefined], ['replace']]);
  });
});
