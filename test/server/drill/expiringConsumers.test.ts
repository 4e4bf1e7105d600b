import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import {
  AckPolicy,
  createInbox,
  RetentionPolicy,
  type ConsumerConfig,
  type JetStreamManager,
  type NatsConnection,
} from 'nats';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { runDrill, streamOf } from '../../support/engine/drillRun';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { sendRawApiRequest } from '../../support/streams/richStreams';
import { withClient } from '../../support/streams/sampleStreams';

/** Creates a push consumer with a subscriber, which keeps it active however short its threshold is. Returns its name. */
async function subscribe(nc: NatsConnection, stream: string, fields: Partial<ConsumerConfig>): Promise<string> {
  const config = { ...fields, ack_policy: AckPolicy.Explicit, deliver_subject: createInbox() };
  nc.subscribe(config.deliver_subject);
  const name = fields.durable_name ?? fields.name;
  const subject = `$JS.API.CONSUMER.CREATE.${stream}${name === undefined ? '' : `.${name}`}`;
  const reply = await nc.request(subject, JSON.stringify({ stream_name: stream, config }));
  return reply.json<{ name?: string }>().name ?? assert.fail(reply.string());
}

eachServerTiered('a drill of ephemeral and expiring consumers', (server, version) => {
  const folder = useTempDir();

  async function backUp(...streams: string[]): Promise<string> {
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder(), { streams }));
    assert.deepEqual(
      result.streams.flatMap(({ error }) => error ?? []),
      [],
    );
    return result.directory ?? '';
  }

  /** Backs up the streams while the client that `prepare` used is still connected, and drills that backup. */
  async function assertDrillPasses(
    streams: string[],
    prepare: (nc: NatsConnection, jsm: JetStreamManager) => Promise<void>,
  ): Promise<void> {
    const set = await withClient(server().url, async (nc, jsm) => {
      await prepare(nc, jsm);
      return await backUp(...streams);
    });
    const drilled = await runDrill(set, version);
    assert.deepEqual(
      drilled.streams.map((each) => (each.outcome === 'passed' ? each.name : JSON.stringify(each))),
      streams,
    );
  }

  it('passes for a bucket that nats.js is reading and watching', () =>
    assertDrillPasses(['KV_settings', 'OBJ_files'], async (nc) => {
      const files = await nc.jetstream().views.os('files');
      await files.putBlob({ name: 'report' }, randomBytes(300_000));
      await files.getBlob('report');
      await files.watch();
      const settings = await nc.jetstream().views.kv('settings');
      await settings.put('color', 'red');
      await settings.watch();
    }));

  it('passes if the consumers inherit a threshold from their stream', async function () {
    if (!isServerVersionAtLeast(version, 10)) this.skip();
    await assertDrillPasses(['INHERITED'], async (nc, jsm) => {
      const limits = { consumer_limits: { inactive_threshold: 1e8 } };
      await jsm.streams.add({ name: 'INHERITED', retention: RetentionPolicy.Interest, ...limits });
      await subscribe(nc, 'INHERITED', { durable_name: 'reader' });
      await nc.jetstream().publish('INHERITED');
    });
  });

  it('passes for backups during which consumers are created and deleted', async () => {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'BUSY' });
      await nc.jetstream().publish('BUSY');
      let isDone = false;
      const churn = async (isInMemory: boolean) => {
        while (!isDone) {
          const { name } = await jsm.consumers.add('BUSY', { ack_policy: AckPolicy.Explicit, mem_storage: isInMemory });
          await (await nc.jetstream().consumers.get('BUSY', name)).next();
          await jsm.consumers.delete('BUSY', name);
        }
      };
      const churning = Promise.all([churn(false), churn(true)]);
      const sets: string[] = [];
      try {
        while (sets.length < 3) sets.push(await backUp('BUSY'));
      } finally {
        isDone = true;
        await churning;
      }
      for (const set of sets) {
        const result = streamOf(await runDrill(set, version), 'BUSY');
        assert.equal(result.outcome, 'passed', JSON.stringify(result));
      }
    });
  });

  it('agrees with a real restore, which keeps the name of an ephemeral consumer and expects another to expire', async () => {
    const { set, lasting } = await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'REAL' });
      await subscribe(nc, 'REAL', { mem_storage: true, inactive_threshold: 1 });
      const name = await subscribe(nc, 'REAL', { mem_storage: true, inactive_threshold: 3600e9 });
      return { set: await backUp('REAL'), lasting: name };
    });
    const { result } = await runRestore(
      restoreRequest(plainSettings(server().url), set, {
        renameTo: 'COPY',
        overrides: { config: { subjects: ['copy'] } },
      }),
    );
    assert.deepEqual([result.streams[0]?.compared, result.streams[0]?.differences], ['equal', []]);
    await withClient(server().url, (_, jsm) => jsm.consumers.info('COPY', lasting));
  });

  const kinds = {
    UNNAMED: {},
    NAMED: { name: 'reader' },
    DURABLE: { durable_name: 'reader' },
  };
  for (const retention of ['limits', 'interest']) {
    for (const isInMemory of [false, true]) {
      const storage = isInMemory ? 'memory' : 'file';
      it(`passes if ${storage} consumers of a stream with ${retention} retention outlive only the backup`, () => {
        const cases = Object.entries(kinds).flatMap(([kind, naming]) =>
          [1e6, 3600e9].map((threshold) => ({
            stream: `${retention}_${storage}_${kind}_${threshold}`,
            naming,
            threshold,
          })),
        );
        return assertDrillPasses(cases.map(({ stream }) => stream).sort(), async (nc) => {
          for (const { stream, naming, threshold } of cases) {
            await sendRawApiRequest(nc, `STREAM.CREATE.${stream}`, { name: stream, retention });
            await subscribe(nc, stream, { ...naming, inactive_threshold: threshold, mem_storage: isInMemory });
            for (let index = 0; index < 3; index++) await nc.jetstream().publish(stream, 'body');
          }
        });
      });
    }
  }
});
