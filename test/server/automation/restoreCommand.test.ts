import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HistoryReader, type BackupResult, type RestoreResult } from '../../../src/engine';
import { readPayloads } from '../../support/engine/replaceRun';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startNatsServer, withNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const version = natsServerVersions.at(-1) ?? '';

describe('the restore command', () => {
  const { folder, env, start, run, runWithJson } = useTool();
  let server: NatsServer;
  beforeEach(async () => {
    server = await startNatsServer({ version });
    writeContextFiles(folder(), { prod: { url: server.url } });
    env['NATS_CONTEXT'] = 'prod';
    for (const name of ['ORDERS', 'EVENTS']) await createStream(name, 'old');
  });
  afterEach(() => server.stop());

  const publish = (stream: string, body: string) =>
    withClient(server.url, (nc) => nc.jetstream().publish(stream, body));
  const createStream = async (name: string, ...bodies: string[]) => {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name }));
    for (const body of bodies) await publish(name, body);
  };
  const deleteStream = (name: string) => withClient(server.url, (_, jsm) => jsm.streams.delete(name));
  const listStreams = (url = server.url) => withClient(url, (_, jsm) => jsm.streams.names().next());
  const backUp = async (...args: string[]) =>
    (await runWithJson<BackupResult>(0, 'backup', ...args)).result.directory ?? '';
  const replaceOrders = ['restore', '--stream', 'ORDERS', '--existing', 'replace'];

  it('replaces a stream only with --yes and --confirm, and keeps its safety backup in the location of the source @quick', async () => {
    const set = await backUp('--directory', 'persistent');
    await publish('ORDERS', 'new');
    const replace = [...replaceOrders, set];
    assert.match(
      (await run(0, ...replace, '--dry-run', '--yes')).out,
      /replace ORDERS: 1 message[^]*Nothing was changed/,
    );
    assert.match((await run(2, ...replace, '--yes')).log, /add --confirm ORDERS/);
    assert.match((await run(2, ...replace, '--confirm', 'ORDERS')).log, /add --yes/);
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), ['old', 'new']);

    const { result } = await runWithJson<RestoreResult>(0, ...replace, '--yes', '--confirm', 'ORDERS');
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), ['old']);
    assert.ok(result.streams[0]?.replaced?.savedIn?.startsWith(folder('persistent', 'prod')));
    assert.equal(existsSync(folder('jetstream-backups')), false);
  });

  it('stays in the history after a prune, unlike a dry run or a rejected restore', async () => {
    const set = await backUp();
    await run(1, 'restore', '--existing', 'fail', '--yes');
    await deleteStream('ORDERS');
    for (const flag of ['--dry-run', '--yes']) await run(0, 'restore', '--stream', 'ORDERS', flag);
    await backUp();
    await run(0, 'prune', '--keep-last', '1', '--yes');
    const { events } = await new HistoryReader('prod').read({ locations: [{ path: folder('jetstream-backups') }] });
    assert.deepEqual(
      events.map((event) => (event.kind === 'restore' ? event.streams : event.kind)),
      [[{ name: 'ORDERS', source: set, effect: 'Restored ORDERS with 1 message.' }], 'set'],
    );
  });

  it("is on no stream's timeline in the history if its target is another server", async () => {
    await backUp();
    await withNatsServer({ version }, ({ url }) =>
      run(0, 'restore', '--no-context', '--server', url, '--name', 'prod', '--yes'),
    );
    await deleteStream('ORDERS');
    await run(0, 'restore', '--stream', 'ORDERS', '--yes');
    const { events, streams } = await new HistoryReader('prod').read({
      locations: [{ path: folder('jetstream-backups') }],
    });
    assert.deepEqual(
      events.flatMap((event) => (event.kind === 'restore' ? event.isElsewhere : [])),
      [true, false],
    );
    assert.deepEqual(
      streams.map(({ name, points }) => `${name} ${points.length}`),
      ['EVENTS 1', 'ORDERS 2'],
    );
  });

  it('reports the older messages that a replace removes after a merge has brought them back', async () => {
    const full = await backUp();
    await publish('ORDERS', 'new');
    await withClient(server.url, (_, jsm) => jsm.streams.purge('ORDERS', { keep: 1 }));
    const purged = await backUp('--expect-resets', 'ORDERS');
    const approval = ['--yes', '--confirm', 'ORDERS'];
    await run(0, 'restore', full, '--stream', 'ORDERS', '--existing', 'merge', ...approval);
    const { out } = await run(0, ...replaceOrders, purged, ...approval);
    assert.match(out, /up to 1 message that the backup lacks[^]*with up to 1 message that the restored one lacks/);
  });

  it("restores each stream's latest good restore point into another server, origins first", async () => {
    await createStream('DELETED', 'old');
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } }));
    await backUp();
    await deleteStream('DELETED');
    await backUp();
    for (const stream of ['ORDERS', 'EVENTS']) await publish(stream, 'new');
    await backUp('--stream', 'ORDERS');
    const damagedData = join(await backUp('--stream', 'EVENTS'), 'data', 'EVENTS');
    for (const file of readdirSync(damagedData)) truncateSync(join(damagedData, file), 10);

    await withNatsServer({ version }, async ({ url }) => {
      const { out } = await run(3, 'restore', '--no-context', '--server', url, '--name', 'prod', '--yes');
      assert.match(
        out,
        /restore ORDERS[^]*restore COPY[^]*DELETED is left out[^]*EVENTS is restored from an older backup/,
      );
      assert.deepEqual(await listStreams(url), ['COPY', 'EVENTS', 'ORDERS']);
      assert.deepEqual(
        [await readPayloads(url, 'ORDERS'), await readPayloads(url, 'EVENTS')],
        [['old', 'new'], ['old']],
      );
    });
  });

  it('has no default while a stream has backups from before and after a reset', async () => {
    await publish('ORDERS', 'second');
    const before = await backUp();
    await deleteStream('ORDERS');
    await createStream('ORDERS', 'recreated');
    const after = await backUp();
    const { log } = await run(2, ...replaceOrders, '--yes', '--confirm', 'ORDERS');
    assert.ok(log.includes(`After the loss: ${after}`) && log.includes(`Before it: ${before}`), log);
  });

  it('replaces only empty streams with replace-empty, and exits with 3 for the others', async () => {
    await backUp();
    await deleteStream('ORDERS');
    await createStream('ORDERS');
    const replaceEmpty = ['restore', '--existing', 'replace-empty'];
    assert.match((await run(3, ...replaceEmpty, '--dry-run')).out, /replace ORDERS.*\n.*never held a message/);
    assert.match((await run(2, ...replaceEmpty)).log, /add --yes$/m);
    assert.match((await run(3, ...replaceEmpty, '--yes')).out, /EVENTS was not replaced, because it has 1 message/);
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), ['old']);
    assert.match((await run(3, ...replaceEmpty, '--yes')).out, /The restore is incomplete\. No stream was restored/);
    await run(0, 'status');
  });

  it('needs --confirm to replace an empty mirror', async () => {
    const set = await backUp('--stream', 'ORDERS');
    await deleteStream('ORDERS');
    await createStream('ORIGIN');
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', mirror: { name: 'ORIGIN' } }));
    const replaceEmpty = ['restore', set, '--existing', 'replace-empty', '--yes'];
    assert.match((await run(2, ...replaceEmpty)).log, /add --confirm ORDERS/);
    await run(0, ...replaceEmpty, '--confirm', 'ORDERS');
  });

  it('warns if it skips an empty stream whose backup has messages', async () => {
    await backUp();
    await deleteStream('ORDERS');
    await createStream('ORDERS');
    const warning = /Skipping ORDERS leaves out the 1 message of its backup/;
    assert.match((await run(0, 'restore', '--existing', 'skip', '--dry-run')).out, warning);
    const { out } = await run(0, 'restore', '--existing', 'skip');
    assert.match(out, warning);
    assert.match(out, /--existing replace-empty/);
    assert.doesNotMatch(out, /Skipping EVENTS/);
  });

  it('does not succeed if a stream exists, has no messages in any backup, or nothing is found', async () => {
    assert.match((await run(1, 'restore', '--yes')).log, /has no backups of prod/);
    await backUp('--stream', 'ORDERS');
    assert.match((await run(1, 'restore', '--yes')).out, /ORDERS already exists[^]*--existing/);
    await run(0, 'restore', '--existing', 'skip');
    assert.match((await run(1, 'restore', '--stream', 'NONE*')).log, /nothing to restore/);
    await backUp('--stream', 'EVENTS', '--no-data');
    await deleteStream('ORDERS');
    assert.match(
      (await run(3, 'restore', '--yes')).out,
      /Only the configuration of stream EVENTS[^]*Restored 1 stream/,
    );
  });

  it('is incomplete if a set that it ignores or a mistyped pattern may stand for another stream', async () => {
    await backUp('--stream', 'ORD*');
    const manifest = join(await backUp('--exclude', 'ORD*'), 'manifest.json');
    await deleteStream('ORDERS');
    assert.match((await run(3, 'restore', '--dry-run', '--stream', 'ORD*', '--stream', 'EVNT*')).out, /matches EVNT\*/);
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(/"(started|finished)": ?"\d{4}/g, '"$1": "2999'));
    assert.match((await run(3, 'restore', '--dry-run')).out, /its date is in the future/);
    truncateSync(manifest, 10);
    assert.match(
      (await run(3, 'restore', '--yes')).out,
      /was not used, and may have other or later data[^]*is incomplete/,
    );
  });

  it('is incomplete if the backup of a stream failed', async () => {
    const permissions = '{ publish: { deny: "$JS.API.STREAM.SNAPSHOT.PAY" } }';
    const config = `authorization { users: [{ user: app, password: app, permissions: ${permissions} }] }\nno_auth_user: app`;
    const set = await withNatsServer({ version, config }, async ({ url }) => {
      await withClient(url, (_, jsm) => Promise.all(['PAY', 'SHIP'].map((name) => jsm.streams.add({ name }))));
      return (await runWithJson<BackupResult>(3, 'backup', '--server', url)).result.directory ?? '';
    });
    assert.match((await run(3, 'restore', set, '--dry-run')).out, /Stream PAY is left out/);
    assert.match((await run(3, 'restore', '--yes')).out, /stream PAY (failed|was backed up)[^]*Restored 1 stream/);
  });

  it('keeps its exit code if the reader of its output stops early', async () => {
    await backUp();
    const { child, ended } = start('restore', '--existing', 'skip');
    child.stdout.destroy();
    await Promise.all([once(child, 'exit'), ended.catch(() => undefined)]);
    assert.equal(child.exitCode, 0);
  });

  it('exits with 4 and deletes nothing if the archive is damaged', async () => {
    const set = await backUp();
    const data = join(set, 'data', 'ORDERS');
    truncateSync(join(data, readdirSync(data).find((file) => file.endsWith('.s2')) ?? ''), 10);
    await run(4, ...replaceOrders, set, '--yes', '--confirm', 'ORDERS');
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), ['old']);
  });

  it('restores a copy under a new name with changed fields', async () => {
    await backUp();
    writeFileSync(folder('fields.json'), '{"subjects": ["copy"]}');
    await run(2, 'restore', '--rename-to', 'COPY', '--yes');
    await run(0, 'restore', '--stream', 'ORD*', '--rename-to', 'COPY', '--config', 'fields.json', '--yes');
    assert.deepEqual(await readPayloads(server.url, 'COPY'), ['old']);
  });

  it('repairs a stream that started again empty from its backup and its mirror, with the command line that assess prints', async () => {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } }));
    await backUp();
    await publish('ORDERS', 'new');
    await eventually(async () => assert.deepEqual(await readPayloads(server.url, 'COPY'), ['old', 'new']));
    await deleteStream('ORDERS');
    await createStream('ORDERS', 'after the loss');
    const [, line = ''] = /^ +jetstream-backup (repair .*)$/m.exec((await run(8, 'assess')).out) ?? [];
    await run(2, ...line.split(' '), '--yes');
    await run(0, ...line.split(' '), '--yes', '--confirm', 'ORDERS');
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), ['old', 'new', 'after the loss']);
    assert.doesNotMatch((await run(0, 'assess', '--name', 'other')).out, /--context other/);
  });

  it('gives a stream from a mirror the subjects of its configuration file, unless --config sets others', async () => {
    const subjects = ['ORDERS', 'refunds.>'];
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.update('ORDERS', { subjects });
      await jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } });
    });
    await eventually(async () => assert.deepEqual(await readPayloads(server.url, 'COPY'), ['old']));
    await run(0, 'export');
    const promote = async (...args: string[]) => {
      await deleteStream('ORDERS');
      const { out, log } = await run(0, 'restore', '--from-mirror', 'COPY', '--yes', ...args);
      const { config } = await withClient(server.url, (_, jsm) => jsm.streams.info('ORDERS'));
      return { subjects: config.subjects, isInferred: (out + log).includes('were inferred') };
    };
    assert.deepEqual(await promote(), { subjects, isInferred: false });
    writeFileSync(folder('fields.json'), '{"subjects": ["other"]}');
    assert.deepEqual(await promote('--config', 'fields.json'), { subjects: ['other'], isInferred: false });
    assert.deepEqual(await promote('--directory', 'empty'), { subjects: ['ORDERS'], isInferred: true });
    await run(0, 'export', '--name', 'other');
    assert.deepEqual(await promote('--name', 'other'), { subjects: ['ORDERS'], isInferred: false });
  });

  it('advises the steps that follow the copy of a mirror only after that copy', async () => {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name: 'ORDERS' } }));
    await eventually(async () => assert.deepEqual(await readPayloads(server.url, 'COPY'), ['old']));
    await backUp();
    await deleteStream('ORDERS');
    const unapproved = await run(2, 'restore', '--from-mirror', 'COPY');
    assert.doesNotMatch(unapproved.out + unapproved.log, /Resume publishing|Restore the consumers/);
    assert.match(unapproved.out + unapproved.log, /ORDERS gets the consumers and limits of COPY/);
    const { out } = await run(0, 'restore', '--from-mirror', 'COPY', '--yes');
    assert.match(out, /Restored [^]*Restore the consumers and limits of ORDERS[^]*Resume publishing/);
  });

  it('lists the other streams for a pattern or an unknown name, but not for the name of a stream', async () => {
    await backUp();
    await deleteStream('ORDERS');
    const plan = async (exitCode: number, selection: string) => {
      const { out, log } = await run(exitCode, 'restore', '--stream', selection, '--dry-run');
      return out + log;
    };
    assert.doesNotMatch(await plan(0, 'ORDERS'), /EVENTS/);
    assert.match(await plan(0, 'ORD*'), /not selected: EVENTS/);
    assert.match(await plan(1, 'ORDER'), /not selected: EVENTS and ORDERS/);
  });

  it('requires another safety directory if the safety backup cannot be written', async () => {
    await backUp();
    writeFileSync(folder('file'), '');
    const replace = [...replaceOrders, '--yes', '--confirm', 'ORDERS', '--safety-directory'];
    assert.match((await run(2, ...replace, 'file/safety')).log, /is not writable.*--safety-directory/);
    await run(0, ...replace, 'safety');
    assert.ok(readdirSync(folder('safety', 'prod')).some((name) => /^\d{4}-/.test(name)));
  });

  it('rolls back a replace that was killed after the deletion', async () => {
    await backUp();
    await publish('ORDERS', 'new');
    const relay = await startRelay({ target: new URL(server.url).host });
    try {
      const deleteRequested = relay.dropRepliesAfter('STREAM.DELETE.ORDERS');
      const { child, ended } = start(...replaceOrders, '--server', relay.url, '--yes', '--confirm', 'ORDERS');
      await deleteRequested;
      await eventually(async () => assert.ok(!(await listStreams()).includes('ORDERS')));
      child.kill('SIGKILL');
      await ended;
    } finally {
      await relay.cut();
    }
    assert.match(
      (await run(0, 'restore', '--stream', 'ORDERS', '--dry-run')).out,
      /did not finish[^]*jetstream-backup restore --resolve roll-back --stream ORDERS/,
    );
    await run(0, 'restore', '--resolve', 'roll-back', '--yes');
    assert.deepEqual(await readPayloads(server.url, 'ORDERS'), ['old', 'new']);
    await run(1, 'restore', '--resolve', 'roll-back', '--yes');
  });

  it('prompts on a terminal, and replaces only after the name is typed', async function () {
    if (process.platform !== 'linux') this.skip();
    await backUp();
    await publish('ORDERS', 'new');
    const typeName = async (name: string) => {
      const { code, screen } = await answerOnTerminal({ folder, env }, replaceOrders, {
        '[y/N]': 'y',
        'Type its name': name,
      });
      assert.doesNotMatch(screen, /\[3\dm/, 'NO_COLOR turns colors off');
      return [code, await readPayloads(server.url, 'ORDERS')];
    };
    assert.deepEqual(await typeName('orders'), [130, ['old', 'new']]);
    assert.deepEqual(await typeName('ORDERS'), [0, ['old']]);
  });
});
