import assert from 'node:assert/strict';
import { headers } from 'nats';
import { plainSettings } from '../../support/engine/engineRun';
import { backUpStream } from '../../support/engine/replaceRun';
import { numbered, useMergeSite } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { startNatsServer, withNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { newestV1Version } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const older = numbered('old', 20);

describe('a merge that is refused', () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestV1Version })));
  after(() => server.stop());
  const site = useMergeSite(() => server.url);
  let backup: string;
  beforeEach(async () => {
    await site.create();
    await site.addConsumer('worker');
    await site.publish(older);
    backup = await site.backUp();
  });

  async function assertRefused(reason: RegExp, options = {}) {
    const read = async () => {
      const { config, state, created } = await site.jsm().streams.info('ORDERS');
      return { config, state, created };
    };
    const before = await read();
    const { outcome, error, replaced } = await (await site.plan(backup, options)).run();
    assert.deepEqual([outcome, replaced?.pausedSeconds, replaced?.savedIn], ['failed', undefined, undefined]);
    assert.match(error?.message ?? '', reason);
    assert.deepEqual(await read(), before);
  }

  for (const [config, reason] of [
    [{ allow_msg_counter: true }, /it has counters.*under a new name/],
    [{ mirror: { name: 'OTHER' }, subjects: [] }, /it is a mirror/],
    [{ sources: [{ name: 'OTHER' }] }, /it has sources/],
    [{ storage: 'memory' }, /needs a verified backup of its current messages/],
    [{ max_msgs: 10, discard: 'new' }, /max_msgs of 10 is below the 20.*reject publishers/],
    [{ max_msgs_per_subject: 10, discard: 'new', discard_new_per_subject: true }, /too low for the result/],
  ] as const) {
    it(`names the reason for a stream with ${JSON.stringify(config)}`, async () => {
      await site.recreate(config);
      await assertRefused(reason);
    });
  }

  it('names the reason for a stream that holds a schedule', async () => {
    await site.recreate({ allow_msg_schedules: true, subjects: ['timer', 'alarm'] });
    const schedule = headers();
    schedule.set('Nats-Schedule', '@at 2100-01-01T00:00:00Z');
    schedule.set('Nats-Schedule-Target', 'alarm');
    await withClient(server.url, (nc) => nc.jetstream().publish('timer', '', { headers: schedule }));
    await assertRefused(/would fire again/);
  });

  for (const [field, limit] of Object.entries({ max_msgs: 5, max_bytes: 300, max_msgs_per_subject: 5, max_age: 1e8 })) {
    it(`succeeds once a lowered ${field} is raised, as the error suggests`, async () => {
      await site.jsm().streams.update('ORDERS', { [field]: limit, duplicate_window: 1e8 });
      await eventually(async () => assert.ok((await site.payloads()).length <= 5));
      await assertRefused(new RegExp(`lower than in the backup.*Raise ${field} with`));
      await site.merge(backup, { overrides: { config: { [field]: field === 'max_age' ? 0 : -1 } } });
      assert.deepEqual(await site.payloads(), older);
    });
  }

  it('succeeds with the corrected step of a full stream that discards new messages', async () => {
    await site.recreate({ max_msgs: 10, discard: 'new' });
    const { error } = await (await site.plan(backup, {})).run();
    assert.deepEqual(error?.steps, [
      { kind: 'restore', streams: ['ORDERS'], config: '{"max_msgs":30}', isAlternative: true },
    ]);
    await site.merge(backup, { overrides: { config: { max_msgs: 30 } } });
    await site.publish(['new']);
    assert.deepEqual(await site.payloads(), [...older, 'new']);
  });

  it('keeps a live message that the limit would remove', async () => {
    await site.jsm().streams.deleteMessage('ORDERS', 10);
    await site.publish(['new']);
    await site.jsm().streams.update('ORDERS', { max_msgs: 20 });
    await assertRefused(/max_msgs of 20 would remove messages that the stream has now/);
  });

  it('leaves a sealed stream alone', async () => {
    await site.purge();
    await site.jsm().streams.update('ORDERS', { sealed: true } as object);
    await assertRefused(/it is sealed/);
  });

  it('asks for the name of the stream', async () => {
    await site.purge();
    await assertRefused(/Merging stream ORDERS deletes it first/, { confirmedDeletions: [] });
  });

  it('names the consumer that an interest stream needs first', async () => {
    await site.recreate({ retention: 'interest' });
    await site.addConsumer('worker');
    await site.publish(older);
    backup = await site.backUp();
    await site.jsm().consumers.delete('ORDERS', 'worker');
    await eventually(async () => assert.deepEqual(await site.payloads(), []));
    await assertRefused(/would discard 20 returning messages\. Restore these consumers first: worker/);
  });

  it('does not guess the order of messages that two servers received in the same period', () =>
    withNatsServer({ version: server.version }, async ({ url }) => {
      await site.recreate();
      await withClient(url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'] });
        await nc.jetstream().publish('orders.eu', 'first');
        await site.publish(['second']);
        await nc.jetstream().publish('orders.eu', 'third');
      });
      backup = await backUpStream(url, 'ORDERS', site.temp('other'));
      await assertRefused(/order of the messages is unknown: sequence 1 /);
    }));

  it('does not run without the permission to pause publishers', () => {
    const permissions = '{ publish: { deny: "$JS.API.STREAM.UPDATE.>" } }';
    const config = `authorization { users: [{ user: app, password: hunter22, permissions: ${permissions} }] }\nno_auth_user: app`;
    return withNatsServer({ version: server.version, config }, async ({ url }) => {
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
      const { error } = await site.plan(backup, { settings: plainSettings(url) });
      assert.match(error?.message ?? '', /no permission to publish to "\$JS\.API\.STREAM\.UPDATE\.ORDERS"/);
    });
  });
});
