import assert from 'node:assert/strict';
import { StorageType, type StreamConfig } from 'nats';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { uploadStreams } from '../../../../src/engine/jobs/restore/upload/uploadStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

eachServerTiered('the restore of a stream that is mirrored or sourced @full', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);
  /** Before 2.10, a stream can have only one source per name and no subject transforms. */
  const isOld = version.startsWith('2.9.');
  const renamed = { subject_transforms: [{ src: '*.0', dest: 'even.{{wildcard(1)}}' }] };
  const client = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(server().url, body);

  const add = (config: Partial<StreamConfig> & { name: string }) =>
    client((_, jsm) => jsm.streams.add({ storage: StorageType.File, ...config }));
  const publish = (first: number, last: number) =>
    client(async (nc) => {
      for (let id = first; id <= last; id += 1) await nc.jetstream().publish(`orders.${id % 2}`, `${id}`);
    });
  const orders = async (name: string) => {
    const { messages } = await readStream(server().url, name);
    return messages.map(({ body }) => Number(Buffer.from(body, 'base64').toString()));
  };
  const reached = (name: string, last: number) =>
    eventually(async () => assert.ok((await orders(name)).includes(last), `${name} lacks ${last}`));
  /** Returns whether a newly created sourcing stream has connected to its origin. */
  const isRead = (name: string) =>
    client(async (_, jsm) => (await jsm.streams.info(name)).sources?.every(({ active }) => active >= 0) === true);
  const backUp = async (...streams: string[]) =>
    (await runBackup(backupRequest(settings(), folder('backups'), { streams }))).result.directory ?? '';
  const warningsFor = async (source: string, stream: string) => {
    const { streams } = (await finishRun(planRestore(restoreRequest(settings(), source), neverAborted))).result;
    return streams.find(({ name }) => name === stream)?.warnings ?? [];
  };

  beforeEach(async () => {
    await add({ name: 'ORDERS', subjects: ['orders.*'] });
    await publish(1, 5);
  });
  afterEach(() =>
    client(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  it('warns about each dependent stream that is ahead of the backup, with the consequence and the remedy', async () => {
    const set = await backUp('ORDERS');
    await add({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await add({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await add({ name: 'ODD_MIRROR', mirror: { name: 'ORDERS', filter_subject: 'orders.1' } });
    const two = [{ name: 'ORDERS', filter_subject: 'orders.1' }, ...(isOld ? [] : [{ name: 'ORDERS', ...renamed }])];
    await add({ name: 'PARTS', subjects: ['more.*'], sources: two });
    await publish(6, 8);
    await Promise.all([
      reached('ALL', 8),
      reached('MIRROR', 8),
      reached('ODD_MIRROR', 7),
      reached('PARTS', isOld ? 7 : 8),
    ]);
    await client((nc) => nc.jetstream().publish('more.1', 'own'));
    await deleteStream(server().url, 'ORDERS');
    const warnings = await warningsFor(set, 'ORDERS');
    const missed = (last: number) =>
      `has read ORDERS up to sequence ${last}, .* ends at 5\\. .* will never receive .* 6 to ${last}\\b`;
    const recopyWarning = 'will copy all of ORDERS again';
    const parts = hasArchiveV2(version) ? [recopyWarning] : isOld ? [missed(7)] : [missed(7), missed(8)];
    const expected = [
      `ALL ${hasArchiveV2(version) ? recopyWarning : missed(8)}`,
      `MIRROR ${missed(8)}`,
      `ODD_MIRROR ${missed(7)}`,
      ...parts.map((text) => `PARTS ${text}`),
    ];
    assert.equal(warnings.length, expected.length, warnings.join('\n'));
    for (const [index, text] of expected.entries()) assert.match(warnings[index] ?? '', new RegExp(`^${text}`));
    assert.match(warnings[1] ?? '', /delete it, and recreate it after the restore/);
    if (isOld) return assert.match(warnings[0] ?? '', /before ALL resumes reading.* Do not publish to ORDERS/);

    const advice = hasArchiveV2(version)
      ? /set opt_start_seq 6 on source ORDERS of ALL/
      : /update source ORDERS of ALL: set opt_start_seq 6/;
    assert.match(warnings[0] ?? '', advice);
    assert.equal(warnings[0]?.includes('a different filter_subject'), !hasArchiveV2(version));
    const filter = hasArchiveV2(version) ? {} : { filter_subject: 'orders.*' };
    await client(async (_, jsm) => {
      const { config } = await jsm.streams.info('ALL');
      await jsm.streams.update('ALL', { ...config, sources: [{ name: 'ORDERS', opt_start_seq: 6, ...filter }] });
    });
    const { plan } = await runRestore(restoreRequest(settings(), set));
    assert.doesNotMatch(plan.streams[0]?.warnings.join('\n') ?? '', /^ALL/m);
    await publish(16, 20);
    await Promise.all([reached('ALL', 20), reached('MIRROR', 20)]);
    assert.deepEqual(await orders('ALL'), [1, 2, 3, 4, 5, 6, 7, 8, 16, 17, 18, 19, 20]);
    assert.deepEqual(await orders('MIRROR'), [1, 2, 3, 4, 5, 6, 7, 8, 19, 20]);
  });

  it('does not warn that dependent streams are ahead if they match the backup', async () => {
    await add({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await add({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await Promise.all([reached('MIRROR', 5), reached('ALL', 5)]);
    const set = await backUp('ORDERS');
    await deleteStream(server().url, 'ORDERS');
    const warnings = await warningsFor(set, 'ORDERS');
    if (!hasArchiveV2(version)) return assert.deepEqual(warnings, []);
    assert.equal(warnings.length, 1, warnings.join('\n'));
    assert.match(
      warnings[0] ?? '',
      /^ALL will copy all of ORDERS again.* opt_start_seq 6 on source ORDERS of ALL before the restore/,
    );
    await client(async (_, jsm) => {
      const { config } = await jsm.streams.info('ALL');
      await jsm.streams.update('ALL', { ...config, sources: [{ name: 'ORDERS', opt_start_seq: 8 }] });
    });
    const [late = ''] = await warningsFor(set, 'ORDERS');
    assert.match(
      late,
      /^ALL .* ALL will never receive new messages .* sequences 6 to 7\b.* opt_start_seq 6 on source ORDERS of ALL before the restore/,
    );
  });

  it('warns about mirrors and sourcing streams in the same restore that are ahead of it', async () => {
    await add({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await add({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await reached('ALL', 5);
    const older = await backUp('ORDERS');
    await publish(6, 8);
    await Promise.all([reached('MIRROR', 8), reached('ALL', 8)]);
    const newer = await backUp('MIRROR', 'ALL');
    for (const name of ['ORDERS', 'MIRROR', 'ALL']) await deleteStream(server().url, name);
    const first = (await finishRun(planRestore(restoreRequest(settings(), older), neverAborted))).result;
    const request = restoreRequest(settings(), newer, { before: first.streams });
    const { streams } = (await finishRun(planRestore(request, neverAborted))).result;
    const warningsByStream = Object.fromEntries(streams.map(({ name, warnings }) => [name, warnings.join()]));
    assert.match(
      warningsByStream['MIRROR'] ?? '',
      /^MIRROR has read ORDERS up to sequence 8.*only the configuration of MIRROR/,
    );
    const missed = /^ALL has read ORDERS up to sequence 8, .* ends at 5\. ALL will never receive .* 6 to 8\b/;
    assert.match(warningsByStream['ALL'] ?? '', hasArchiveV2(version) ? /^$/ : missed);

    const plan = { ...first, streams: [...streams, ...first.streams] };
    await finishRun(uploadStreams(request, plan, neverAborted));
    if (!hasArchiveV2(version) && !isOld) {
      assert.match(
        warningsByStream['ALL'] ?? '',
        /updated source ORDERS of ALL: set opt_start_seq 6 and a different filter_subject/,
      );
      const sources = [{ name: 'ORDERS', opt_start_seq: 6, filter_subject: 'orders.*' }];
      await client(async (_, jsm) => {
        const { config } = await jsm.streams.info('ALL');
        await jsm.streams.update('ALL', { ...config, sources });
      });
    }
    if (isOld) await eventually(async () => assert.ok(await isRead('ALL')));
    await publish(16, 20);
    await reached('ALL', 20);
    assert.deepEqual(await orders('ALL'), [1, 2, 3, 4, 5, 6, 7, 8, 16, 17, 18, 19, 20]);
  });
});
