import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { RestorePlan } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { RunEvent } from '../../../../src/engine/progress';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import {
  deleteStream,
  readStream,
  withClient,
  type RestorableStreamState,
} from '../../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';

describe('a stream with concurrent events during a replace', () => {
  const folder = useSuiteTempDir();
  let server: NatsServer;
  let source: string;
  let original: RestorableStreamState;
  const readOrdersStream = () => readStream(server.url, 'ORDERS');

  before(async () => {
    server = await startNatsServer({ version, storeDirectory: folder('store') });
    const publish = (body: string) =>
      withClient(server.url, async (nc) => void (await nc.jetstream().publish('orders', body)));
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await publish('one');
    const { result } = await runBackup(backupRequest(plainSettings(server.url), folder('sets')));
    source = result.directory ?? '';
    await publish('two');
    original = await readOrdersStream();
  });
  after(() => server.stop());

  async function replace(
    url: string,
    signal: AbortSignal,
    onEvent: (event: RunEvent) => Promise<void> = () => Promise.resolve(),
  ): Promise<StreamRestoreResult | undefined> {
    const request = {
      ...restoreRequest(plainSettings(url), source, { existing: 'replace', confirmedDeletions: ['ORDERS'] }),
      toolVersion: '0.0.0',
      safetyFolder: folder('safe'),
    };
    const plan = (await finishRun((ctx) => planRestore(request, ctx), signal)).result;
    return (await finishRun((ctx) => restore(request, plan, ctx), signal, onEvent)).result.streams[0];
  }

  it('is not replaced, and no safety backup is kept, if a message arrives after every backup despite the pause @quick', async () => {
    await withClient(server.url, async (nc, jsm) => {
      const result = await replace(server.url, new AbortController().signal, async (event) => {
        const isSaved = event.kind === 'message' && event.text.startsWith('Received');
        if (!isSaved) return;
        const [subject = ''] = (await jsm.streams.info('ORDERS')).config.subjects;
        await nc.jetstream().publish(subject, 'meanwhile');
      });
      const { now, savedIn, steps = [] } = result?.replaced ?? {};
      assert.deepEqual(
        [result?.error?.code, now, savedIn, steps.map(({ step }) => step).join()],
        ['changedMeanwhile', 'asItWas', undefined, 'backUp,backUp,delete,backUp,delete'],
      );
    });
    assert.equal(existsSync(folder('safe', 'test')), false);
    original = await readOrdersStream();
  });

  it('is rolled back if the server is killed during the upload and then restarts', async () => {
    let isKilled = false;
    const result = await replace(server.url, new AbortController().signal, async (event) => {
      if (event.kind === 'progress' && event.progress.phase === 'upload' && !isKilled) {
        server.signal('SIGKILL');
        isKilled = true;
      }
      if (event.kind === 'message' && event.text.startsWith('Stream ORDERS will be rolled back as soon as')) {
        server = await server.restart();
      }
    });
    assert.equal(result?.replaced?.now, 'putBack', JSON.stringify(result));
    assert.deepEqual(await readOrdersStream(), original);
  });

  it('is replaced together with streams from other plans, even after a server restart', async () => {
    const { url } = server;
    const names = ['A', 'B', 'C'];
    const signal = new AbortController().signal;
    await withClient(url, async (_, jsm) => {
      for (const name of names) await jsm.streams.add({ name, subjects: [name] });
    });
    const { result } = await runBackup(backupRequest(plainSettings(url), folder('others'), { streams: names }));
    const requests = names.map((name) => ({
      ...restoreRequest(plainSettings(url), result.directory ?? '', { streams: [name], existing: 'replace' }),
      confirmedDeletions: names,
      toolVersion: '0.0.0',
      safetyFolder: folder('safe'),
    }));
    const plans: RestorePlan[] = [];
    for (const request of requests) plans.push((await finishRun((ctx) => planRestore(request, ctx), signal)).result);
    await server.stop();
    server = await server.restart();
    const request = requests[0];
    const plan = plans[0];
    assert.ok(request && plan);
    const combinedPlan = { ...plan, streams: plans.flatMap(({ streams }) => streams) };
    const { streams } = (await finishRun((ctx) => restore(request, combinedPlan, ctx), signal)).result;
    assert.deepEqual(
      streams.map(({ replaced, error }) => [replaced?.now, error?.message]),
      names.map(() => ['replaced', undefined]),
    );
  });

  it('is rolled back if the reply to its delete is lost and the run is then canceled @quick', async () => {
    const relay = await startRelay({ target: new URL(server.url).host });
    const cancel = new AbortController();
    void relay.dropRepliesAfter('STREAM.DELETE.ORDERS').then(() => cancel.abort());
    try {
      const result = await replace(relay.url, cancel.signal);
      assert.deepEqual([result?.outcome, result?.replaced?.now], ['cancelled', 'putBack'], JSON.stringify(result));
      assert.deepEqual(await readOrdersStream(), original);
    } finally {
      await relay.cut();
    }
  });

  it('is reported with its safety backup, and not as unchanged, if another client deletes it', async () => {
    let deletion: Promise<unknown> | undefined;
    const errors: string[] = [];
    const result = await replace(server.url, new AbortController().signal, async (event) => {
      // The first verification follows the safety backup.
      if (event.kind === 'progress' && event.progress.phase === 'verify')
        await (deletion ??= deleteStream(server.url, 'ORDERS'));
      if (event.kind === 'message' && event.level === 'error') errors.push(event.text);
    });
    const { now, savedIn = '' } = result?.replaced ?? {};
    assert.deepEqual([result?.outcome, result?.error?.code, now], ['failed', 'streamNotFound', 'unknown']);
    assert.deepEqual(errors, [`${result?.error?.message} Its safety backup is ${savedIn}`]);
    await runRestore(restoreRequest(plainSettings(server.url), savedIn));
    assert.deepEqual((await readOrdersStream()).messages, original.messages);
  });
});
