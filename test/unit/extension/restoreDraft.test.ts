import assert from 'node:assert/strict';
import type { JsonObject, RestoreOverrides, StreamConfig } from '../../../src/engine';
import { AccountStreams } from '../../../src/engine/config/verdict/server/accountStreams';
import { withOverrides } from '../../../src/engine/jobs/configuration/plan/overrides';
import { planOutputs } from '../../../src/engine/jobs/restore/plan/outputs';
import type { PlannedUpload } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { buildChangeFromDraft, withOutputs } from '../../../src/extension/commands/restore/restoreDraft';

describe('the edited configuration of an inactive copy', () => {
  const server = {
    present: new Set<string>(),
    streams: new AccountStreams([{ name: 'JOBS', retention: 'workqueue' }]),
  };

  function planCopy(backedUp: StreamConfig, overrides: RestoreOverrides, inactive: boolean) {
    const upload = {
      config: withOverrides({ ...backedUp, name: 'COPY' }, overrides),
      source: { name: backedUp.name, config: backedUp, missingConsumers: [] },
      summary: { consumers: [] },
    } as unknown as PlannedUpload;
    const planned = planOutputs(upload, { inactive }, server, true);
    return { outputs: planned.outputs, config: planned.upload.config };
  }

  /** Opens the draft of an inactive copy, sets `max_msgs` in it, and returns the resulting overrides. */
  function editDraft(backedUp: StreamConfig, overrides: RestoreOverrides = {}): RestoreOverrides {
    const draft = withOutputs(planCopy(backedUp, overrides, true).config, backedUp, overrides);
    return buildChangeFromDraft(backedUp, { ...draft, max_msgs: 5 }).overrides;
  }

  const cases: [title: string, outputs: JsonObject, whileInactive: JsonObject][] = [
    ['republish and schedules', { republish: { src: '>', dest: 'out.>' }, allow_msg_schedules: true }, {}],
    ['a mirror of a work queue', { mirror: { name: 'JOBS' }, mirror_direct: true }, {}],
    ['a source with a named consumer', { sources: [{ name: 'EVENTS', consumer: { name: 'C' } }] }, {}],
    [
      'a work queue among other sources',
      { sources: [{ name: 'JOBS' }, { name: 'EVENTS' }] },
      { sources: [{ name: 'EVENTS' }] },
    ],
  ];
  for (const [title, outputs, whileInactive] of cases) {
    it(`disables ${title} while the copy is inactive, and keeps the setting if the copy is active`, () => {
      const backedUp = { name: 'READER', ...outputs };
      const overrides = editDraft(backedUp);
      const edited = { name: 'COPY', max_msgs: 5 };
      assert.deepEqual(planCopy(backedUp, overrides, false), { outputs: 'active', config: { ...edited, ...outputs } });
      assert.deepEqual(planCopy(backedUp, overrides, true), {
        outputs: 'inactive',
        config: { ...edited, ...whileInactive },
      });
    });
  }

  it('does not restore an output that the user removed in an earlier edit', () => {
    const backedUp = { name: 'READER', sources: [{ name: 'JOBS' }], allow_msg_schedules: true };
    const overrides = editDraft(backedUp, { config: { sources: null } });
    assert.deepEqual(planCopy(backedUp, overrides, false).config, {
      name: 'COPY',
      max_msgs: 5,
      allow_msg_schedules: true,
    });
  });
});
