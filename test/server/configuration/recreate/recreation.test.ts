import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, DeliverPolicy, headers, RetentionPolicy, StorageType } from 'nats';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { useRecreationSite } from '../../../support/application/useRecreationSite';
import { backlog, history } from '../../../support/application/useSwapSite';
import { findPrintedCommand, listPrintedCommands } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

describe('the recreation of a stream', () => {
  const site = useRecreationSite(
    newestVersion,
    1,
    'accounts { A: { jetstream: { max_mem: 500 }, users: [{ user: a }] } }\nno_auth_user: a',
  );
  const asQueue = { stream: { retention: 'workqueue' } };
  const connect = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(site.url(), body);
  const readRetention = async () => (await site.readInfo()).config.retention;
  beforeEach(async () => {
    await site.createBacklog({}, { deliver_policy: DeliverPolicy.All });
    await site.edit(asQueue);
  });

  it('is offered by the refusal, needs its name, raises no alarm and can be undone', async () => {
    const run = (code: number, ...args: string[]) => site.tool.run(code, ...args, ...site.target());
    await run(0, 'backup');
    assert.match(
      (await run(3, 'apply', site.files(), '--update-streams', '--yes')).out,
      /apply \S+ --update-streams --recreate/,
    );
    const { out: plan, log } = await run(2, ...site.command(), '--yes');
    assert.match(plan + log, /Deletes up to 20 messages[^]*publishers get errors[^]*add --confirm ORDERS$/m);
    const app = await site.startApplication('declares its stream again');
    await app.work(3);
    const listRepeats = app.watchForRepeats(history);
    const { out } = await site.run(0, ...site.command());
    assert.equal(await readRetention(), 'workqueue');
    await app.work(3);
    assert.doesNotMatch((await run(0, 'backup')).out, /lost/);
    await site.tool.run(0, 'status', ...site.location());
    await site.tool.run(0, ...findPrintedCommand(out).split(' ').slice(1), '--yes', '--confirm', 'ORDERS');
    assert.equal(await readRetention(), 'limits');
    await app.work(3);
    assert.deepEqual([await app.listUndelivered(backlog), listRepeats()], [[], []]);
    await site.assertOpen();
  });

  it('uses one swap for the stream and its consumer, and then changes the subjects', async () => {
    await site.edit({ stream: { ...asQueue.stream, subjects: ['ORDERS.*', 'more'] }, consumer: { max_waiting: 7 } });
    assert.equal((await site.run(0, ...site.command())).out.match(/Its safety backup is/g)?.length, 1);
    await site.tool.run(0, 'drift', site.files(), ...site.target());
  });

  it('keeps the backlog of an unused consumer that now starts with new messages', async () => {
    await connect(async (_, jsm) => {
      await jsm.consumers.delete('ORDERS', 'worker');
      await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
    });
    await site.edit({ consumer: { deliver_policy: 'new' } });
    await site.run(0, ...site.command());
    assert.equal((await site.readWorker()).num_pending, 30);
  });

  for (const isKilled of [false, true]) {
    it(`does not make a sourcing stream copy everything again${isKilled ? ' after a kill' : ''}`, async () => {
      const readCopy = () => connect(async (_, jsm) => (await jsm.streams.info('COPY')).state);
      await connect((_, jsm) => jsm.streams.add({ name: 'COPY', sources: [{ name: 'ORDERS' }] }));
      await eventually(async () => assert.equal((await readCopy()).messages, 30));
      await site.edit({ consumer: { max_waiting: 7 } });
      if (isKilled) await site.kill(site.command(), 'in the middle of the upload');
      const { out } = await site.run(0, ...(isKilled ? ['restore', '--resolve', 'finish'] : site.command()));
      assert.doesNotMatch(out, /max_payload|opt_start_seq/);
      await connect((nc) => nc.jetstream().publish('ORDERS.last'));
      await eventually(async () => assert.equal((await readCopy()).num_subjects, 3));
      assert.equal((await readCopy()).messages, 31);
    });
  }

  it('opens an interest stream with its new consumer', async () => {
    await site.edit({ stream: { retention: 'interest' }, consumer: { max_waiting: 7 } });
    const audit = { durable_name: 'audit', ack_policy: 'explicit', deliver_policy: 'all' };
    writeFileSync(join(site.files(), 'stream_ORDERS_consumer_audit.json'), JSON.stringify(audit));
    await site.run(0, ...site.command());
    assert.equal((await connect((_, jsm) => jsm.consumers.info('ORDERS', 'audit'))).num_pending, 30);
  });

  it('announces only an upper bound for an interest stream without consumers', async () => {
    await site.edit({ stream: { retention: 'interest', persist_mode: 'async' } });
    rmSync(join(site.files(), 'stream_ORDERS_consumer_worker.json'));
    await connect((_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    assert.match((await site.run(0, ...site.command(), '--dry-run')).out, /Deletes up to 30 messages/);
  });

  it('prints a command that brings back the messages that the same edit deletes', async () => {
    await site.edit({ stream: { max_msgs: 5 }, consumer: { max_waiting: 7 } });
    const { out } = await site.run(0, ...site.command());
    assert.doesNotMatch(out, /To undo/);
    for (const command of listPrintedCommands(out))
      await site.tool.run(0, ...command.split(' ').slice(1), '--yes', '--confirm', 'ORDERS');
    assert.equal((await site.readInfo()).state.messages, 30);
  });

  it('does not report the ordinary expiry of a busy stream', async () => {
    const limits = { max_age: 1e9, duplicate_window: 1e9 };
    await connect((_, jsm) => jsm.streams.update('ORDERS', limits));
    await site.startApplication('only retries');
    await eventually(async () => assert.ok((await site.readInfo()).state.first_seq > 31));
    await site.edit({ stream: limits, consumer: { max_waiting: 7 } });
    const { out, log } = await site.run(0, ...site.command());
    assert.match(out, /Its safety backup is/);
    assert.doesNotMatch(out + log, /expired/);
  });

  it('is rolled back if a consumer does not keep its position', async () => {
    const disturb = () => connect((_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    const { code, out } = await site.startHeld(site.command(), (step) =>
      step === 'directly after the upload' ? disturb() : undefined,
    ).ended;
    assert.deepEqual([code, await readRetention(), (await site.readWorker()).num_pending], [3, 'limits', 10], out);
    assert.match(out, /rolled back/);
    await site.assertOpen();
  });

  for (const [step, resolution, retention] of [
    ['before the deletion', 'finish', 'limits'],
    ['in the middle of the upload', 'finish', 'workqueue'],
    ['in the middle of the upload', 'roll-back', 'limits'],
    ['before the fence is deleted', 'roll-back', 'workqueue'],
  ] as const) {
    it(`loses no message after a kill ${step} and --resolve ${resolution}`, async () => {
      const app = await site.startApplication('declares its stream again');
      await site.kill(site.command(), step);
      await site.run(0, 'restore', '--resolve', resolution);
      await app.work(3);
      assert.deepEqual([await readRetention(), await app.listUndelivered(backlog)], [retention, []]);
      await site.assertOpen();
    });
  }

  const obstacles: Record<string, [() => Promise<unknown>, RegExp]> = {
    'consumers that overlap on a work queue': [
      () => connect((_, jsm) => jsm.consumers.add('ORDERS', { durable_name: 'audit', ack_policy: AckPolicy.Explicit })),
      /overlap/,
    ],
    'too little memory': [() => site.edit({ stream: { storage: 'memory' } }), /cannot be recreated.*memory/],
    'a sealed stream that would be unsealed': [
      () => connect((_, jsm) => jsm.streams.update('ORDERS', { sealed: true } as object)),
      /disable a stream's sealed/,
    ],
    'a stream that the same edit seals': [
      () => site.edit({ stream: { sealed: true }, consumer: { max_waiting: 7 } }),
      /cannot apply stream ORDERS[^]*Seal it in a later edit/,
    ],
    'a sealed stream that stays sealed': [
      async () => {
        await connect((_, jsm) => jsm.streams.update('ORDERS', { sealed: true } as object));
        await site.edit({ consumer: { max_waiting: 7 } });
      },
      /A sealed stream cannot be closed/,
    ],
    'a pending acknowledgment that would be dropped @quick': [
      async () => {
        await connect((nc) => nc.jetstream().pull('ORDERS', 'worker'));
        await site.edit({ consumer: { ack_policy: 'none' } });
      },
      /1 unacknowledged message/,
    ],
    'a full memory stream whose messages would not fit in file storage': [
      async () => {
        await connect((_, jsm) => jsm.streams.delete('ORDERS'));
        await site.createBacklog({ storage: StorageType.Memory, max_bytes: 400 }, {});
        await site.edit({ stream: { storage: 'file' } });
      },
      /Raise max_bytes/,
    ],
    'a message schedule': [
      async () => {
        const schedule = headers();
        schedule.set('Nats-Schedule', '@at 2100-01-01T00:00:00Z');
        schedule.set('Nats-Schedule-Target', 'ORDERS.alarm');
        await connect((_, jsm) => jsm.streams.update('ORDERS', { allow_msg_schedules: true } as object));
        await connect((nc) => nc.jetstream().publish('ORDERS.timer', '', { headers: schedule }));
        await site.edit(asQueue);
      },
      /holds message schedules/,
    ],
  };
  for (const [title, [arrange, reason]] of Object.entries(obstacles)) {
    it(`is refused in the plan for ${title}`, async () => {
      await arrange();
      assert.match((await site.run(3, ...site.command(), '--dry-run')).out, reason);
    });
  }
});

describe('the recreation of a consumer that snapshots omit', () => {
  const site = useRecreationSite(newestV1Version, 1);

  it('is refused if its start changes', async () => {
    await site.createBacklog({}, { deliver_policy: DeliverPolicy.All, mem_storage: true });
    await site.edit({ consumer: { deliver_policy: 'by_start_sequence', opt_start_seq: 28 } });
    assert.match((await site.run(3, ...site.command())).out, /a new start would move it/);
    assert.equal((await site.readWorker()).num_pending, 10);
  });
});

describe('a work queue', () => {
  const site = useRecreationSite(newestVersion, 1);
  const isDuplicate = () =>
    withClient(
      site.url(),
      async (nc) => (await nc.jetstream().publish('ORDERS.job', 'job', { msgID: 'job' })).duplicate,
    );

  for (const event of ['a recreation', 'a plain restart'])
    it(`accepts the message IDs of finished jobs again after ${event}`, async () => {
      await site.declare({ retention: RetentionPolicy.Workqueue });
      await isDuplicate();
      await drainConsumer(site.url(), 'ORDERS', 'worker');
      await eventually(async () => assert.equal((await site.readInfo()).state.messages, 0));
      assert.equal(await isDuplicate(), true);
      await site.edit({ consumer: { max_waiting: 7 } });
      await (event === 'a recreation' ? site.run(0, ...site.command()) : site.restart());
      assert.equal(await isDuplicate(), false);
    });
});
