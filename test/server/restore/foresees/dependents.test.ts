import assert from 'node:assert/strict';
import { StorageType, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { PlannedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { backUpForReplace } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachServer } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

eachServer('the restore of a followed stream with the sequences of its backup', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);
  /**
   * Whether the server is older than 2.10, in which case a stream can have only one source per name and no subject
   * transforms.
   */
  const isBefore210 = version.startsWith('2.9.');
  const transformConfig = { subject_transforms: [{ src: '*.0', dest: 'even.{{wildcard(1)}}' }] };
  const withServerClient = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(server().url, body);

  const addStream = (config: Partial<StreamConfig> & { name: string }) =>
    withServerClient((_, jsm) => jsm.streams.add({ storage: StorageType.File, ...config }));
  const publish = (first: number, last: number) =>
    withServerClient(async (nc) => {
      for (let id = first; id <= last; id += 1) await nc.jetstream().publish(`orders.${id % 2}`, `${id}`);
    });
  const readOrderIds = async (name: string) => {
    const { messages } = await readStream(server().url, name);
    return messages.map(({ body }) => Number(Buffer.from(body, 'base64').toString()));
  };
  const waitForOrder = (name: string, last: number) =>
    eventually(async () => assert.ok((await readOrderIds(name)).includes(last), `${name} lacks ${last}`));
  /** Returns whether a newly created sourcing stream has connected to its origin. */
  const isConnectedToOrigin = (name: string) =>
    withServerClient(
      async (_, jsm) => (await jsm.streams.info(name)).sources?.every(({ active }) => active >= 0) === true,
    );
  const backUp = async (...streams: string[]) =>
    (await runBackup(backupRequest(settings(), folder('backups'), { streams }))).result.directory ?? '';
  const keptSequences = { nextSequence: 'backup' as const };
  const readPlanWarnings = async (source: string, stream: string) => {
    const request = restoreRequest(settings(), source, keptSequences);
    const { streams } = (await finishRun((ctx) => planRestore(request, ctx))).result;
    return streams.find(({ name }) => name === stream)?.warnings.map(textOfWarning) ?? [];
  };

  beforeEach(async () => {
    await addStream({ name: 'ORDERS', subjects: ['orders.*'] });
    await publish(1, 5);
  });
  afterEach(() =>
    withServerClient(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  it('warns about each dependent stream that is ahead of the backup, with the consequence and the remedy @versions', async () => {
    const set = await backUp('ORDERS');
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await addStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await addStream({ name: 'ODD_MIRROR', mirror: { name: 'ORDERS', filter_subject: 'orders.1' } });
    const partsSources = [
      { name: 'ORDERS', filter_subject: 'orders.1' },
      ...(isBefore210 ? [] : [{ name: 'ORDERS', ...transformConfig }]),
    ];
    await addStream({ name: 'PARTS', subjects: ['more.*'], sources: partsSources });
    await publish(6, 8);
    await Promise.all([
      waitForOrder('ALL', 8),
      waitForOrder('MIRROR', 8),
      waitForOrder('ODD_MIRROR', 7),
      waitForOrder('PARTS', isBefore210 ? 7 : 8),
    ]);
    await withServerClient((nc) => nc.jetstream().publish('more.1', 'own'));
    await deleteStream(server().url, 'ORDERS');
    const warnings = await readPlanWarnings(set, 'ORDERS');
    const missedMessagesPattern = (last: number) =>
      `has read ORDERS up to sequence ${last}, .* ends at 5\\. .* will never receive .* 6 to ${last}\\b`;
    const partsWarnings = hasArchiveV2(version)
      ? []
      : isBefore210
        ? [missedMessagesPattern(7)]
        : [missedMessagesPattern(7), missedMessagesPattern(8)];
    const expected = [
      ...(hasArchiveV2(version) ? [] : [`ALL ${missedMessagesPattern(8)}`]),
      `MIRROR ${missedMessagesPattern(8)}`,
      `ODD_MIRROR ${missedMessagesPattern(7)}`,
      ...partsWarnings.map((text) => `PARTS ${text}`),
      'Mirror MIRROR has 3 messages from after the backup',
    ];
    assert.equal(warnings.length, expected.length, warnings.join('\n'));
    for (const [index, text] of expected.entries()) assert.match(warnings[index] ?? '', new RegExp(`^${text}`));
    assert.match(warnings[hasArchiveV2(version) ? 0 : 1] ?? '', /delete it, and recreate it after the restore/);
    if (isBefore210)
      return assert.match(
        warnings[0] ?? '',
        /before ALL resumes reading.* After the restore, do not publish to ORDERS/,
      );

    // From 2.15 on, the restore sets the start itself.
    if (!hasArchiveV2(version)) {
      assert.match(
        warnings[0] ?? '',
        /update source ORDERS of ALL: set opt_start_seq 6 and a different filter_subject/,
      );
      const sources = [{ name: 'ORDERS', opt_start_seq: 6, filter_subject: 'orders.*' }];
      await withServerClient((_, jsm) => jsm.streams.update('ALL', { sources }));
    }
    const { plan } = await runRestore(restoreRequest(settings(), set, keptSequences));
    assert.doesNotMatch(plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '', /^ALL/m);
    await publish(16, 20);
    await Promise.all([waitForOrder('ALL', 20), waitForOrder('MIRROR', 20)]);
    assert.deepEqual(await readOrderIds('ALL'), [1, 2, 3, 4, 5, 6, 7, 8, 16, 17, 18, 19, 20]);
    assert.deepEqual(await readOrderIds('MIRROR'), [1, 2, 3, 4, 5, 6, 7, 8, 19, 20]);
  });

  it('lets a sourcing stream copy each message once if the origin is replaced', async function () {
    if (isBefore210) this.skip();
    const planReplace = await backUpForReplace(server().url, 'ORDERS', folder());
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await publish(6, 8);
    await waitForOrder('ALL', 8);
    const { planned, run } = await planReplace(keptSequences);
    const advice = planned.warnings.map(textOfWarning).find((text) => text.startsWith('ALL ')) ?? '';
    // From 2.15 on, the replace sets the start itself.
    assert.match(advice, hasArchiveV2(version) ? /^$/ : /set opt_start_seq 6/);
    const filter = advice.includes('a different filter_subject') ? { filter_subject: 'orders.*' } : {};
    const updateSource = () =>
      withServerClient((_, jsm) =>
        jsm.streams.update('ALL', { sources: [{ name: 'ORDERS', opt_start_seq: 6, ...filter }] }),
      );
    assert.equal((await run()).outcome, 'restored');
    if (advice !== '') await updateSource();
    await publish(16, 20);
    await waitForOrder('ALL', 20);
    assert.deepEqual(await readOrderIds('ALL'), [1, 2, 3, 4, 5, 6, 7, 8, 16, 17, 18, 19, 20]);
  });

  it('does not warn that dependent streams are ahead if they match the backup', async () => {
    await addStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await Promise.all([waitForOrder('MIRROR', 5), waitForOrder('ALL', 5)]);
    const set = await backUp('ORDERS');
    await deleteStream(server().url, 'ORDERS');
    assert.deepEqual(await readPlanWarnings(set, 'ORDERS'), []);
  });

  for (const order of [['ORDERS', 'MIRROR'] as const, ['MIRROR', 'ORDERS'] as const]) {
    it(`warns if a mirror from another backup is ahead of its origin, and ${order[0]} is replaced first`, async () => {
      await addStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
      const older = await backUp('ORDERS');
      await publish(6, 8);
      await waitForOrder('MIRROR', 8);
      const sets = { ORDERS: older, MIRROR: await backUp('MIRROR') };
      await deleteStream(server().url, order[1]);
      const plannedEarlier: PlannedStream[] = [];
      for (const name of order) {
        const request = restoreRequest(settings(), sets[name], {
          ...keptSequences,
          existing: 'replace',
          plannedEarlier,
        });
        plannedEarlier.push(...(await finishRun((ctx) => planRestore(request, ctx))).result.streams);
      }
      assert.equal(plannedEarlier[0]?.action, 'replace');
      assert.match(
        plannedEarlier[1]?.warnings.map(textOfWarning).join('\n') ?? '',
        /^MIRROR has read ORDERS up to sequence 8.*only the configuration of MIRROR/m,
      );
    });
  }

  it('warns if a mirror or sourcing stream in the same restore is ahead of the restored origin @versions', async () => {
    await addStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await waitForOrder('ALL', 5);
    const older = await backUp('ORDERS');
    await publish(6, 8);
    await Promise.all([waitForOrder('MIRROR', 8), waitForOrder('ALL', 8)]);
    const newer = await backUp('MIRROR', 'ALL');
    for (const name of ['ORDERS', 'MIRROR', 'ALL']) await deleteStream(server().url, name);
    const first = (await finishRun((ctx) => planRestore(restoreRequest(settings(), older, keptSequences), ctx))).result;
    const request = restoreRequest(settings(), newer, { plannedEarlier: first.streams });
    const { streams } = (await finishRun((ctx) => planRestore(request, ctx))).result;
    const warningsByStream = Object.fromEntries(
      streams.map(({ name, warnings }) => [name, warnings.map(textOfWarning).join()]),
    );
    assert.match(
      warningsByStream['MIRROR'] ?? '',
      /^MIRROR has read ORDERS up to sequence 8.*only the configuration of MIRROR/,
    );
    const missedMessagesPattern =
      /^ALL has read ORDERS up to sequence 8, .* ends at 5\. ALL will never receive .* 6 to 8\b/;
    assert.match(warningsByStream['ALL'] ?? '', hasArchiveV2(version) ? /^$/ : missedMessagesPattern);

    const plan = { ...first, streams: [...streams, ...first.streams] };
    await finishRun((ctx) => restore(request, plan, ctx));
    if (!hasArchiveV2(version) && !isBefore210) {
      assert.match(
        warningsByStream['ALL'] ?? '',
        /updated source ORDERS of ALL: set opt_start_seq 6 and a different filter_subject/,
      );
      const sources = [{ name: 'ORDERS', opt_start_seq: 6, filter_subject: 'orders.*' }];
      await withServerClient(async (_, jsm) => {
        const { config } = await jsm.streams.info('ALL');
        await jsm.streams.update('ALL', { ...config, sources });
      });
    }
    if (isBefore210) await eventually(async () => assert.ok(await isConnectedToOrigin('ALL')));
    await publish(16, 20);
    await waitForOrder('ALL', 20);
    assert.deepEqual(await readOrderIds('ALL'), [1, 2, 3, 4, 5, 6, 7, 8, 16, 17, 18, 19, 20]);
  });
});
