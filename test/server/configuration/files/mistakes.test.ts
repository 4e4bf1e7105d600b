import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const invoices = { name: 'INVOICES', subjects: ['invoices.>'] };
const mailer = { durable_name: 'mailer', stream_name: 'ORDERS', ack_policy: 'explicit' };
const format = (config: object) => `${JSON.stringify(config, undefined, 2)}\n`;

describe('the files that a user has written', () => {
  const { url, write, run, runWithJson, plan, apply, folder } = useToolWithServer();
  beforeEach(() => withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS' })));

  it('are named with the lines of their wrong values and misspelled fields @quick', async () => {
    write({
      'jobs.json': format({ config: { name: 'JOBS', Retention: 'work' } }),
      'new.json': format({ name: 'NEW', storage: 'file', max_mesages: 5, sources: [{ name: 'ORDERS', filter: 'a' }] }),
      'orders.json': format({ name: 'ORDERS', storage: 'file', max_mesages: 5 }),
      'worker.json': format({ stream_name: 'ORDERS', durable_name: 'worker', ack_policy: 'explicit', ack_time: 5 }),
      'stream_BROKEN.json': '{',
    });
    const planned = await plan(3);
    assert.match(planned, /0 changes would be applied, and 1 file cannot be used\./);
    for (const output of [planned, await apply(1)]) {
      assert.deepEqual(output.match(/\w+\.json, lines? \d( and \d)?$/gm)?.sort(), [
        'jobs.json, line 4',
        'new.json, lines 4 and 8',
        'orders.json, line 4',
        'worker.json, line 5',
      ]);
      assert.doesNotMatch(output, /json: unknown field/);
    }
  });

  it('are unusable instead of ignored if their only specific field is misspelled @quick', async () => {
    write({
      'orders.json': { name: 'ORDERS', storage: 'file' },
      'invoices.json': format({ name: 'INVOICES', subject: ['invoices.>'] }),
      'package.json': { name: 'shop', version: '1.0.0', description: 'A shop' },
      'team.json': { name: 'shop', descripton: 'A shop' },
    });
    for (const output of [await plan(3), (await run(3, 'drift', 'nats')).out]) {
      assert.match(
        output,
        /invoices\.json, line 3, has the unknown field "subject"\. Did you mean "subjects"\? If the file belongs/,
      );
      assert.doesNotMatch(output, /package|team/);
    }
  });

  it('get the line and the correction of each rejected value in one plan @quick', async () => {
    write({
      'invoices.json': format({ name: 'INVOICES', max_byte: 5, max_age: 3600, subjects: ['h.>.x', 'a..b'] }),
      'mailer.json': format({ ...mailer, stream_name: 'ORDER', sample_freq: 'often' }),
      'info.json': format({ stream_name: 'INVOICE', config: { durable_name: 'saved' } }),
      'push.json': format({ ...mailer, durable_name: 'push', deliver_subject: 'out', idle_heartbeat: 5 }),
      'copy.json': format({ name: 'COPY', subjects: ['copy'], subject_transform: { src: 'copy', dest: '{{x}}' } }),
    });
    for (const output of [await plan(3), await apply(1)])
      for (const expected of [
        /max_byte: .*Did you mean "max_bytes"\?/,
        /max_age: .*nanoseconds\. For 3600 s, write 3600000000000\./,
        /"h\.>\.x", "a\.\.b" are not valid subjects/,
        /invoices\.json, lines 3, 4 and 5$/m,
        /Did you mean ORDERS\?/,
        /sample_freq must be a percentage/,
        /mailer\.json, lines 3 and 5$/m,
        /Did you mean INVOICES\?/,
        /info\.json, line 2$/m,
        /For 5 s, write 5000000000\./,
        /push\.json, line 6$/m,
        /copy\.json, line 6$/m,
      ])
        assert.match(output, expected);
  });

  it('get all their mistakes in one error if they are unusable @quick', async () => {
    write({
      'invoices.json': format({
        name: 'INVOICES',
        max_byte: 5,
        max_msgs: '5',
        max_age: 60,
        discard: 'New',
        subjects: ['>.x'],
      }),
    });
    assert.match(
      await plan(3),
      /line 3, has the unknown field "max_byte".* Line 4 .*Write 5 .* Line 5 .*write 60000000000\. Line 6 .*Write "new".* Line 7 .*not a valid subject/,
    );
  });

  it('get a warning for a duration that the server accepts, but that was meant as seconds @quick', async () => {
    write({ 'mailer.json': { ...mailer, ack_wait: 30 } });
    assert.match(await apply(0), /ack_wait is only 30 ns\. .* For 30 s, write 30000000000\./);
    write({ 'mailer.json': { ...mailer, ack_wait: 30, max_deliver: 5 } });
    assert.doesNotMatch(await plan(0), /nanoseconds/);
    write({ 'invoices.json': { ...invoices, max_age: 604_800_000 } });
    assert.match(await plan(0), /nanoseconds\. For 604800000 ms, write 604800000000000\./);
  });

  it('get no blame for the fields next to a mistake @quick', async () => {
    write({
      'mailer.json': format({ ...mailer, max_age: 1e9 }),
      'push.json': format({
        ...mailer,
        durable_name: 'push',
        deliver_subject: 5,
        flow_control: true,
        idle_heartbeat: 1e9,
      }),
      'start.json': format({
        ...mailer,
        durable_name: 'start',
        deliver_policy: 'by_start_time',
        opt_start_time: '2026-02-30T08:00:00Z',
      }),
    });
    const output = await plan(3);
    assert.match(output, /max_age: .*It belongs in the file of a stream/);
    assert.match(output, /start\.json, line 6, has an invalid value for "opt_start_time"/);
    assert.doesNotMatch(output, /durable_name|flow_control|deliver_policy/);
  });

  it('have their rejected values named by a drift check @quick', async () => {
    write({ 'orders.json': { name: 'ORDERS', max_byte: 5, storage: 'file' } });
    assert.match((await run(5, 'drift', 'nats')).out, /orders\.json has a mistake in "max_byte": .*"max_bytes"/);
  });

  it('can have a time with a space or in lowercase @quick', async () => {
    const withStart = (opt_start_time: string) => ({ ...mailer, deliver_policy: 'by_start_time', opt_start_time });
    write({ 'orders.json': { name: 'ORDERS', storage: 'file' }, 'mailer.json': withStart('2026-03-01 08:00:00Z') });
    await apply(0);
    const { config } = await withClient(url(), (_, jsm) => jsm.consumers.info('ORDERS', 'mailer'));
    assert.equal(config.opt_start_time, '2026-03-01T08:00:00Z');
    write({ 'mailer.json': withStart('2026-03-01t08:00:00z') });
    await run(0, 'drift', 'nats');
  });

  it('can be applied with a context file whose extension is in capitals @quick', async () => {
    write({ 'invoices.json': invoices });
    cpSync(folder('.config/nats/context/prod.json'), folder('contexts/staging.JSON'));
    assert.match(await plan(0, '--context', 'contexts/staging.JSON'), /^Plan for staging /);
    assert.match((await run(0, 'backup', '--context', './contexts', '--directory', 'backups')).out, /staging/);
  });

  it('prevent the advice to delete a stream that one of them may define @quick', async () => {
    write({ 'invoices.json': invoices });
    assert.match((await run(5, 'drift', 'nats')).out, /--delete ORDERS/);
    write({ 'bucket.json': { bucket: 'STATE', history: 5 } });
    assert.doesNotMatch((await run(5, 'drift', 'nats')).out, /--delete/);
    write({ 'bucket.json': { name: 'OTHER', max_age: '1h' } });
    assert.doesNotMatch((await run(3, 'drift', 'nats')).out, /--delete/);
  });

  it('are not mentioned by a drift check against a backup @quick', async () => {
    const { result } = await runWithJson<{ directory: string }>(0, 'backup', '--directory', 'backups');
    await withClient(url(), (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: 5 }));
    assert.match((await run(5, 'drift', result.directory)).out, /differs \(server → backup\)/);
  });

  it('are not reported as obsolete by an export before they are applied @quick', async () => {
    write({
      'stream_DRAFT.json': format({ name: 'DRAFT', retention: 'limits' }),
      'stream_ORDERS_consumer_draft.json': format({ durable_name: 'draft', ack_policy: 'explicit' }),
    });
    assert.doesNotMatch((await run(0, 'export', 'nats')).out, /draft/i);
  });
});

describe('a misspelled field on a server that ignores unknown fields', () => {
  const { url, write, apply } = useToolWithServer(natsServerVersions[0]);

  it('is refused, so that no stream is created without its limit @quick', async () => {
    write({ 'invoices.json': format({ ...invoices, maxAge: 1e12 }) });
    assert.match(await apply(1), /Did you mean "max_age"\? See .*invoices\.json, line 6/);
    assert.deepEqual(await withClient(url(), (_, jsm) => jsm.streams.names().next()), []);
  });
});
