import { StoreCompression } from 'nats';
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { Resolution } from '../../../../src/engine/jobs/journal/resolutionsOf';
import { dismissOperation } from '../../../../src/engine/jobs/recovery/interrupted/dismissOperation';
import { planResolution } from '../../../../src/engine/jobs/recovery/interrupted/planResolution';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { resolveOperation } from '../../../../src/engine/jobs/recovery/interrupted/resolveOperation';
import { createSafetyMergeStep } from '../../../../src/engine/nextStep';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { deleteSet } from '../../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { planPruning } from '../../../../src/engine/jobs/sets/prune/planPruning';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext, finishRun, plainSettings } from '../../../support/engine/engineRun';
import {
  backUpStream,
  buildDeleteStreamRequest,
  killDuring,
  planReplace,
  readPayloads,
  runReplace,
  deleteFence,
  markerOf,
} from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

eachServerTiered('an operation that is killed', (server, version) => {
  const temp = useTempDir();
  let relay: Relay;
  let source: string;
  let hold: ((text: string) => Promise<unknown> | undefined) | undefined;
  const publish = (body: string) => withClient(server().url, (nc) => nc.jetstream().publish('orders', body));
  const readOrderPayloads = () => readPayloads(server().url, 'ORDERS');
  const listStreamNames = () => withClient(server().url, (_, jsm) => jsm.streams.names().next());
  const listOperations = async () => (await findOperations(temp('safe'))).operations;
  const plan = (extra = {}) => planReplace(relay.url, 'ORDERS', { source, safetyFolder: temp('safe') }, extra);

  beforeEach(async () => {
    hold = undefined;
    const target = new URL(server().url).host;
    relay = await startRelay({ target, bytesPerSecond: 4_000_000, hold: (bytes) => hold?.(bytes.toString('latin1')) });
    await deleteFence(server().url, 'ORDERS');
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.delete('ORDERS').catch(() => undefined);
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
    });
    await publish('old');
    source = await backUpStream(server().url, 'ORDERS', temp('sets'));
    await publish('new');
  });
  afterEach(() => relay.cut());

  /**
   * Drops the server's reply to a stream update or delete request, and resolves once the server has carried out that
   * request.
   */
  const dropReplyAndAwaitRequest = async (request: 'UPDATE' | 'DELETE') => {
    await relay.dropRepliesAfter(markerOf(request, 'ORDERS'));
    await eventually(async () => {
      const names = await withClient(server().url, (_, jsm) => jsm.streams.names('orders').next());
      assert.ok(!(request === 'UPDATE' ? names : await listStreamNames()).includes('ORDERS'));
    });
  };
  const killReplace = async (request: 'UPDATE' | 'DELETE', extra = {}) => {
    const planned = await plan(extra);
    await killDuring(planned, dropReplyAndAwaitRequest(request));
  };
  const dismissFirstOperation = async () =>
    dismissOperation(
      { folder: (await listOperations())[0]?.folder ?? '', settings: plainSettings(relay.url) },
      createContext(),
    );
  const resolveFirstOperation = async (resolution: Resolution, confirmed = ['ORDERS'], url = relay.url) => {
    const [operation] = await listOperations();
    assert.ok(operation);
    const request = {
      ...buildDeleteStreamRequest(url, 'ORDERS', temp('safe')),
      folder: operation.folder,
      resolution,
      confirmed,
    };
    const planned = (await finishRun((ctx) => planResolution(request, ctx))).result;
    const { result } = await finishRun((ctx) => resolveOperation(request, planned, ctx));
    assert.ok(result.isResolved, JSON.stringify(result));
    assert.deepEqual(await listOperations(), []);
    return planned;
  };

  it('is reported by the next plan and can be rolled back from its safety backup if the stream was already deleted @quick', async () => {
    await killReplace('DELETE');
    const [operation] = await listOperations();
    assert.deepEqual([operation?.stream, operation?.isRunning], ['ORDERS', false]);
    const [warning = ''] = (await plan()).plan.streams[0]?.warnings.map(textOfWarning) ?? [];
    assert.match(warning, /replacement of stream ORDERS .* did not finish/);
    assert.ok(warning.includes(operation?.original?.savedIn ?? '?'));
    await resolveFirstOperation('rollBack', []);
    assert.deepEqual(await readOrderPayloads(), ['old', 'new']);
    assert.equal((await publish('next')).seq, 3);
  });

  it('is finished by the same replace, which continues after the deleted stream @quick', async () => {
    await killReplace('DELETE');
    const planned = await plan();
    assert.match(planned.plan.streams[0]?.unfinished?.join() ?? '', /This restore finishes it\.$/);
    const savedIn = (await listOperations())[0]?.original?.savedIn ?? '?';
    const { outcome, advice, steps, nextSteps } = await runReplace(planned);
    assert.deepEqual([outcome, steps, nextSteps], ['restored', undefined, undefined]);
    assert.ok(advice?.[0]?.text.endsWith(savedIn));
    assert.deepEqual(await listOperations(), []);
    assert.equal((await publish('next')).seq, 3);
  });

  it('has its sequences reported if the same replace uses them again', async () => {
    await killReplace('DELETE');
    const result = await runReplace(await plan({ nextSequence: { seq: 2n, isExact: true } }));
    assert.match(JSON.stringify(result.advice), /uses sequence 2 again/);
  });

  it('has its sequences reported as unknown if its safety backup cannot be read', async () => {
    await killReplace('DELETE');
    writeFileSync(join((await listOperations())[0]?.original?.savedIn ?? '', 'manifest.json'), '{');
    const [planned] = (await plan()).plan.streams;
    assert.match(JSON.stringify(planned?.advice), /may use sequences again/);
  });

  it('is not finished by a restore that skips its stream', async () => {
    await killReplace('UPDATE');
    const [planned] = (await plan({ existing: 'skip' })).plan.streams;
    assert.match(planned?.unfinished?.join() ?? '', /Roll it back or finish it\.$/);
    assert.equal(planned?.advice, undefined);
  });

  it('is not finished by a restore with another filter', async () => {
    source = await backUpStream(server().url, 'ORDERS', temp('later'));
    const filter = { until: { seq: 1n } };
    await killReplace('DELETE', { filter });
    assert.deepEqual((await plan()).plan.repeated, []);
    assert.equal((await plan({ filter })).plan.repeated?.length, 1);
  });

  it('keeps its record if another backup is restored', async () => {
    const later = await backUpStream(server().url, 'ORDERS', temp('later'));
    await killReplace('DELETE');
    source = later;
    assert.equal((await runReplace(await plan())).outcome, 'restored');
    assert.equal((await listOperations()).length, 1);
  });

  it('keeps its record, and has its safety backup offered, if the same backup is merged', async () => {
    await killReplace('DELETE');
    const { steps } = await runReplace(await plan({ existing: 'merge' }));
    const [operation] = await listOperations();
    assert.deepEqual(steps, [createSafetyMergeStep('ORDERS', operation?.original?.savedIn ?? '')]);
  });

  it('keeps its record if the same replace runs on another server at the same address', async () => {
    await killReplace('DELETE');
    await withNatsServer({ version }, async ({ url }) => {
      relay.redirect(new URL(url).host);
      assert.equal((await runReplace(await plan())).outcome, 'restored');
    });
    assert.equal((await listOperations()).length, 1);
  });

  it('does not pass its sequences on to the same replace on another server', async () => {
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'WITNESS' }));
    await killReplace('DELETE').finally(() => deleteStream(server().url, 'WITNESS'));
    await withNatsServer({ version }, async ({ url }) => {
      relay.redirect(new URL(url).host);
      await runReplace(await plan());
      assert.equal((await withClient(url, (nc) => nc.jetstream().publish('orders'))).seq, 2);
    });
  });

  it('keeps its record if an attempt to resolve it has a safety backup of its own', async () => {
    await killReplace('DELETE');
    const resolves = { id: basename((await listOperations())[0]?.folder ?? ''), hasOriginal: false };
    await deleteFence(server().url, 'ORDERS');
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await publish('interim');
    await killReplace('DELETE', { resolves });
    assert.equal((await runReplace(await plan())).outcome, 'restored');
    assert.equal((await listOperations())[0]?.attempts?.length, 1);
  });

  it('is not finished by the command for the fence that another replace leaves', async () => {
    const later = await backUpStream(server().url, 'ORDERS', temp('later'));
    await killReplace('DELETE');
    source = later;
    const planned = await plan();
    // A fence whose state is invalid cannot be removed.
    hold = (text) =>
      /STREAM\.UPDATE\.ORDERS [^]*"subjects":\["orders"\]/.test(text)
        ? withClient(server().url, (_, jsm) => jsm.streams.update(fenceNameOf('ORDERS'), { metadata: {} }))
        : undefined;
    const result = await runReplace(planned);
    assert.match(JSON.stringify(result), /Could not remove stream/);
    assert.deepEqual([result.outcome, result.steps?.filter(({ kind }) => kind === 'resolve') ?? []], ['restored', []]);
  });

  it('can be finished with the planned configuration if the stream was already deleted', async () => {
    await killReplace('DELETE', { overrides: { config: { max_msgs: 77 } } });
    await resolveFirstOperation('finish', []);
    assert.deepEqual(await readOrderPayloads(), ['old']);
    const { config } = await withClient(server().url, (_, jsm) => jsm.streams.info('ORDERS'));
    assert.deepEqual([config.max_msgs, config.subjects], [77, ['orders']]);
  });

  it('can be finished with the planned filter if the stream was already deleted', async () => {
    source = await backUpStream(server().url, 'ORDERS', temp('later'));
    await killReplace('DELETE', { filter: { until: { seq: 1n }, subjects: ['orders'] } });
    await resolveFirstOperation('finish', []);
    assert.deepEqual(await readOrderPayloads(), ['old']);
    assert.equal((await publish('next')).seq, 3);
  });

  it("restores the stream's subjects on rollback if the placeholder subject was already set", async () => {
    await killReplace('UPDATE');
    await assert.rejects(publish('rejected'), /503/);
    const [planned] = (await plan()).plan.streams;
    assert.equal(planned?.action, 'refused');
    assert.match(planned.error?.message ?? '', /does not have its real subjects/);
    assert.equal(planned.unfinished?.length, 1);
    await assert.rejects(dismissFirstOperation(), /does not have its real subjects/);
    assert.equal((await resolveFirstOperation('rollBack', [])).restore, undefined);
    await publish('next');
    assert.deepEqual(await readOrderPayloads(), ['old', 'new', 'next']);
  });

  it('requires confirmation of the stream name to finish if the placeholder subject was already set @quick', async () => {
    await killReplace('UPDATE');
    await assert.rejects(resolveFirstOperation('finish', []), { code: 'confirmationRequired' });
    await resolveFirstOperation('finish');
    await publish('next');
    assert.deepEqual(await readOrderPayloads(), ['old', 'next']);
  });

  it('can be rolled back if it was killed during the upload @versions', async () => {
    // Only a V2 upload leaves a partial stream, and a compressed stream is not converted to V1.
    if (version.startsWith('2.15.'))
      await withClient(server().url, (_, jsm) => jsm.streams.update('ORDERS', { compression: StoreCompression.S2 }));
    for (let count = 0; count < 40; count += 1) await publish(randomBytes(150_000).toString('base64'));
    source = await backUpStream(server().url, 'ORDERS', temp('large'));
    await withClient(server().url, (_, jsm) => jsm.streams.purge('ORDERS'));
    await publish('only on the server');
    const planned = await plan();
    await killDuring(planned, relay.waitForBytes(relay.sent + relay.received + 3_000_000));
    assert.equal((await listOperations())[0]?.isDeleted, true);
    // The server aborts the restore after five seconds without a chunk. Since 2.15, it then keeps the partial stream.
    if (version.startsWith('2.15.')) await eventually(async () => assert.ok((await readOrderPayloads()).length > 0));
    await resolveFirstOperation('rollBack');
    assert.deepEqual(await readOrderPayloads(), ['only on the server']);
  });

  for (const [request, resolution, streams] of [
    ['UPDATE', 'finish', []],
    ['DELETE', 'finish', []],
    ['DELETE', 'rollBack', ['ORDERS']],
  ] as const) {
    it(`can be resolved with "${resolution}" if it was a stream deletion killed after its ${request} request${request === 'UPDATE' ? ' @quick' : ''}`, async () => {
      await killDuring(buildDeleteStreamRequest(relay.url, 'ORDERS', temp('safe')), dropReplyAndAwaitRequest(request));
      await resolveFirstOperation(resolution);
      assert.deepEqual(await listStreamNames(), streams);
    });
  }

  it('cannot be resolved on a different server', async () => {
    await killReplace('DELETE');
    await withNatsServer({ version }, ({ url }) =>
      assert.rejects(resolveFirstOperation('rollBack', [], url), { code: 'changedMeanwhile' }),
    );
  });

  it('keeps its safety backup from being pruned or deleted, even if its record is damaged @quick', async () => {
    const credentials = { user: 'app', password: 'a-secret-password' };
    await killReplace('DELETE', { settings: { ...plainSettings(relay.url), credentials } });
    const [{ folder = '', original = undefined } = {}] = await listOperations();
    const file = join(folder, 'operation.json');
    const savedIn = original?.savedIn ?? '';
    const record = readFileSync(file, 'utf8');
    assert.ok(!record.includes(credentials.password));
    await deleteFence(server().url, 'ORDERS');
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await backUpStream(server().url, 'ORDERS', temp('safe'));
    // Every safety backup is kept for 30 days, so only a later prune shows that the record of the unfinished operation
    // protects this one.
    const now = Date.now() + 31 * 24 * 60 * 60 * 1000;
    const getPruneAction = async () =>
      (await planPruning({ folders: [temp('safe')], rule: { keepLast: 1 }, now })).find(
        (set) => set.directory === savedIn,
      )?.action;
    assert.equal(await getPruneAction(), 'keep');
    await assert.rejects(deleteSet(savedIn), /needed by an unfinished operation on stream ORDERS/);
    writeFileSync(file, '{}');
    assert.equal(await getPruneAction(), 'keep');
    writeFileSync(file, record);
    await dismissFirstOperation();
    assert.equal(await getPruneAction(), 'remove');
  });

  it('fails without changing the stream if its operation record cannot be written', async () => {
    await backUpStream(server().url, 'ORDERS', temp('safe'));
    writeFileSync(temp('safe', '.operations'), '');
    const { error, replaced } = await runReplace(await plan());
    assert.deepEqual([error?.code, replaced?.now], ['fileAccess', 'asItWas']);
    assert.equal((await publish('next')).seq, 3);
  });
});
