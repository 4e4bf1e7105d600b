import assert from 'node:assert/strict';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { writeStreamFolder } from '../../../support/streams/streamFolder';
import { useTempDir } from '../../../support/disk/tempDir';

/** Tests archives that contain null fields, which the server treats as missing fields. */
eachServer('an archive with null fields', (server, version) => {
  const folder = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';

  it('is restored and planned as if those fields were missing', async () => {
    const settings = plainSettings(server().url);
    const nullFields = {
      description: null,
      max_age: null,
      mirror: null,
      sources: null,
      republish: null,
      placement: null,
    };
    const commonConsumerConfig = {
      ack_policy: 'explicit',
      deliver_policy: 'all',
      max_deliver: null,
      filter_subjects: null,
    };
    const source = await writeStreamFolder(folder('S'), {
      format,
      config: { name: 'S', subjects: ['s'], storage: 'file', retention: 'limits', num_replicas: 1, ...nullFields },
      subjects: ['s'],
      consumers: [
        { name: 'DURABLE', config: { ...commonConsumerConfig, durable_name: 'DURABLE', deliver_subject: null } },
        {
          name: 'OTHER',
          config: { ...commonConsumerConfig, durable_name: null, name: 'OTHER', inactive_threshold: 3.6e12 },
        },
      ],
    });
    const { plan, result } = await runRestore(restoreRequest(settings, source));
    assert.deepEqual(plan.streams[0]?.warnings.map(textOfWarning), [], plan.streams[0]?.error?.message);
    const [restored] = result.streams;
    assert.deepEqual([restored?.outcome, restored?.differences], ['restored', []], restored?.error?.message);

    const request = { settings, source, updateStreams: true };
    const { items, problems } = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    assert.deepEqual(problems, []);
    const planned = items.map(({ change }) => [change.consumer ?? change.stream, change.action, change.changes]);
    assert.deepEqual(planned, [
      ['S', 'unchanged', []],
      ['DURABLE', 'unchanged', []],
    ]);
  });
});
