import assert from 'node:assert/strict';
import { textOfWarning } from '../../src/engine/jobs/run/planNotes';
import type { ConsumerConfig } from '../../src/engine/model';
import { useTempDir } from '../support/disk/tempDir';
import { rejectionsOf, useConfigurationRuns } from '../support/engine/configurationRun';
import { forceRejectedRestore, plainSettings, restoreRequest, runRestore } from '../support/engine/engineRun';
import { backUpStream } from '../support/engine/replaceRun';
import { startNatsServer, withNatsServer, type NatsServer } from '../support/servers/natsServer';
import { intermediateServerVersions, natsServerVersions } from '../support/servers/tools';
import { withClient } from '../support/streams/sampleStreams';

const [oldestVersion = '', ...newerVersions] = natsServerVersions;

describe('consumers from nats-server 2.11', () => {
  const temp = useTempDir();
  let server: NatsServer;
  before(async () => {
    const version = intermediateServerVersions.find((each) => each.startsWith('2.11.')) ?? '';
    server = await startNatsServer({ version });
  });
  const runs = useConfigurationRuns(() => plainSettings(server.url));
  after(() => server.stop());
  let streamCount = 0;

  /** Creates a consumer, and returns a backup of its stream. */
  async function backUp(fields: ConsumerConfig) {
    const name = `S${(streamCount += 1)}`;
    await runs.change({ name }, { durable_name: 'C', ack_policy: 'explicit', ...fields });
    return { name, set: await backUpStream(server.url, name, temp()) };
  }

  for (const version of newerVersions) {
    it(`are restored to ${version} without priority fields that have no policy`, async () => {
      const { name, set } = await backUp({ priority_groups: ['a'], priority_timeout: 60e9 });
      await withNatsServer({ version }, async ({ url }) => {
        const { plan, result } = await runRestore(restoreRequest(plainSettings(url), set));
        assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
        assert.match(
          plan.streams[0]?.warnings.map(textOfWarning)[0] ?? '',
          /without priority_groups, priority_timeout/,
        );
        await withClient(url, (_, jsm) => jsm.consumers.info(name, 'C'));
      });
    });

    it(`are rejected by the plan for ${version} if their ack_wait is negative`, async () => {
      const { set } = await backUp({ ack_wait: -1 });
      await withNatsServer({ version }, async ({ url }) => {
        const request = restoreRequest(plainSettings(url), set);
        const { plan } = await runRestore(request);
        assert.match(plan.streams[0]?.error?.message ?? '', /10183/);
        assert.match((await forceRejectedRestore(request, plan))[0]?.error?.message ?? '', /10183/);
      });
    });
  }

  it('make the plan reject consumer_limits that omit a limit that they use, with advice that works', async () => {
    await runs.change({ name: 'LIMITS' }, { durable_name: 'C', ack_policy: 'explicit' });
    const partial = { name: 'LIMITS', consumer_limits: { inactive_threshold: 3600e9 } };
    await assert.rejects(runs.api.updateStream(partial), /violates consumers/);
    assert.match(rejectionsOf(await runs.plan(partial)), /Set consumer_limits.max_ack_pending too/);
    await runs.change({ ...partial, consumer_limits: { ...partial.consumer_limits, max_ack_pending: 1000 } });
  });

  it(`are restored to ${oldestVersion} with a warning about the settings that they lose`, async () => {
    const { name, set } = await backUp({ filter_subjects: ['a', 'b'] });
    await withNatsServer({ version: oldestVersion }, async ({ url }) => {
      const { plan } = await runRestore(restoreRequest(plainSettings(url), set));
      assert.match(
        plan.streams[0]?.warnings.map(textOfWarning)[0] ?? '',
        /Consumer C .* does not support: filter_subjects/,
      );
      const { config } = await withClient(url, (_, jsm) => jsm.consumers.info(name, 'C'));
      assert.deepEqual([config.filter_subject, config.filter_subjects], [undefined, undefined]);
    });
  });
});
