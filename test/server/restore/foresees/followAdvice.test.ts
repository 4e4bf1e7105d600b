import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { headers } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { RestoreOverrides } from '../../../../src/engine/config/fields/overrides';
import type { ConsumerConfig, JsonObject } from '../../../../src/engine/model';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useTempDir } from '../../../support/disk/tempDir';
import { useConfigurationRuns } from '../../../support/engine/configurationRun';
import { plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { backUpStream } from '../../../support/engine/replaceRun';
import { eachServer } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

eachServer('a restore plan', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const runs = useConfigurationRuns(settings);
  const consumer = { durable_name: 'C', ack_policy: 'explicit' };
  // A server can fail to create a stream right after the account's last stream was deleted.
  before(() => runs.api.createStream({ name: 'KEPT' }));

  /** Backs up a new stream with one message of 100 bytes, deletes the stream, and returns a function that restores it. */
  async function backUpAndDelete(
    name: string,
    fields: JsonObject = {},
    consumers: ConsumerConfig[] = [],
    ttl?: string,
  ) {
    await runs.change({ name, ...fields }, ...consumers);
    await withClient(server().url, async (nc) => {
      const options = ttl === undefined ? {} : { headers: headers() };
      options.headers?.set('Nats-TTL', ttl ?? '');
      await nc.jetstream().publish(name, 'x'.repeat(100), options);
    });
    const set = await backUpStream(server().url, name, temp(name));
    await deleteStream(server().url, name);
    return async (overrides: RestoreOverrides = {}) => {
      const { plan, result } = await runRestore(restoreRequest(settings(), set, { overrides }));
      const { outcome, error } = result.streams[0] ?? {};
      return {
        outcome,
        error: error?.message ?? '',
        warnings: plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '',
      };
    };
  }

  describe('gives advice that works', () => {
    async function assertAdvice(name: string, failing: JsonObject, advice: RegExp, followed: JsonObject) {
      const restore = await backUpAndDelete(name, {}, [consumer, { ...consumer, durable_name: 'D' }]);
      // Lets the message exceed the shortest max_age.
      await delay(100);
      assert.match((await restore({ config: failing })).error, advice);
      const { outcome, error } = await restore({ config: { ...failing, ...followed } });
      assert.equal(outcome, 'restored', error);
      assert.equal((await runs.api.streamInfo(name)).state.messages, 1);
    }

    it('for expired messages', () =>
      assertAdvice('AGE', { max_age: 1e8, duplicate_window: 1e8 }, /or with max_age 0/, { max_age: 0 }));

    it('for overlapping subjects', () =>
      assertAdvice('SUBJECTS', { subjects: ['KEPT'] }, /with other subjects/, { subjects: ['other'] }));

    it('for too many replicas', () =>
      assertAdvice('REPLICAS', { num_replicas: 3 }, /replicas set to 1/, { num_replicas: 1 }));

    it('for too many consumers, if the limit cannot be relaxed for the upload @versions', async function () {
      if (isServerVersionAtLeast(version, 12, 5)) this.skip();
      await assertAdvice('COUNT', { max_consumers: 1 }, /Increase max_consumers\. Use the restore option "config"/, {
        max_consumers: 2,
      });
    });

    it('for consumers that the new retention does not allow', () =>
      assertAdvice('QUEUE', { retention: 'workqueue' }, /with another stream configuration/, { retention: 'limits' }));

    it('for a storage type that the archive does not allow', async function () {
      if (hasArchiveV2(version)) this.skip();
      await assertAdvice('MEMORY', { storage: 'memory' }, /with storage "file"/, { storage: 'file' });
    });
  });

  it('warns that an unused consumer will be deleted', async () => {
    const restore = await backUpAndDelete('IDLE', {}, [{ ...consumer, inactive_threshold: 3600e9 }]);
    assert.match((await restore()).warnings, /deletes consumer C .* 1 ?h/);
  });

  it("warns that a consumer will be deleted because of the stream's new consumer_limits", async function () {
    if (!isServerVersionAtLeast(version, 10)) this.skip();
    const restore = await backUpAndDelete('INHERITS', {}, [consumer]);
    const { warnings } = await restore({ config: { consumer_limits: { inactive_threshold: 3600e9 } } });
    assert.match(warnings, /deletes consumer C/);
    assert.equal((await runs.api.findConsumer('INHERITS', 'C'))?.config['inactive_threshold'], 3600e9);
  });

  it('warns that a consumer is still paused', async function () {
    if (!isServerVersionAtLeast(version, 11)) this.skip();
    const restore = await backUpAndDelete('PAUSED', {}, [
      { ...consumer, pause_until: '2100-01-01T00:00:00Z' },
      { ...consumer, durable_name: 'RESUMED', pause_until: '2020-01-01T00:00:00Z' },
    ]);
    assert.equal(
      (await restore()).warnings,
      'Consumer C is paused until 2100-01-01T00:00:00Z, and delivers nothing before then.',
    );
    assert.equal((await runs.api.findConsumer('PAUSED', 'C'))?.config['pause_until'], '2100-01-01T00:00:00Z');
  });

  it('warns that messages with their own TTL expire', async function () {
    if (!isServerVersionAtLeast(version, 11)) this.skip();
    const restore = await backUpAndDelete('TTL', { allow_msg_ttl: true }, [], '1h');
    assert.match((await restore()).warnings, /Nats-TTL.* 1 message/);
  });
});
