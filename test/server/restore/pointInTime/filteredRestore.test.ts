import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { discardRestorePlan, planRestore, type RestoreRequest, type RestoreResult } from '../../../../src/engine';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { backUpStream, planReplace, runReplace } from '../../../support/engine/replaceRun';
import { useTool } from '../../../support/engine/useTool';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../../support/servers/natsCli';
import { createOrdersWithGarbage } from '../../../support/streams/ordersWithGarbage';
import { deleteStream, readStream } from '../../../support/streams/sampleStreams';

eachServerTiered('a filtered restore', (server) => {
  const { folder, run, runWithJson } = useTool();
  let source: string;
  let lastGoodTime: string;
  const request = (extra: Partial<RestoreRequest>) => restoreRequest(plainSettings(server().url), source, extra);
  const restoreArguments = (...args: string[]) => [
    'restore',
    source,
    '--no-context',
    '--server',
    server().url,
    ...args,
  ];
  const readOrders = () => readStream(server().url, 'ORDERS');
  beforeEach(async () => {
    lastGoodTime = await createOrdersWithGarbage(server().url);
    source = await backUpStream(server().url, 'ORDERS', folder('sets'));
  });

  it('keeps the messages that match --until and --subject, and the last sequence @quick', async () => {
    const before = await readOrders();
    await deleteStream(server().url, 'ORDERS');
    const filter = ['--until', lastGoodTime, '--subject', '*.eu', '--subject', 'other'];
    const { out } = await run(0, ...restoreArguments(...filter, '--yes'));
    assert.match(out, /keeps 5 messages \(up to \S+ on \*\.eu, other\) and drops 9 messages/);
    assert.match(out, /matches the backup, without the 9 messages that the filter dropped/);
    const after = await readOrders();
    assert.deepEqual(
      after.messages,
      before.messages.filter(({ seq }) => seq <= 10 && seq % 2 === 0),
    );
    assert.equal(after.lastSeq, 15);
  });

  it('counts the dropped and the newer messages as lost in a replace', async () => {
    await runNatsCliOrThrow(['-s', server().url, 'request', 'orders.eu', 'newer']);
    const replace = await planReplace(
      server().url,
      'ORDERS',
      { source, safetyFolder: folder('safety') },
      { filter: { until: { seq: 10n } } },
    );
    const [planned] = replace.plan.streams;
    assert.deepEqual([planned?.filtered, planned?.replaces?.lostMessages], [{ kept: 9, dropped: 5 }, 6]);
    const temporaryFolder = dirname(planned?.upload?.rewritten?.path ?? '');
    assert.ok(existsSync(temporaryFolder));
    assert.equal((await runReplace(replace)).compared, 'equal');
    assert.ok(!existsSync(temporaryFolder));
  });

  it('removes the temporary archive of a discarded plan', async () => {
    await deleteStream(server().url, 'ORDERS');
    const { result: plan } = await finishRun((ctx) => planRestore(request({ filter: { subjects: ['none'] } }), ctx));
    assert.match(
      plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '',
      /No message matches the filter.* The stream's subjects are orders\.\*/,
    );
    const temporaryFolder = dirname(plan.streams[0]?.upload?.rewritten?.path ?? '');
    assert.ok(existsSync(temporaryFolder));
    await discardRestorePlan(plan);
    assert.ok(!existsSync(temporaryFolder));
  });

  it('reports a damaged archive even if the filter drops the damaged part', async () => {
    await deleteStream(server().url, 'ORDERS');
    const streamFolder = join(source, 'data', 'ORDERS');
    const archive = join(streamFolder, readdirSync(streamFolder).find((name) => name.endsWith('.s2')) ?? '');
    const bytes = readFileSync(archive);
    writeFileSync(archive, bytes.fill(bytes.readUInt8(bytes.length - 20) ^ 1, bytes.length - 20, bytes.length - 19));
    const { result } = await runRestore(request({ filter: { until: { seq: 1n } } }));
    assert.equal(result.streams[0]?.error?.code, 'archiveDamaged');
  });

  it('rejects invalid filters before it connects', async () => {
    for (const [expected, ...args] of [
      [/"--until" must be a sequence, or a time/, '--until', 'yesterday'],
      [/"--until" must be/, '--until', '2026-02-30'],
      [/"--subject" must be a subject .* last token/, '--subject', 'a.>.b'],
      [/cannot filter them/, '--until', '5', '--existing', 'update'],
    ] as const) {
      assert.match((await runWithJson(2, ...restoreArguments(...args))).error?.message ?? '', expected);
    }
  });
});

eachServerTiered('restoring a bucket under a new name', (server) => {
  const { folder, runWithJson } = useTool();
  const nats = (...args: string[]) => runNatsCliOrThrow(['-s', server().url, ...args]);
  const restoreAs = async (stream: string, name: string) => {
    const source = await backUpStream(server().url, stream, folder('sets'));
    const args = ['restore', source, '--no-context', '--server', server().url, '--rename-to', name, '--yes'];
    return (await runWithJson<RestoreResult>(0, ...args)).result.streams[0];
  };

  it('gives a KV bucket that the NATS CLI can read and write, next to the original', async () => {
    await nats(
      'kv',
      'add',
      'conf',
      '--history',
      '5',
      '--republish-source',
      '$KV.conf.>',
      '--republish-destination',
      'changes.>',
    );
    for (const value of ['one', 'two']) await nats('kv', 'put', 'conf', 'app.mode', value);
    assert.doesNotMatch((await restoreAs('KV_conf', 'KV_copy'))?.warnings?.join(' ') ?? '', /find no keys/);
    assert.equal(await nats('kv', 'get', 'copy', 'app.mode', '--raw'), 'two');
    assert.match(await nats('kv', 'history', 'copy', 'app.mode'), /one[^]*two/);
    await nats('kv', 'update', 'copy', 'app.mode', 'three', '2');
    assert.equal(await nats('kv', 'get', 'conf', 'app.mode', '--raw'), 'two');
  });

  it('gives an object store from which the NATS CLI can get objects', async () => {
    const content = randomBytes(400_000);
    writeFileSync(folder('in.bin'), content);
    await nats('object', 'add', 'files');
    await nats('object', 'put', 'files', folder('in.bin'), '--name', 'reports/ü.bin', '--no-progress');
    await restoreAs('OBJ_files', 'OBJ_copy');
    await nats('object', 'del', 'files', '--force');
    await nats('object', 'get', 'copy', 'reports/ü.bin', '--output', folder('out.bin'), '--no-progress');
    assert.deepEqual(readFileSync(folder('out.bin')), content);
  });

  it('keeps the subjects and warns unless the request asks for the rewrite', async () => {
    await nats('kv', 'add', 'plain');
    await nats('kv', 'put', 'plain', 'key', 'value');
    const source = await backUpStream(server().url, 'KV_plain', folder('sets'));
    await deleteStream(server().url, 'KV_plain');
    const { result } = await runRestore(restoreRequest(plainSettings(server().url), source, { renameTo: 'KV_other' }));
    assert.match(result.streams[0]?.warnings?.join(' ') ?? '', /find no keys .* set the option "renameBuckets"/);
    assert.equal((await readStream(server().url, 'KV_other')).messages[0]?.subject, '$KV.plain.key');
  });
});
