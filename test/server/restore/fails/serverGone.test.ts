import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { StorageType } from 'nats';
import { backup } from '../../../../src/engine/jobs/backup/backup';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { RestorePlan } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { ServerWatch } from '../../../../src/engine/jobs/server/serverWatch';
import { inParallel } from '../../../../src/engine/util/async/inParallel';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../../support/engine/engineRun';
import { startNatsServer, withNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';
const names = Array.from({ length: 40 }, (_, index) => `S${String(index).padStart(2, '0')}`);
/** Timeout for an unreachable server. Shorter than the default to keep the test fast. */
const unreachableTimeoutMs = 4000;
const neverAborted = new AbortController().signal;

describe('an operation on 40 streams', () => {
  let folder: string;
  let set: string;
  let server: NatsServer;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'jetstream-backup-gone-'));
    set = await withNatsServer({ version }, async ({ url }) => {
      await createStreams(url);
      return (await runBackup(backupRequest(plainSettings(url), folder))).result.directory ?? '';
    });
  });
  after(() => rmSync(folder, { recursive: true, force: true }));
  beforeEach(async () => {
    server = await startNatsServer({ version });
  });
  afterEach(() => server.stop());

  const plan = async () =>
    (await finishRun((ctx) => planRestore(restoreRequest(plainSettings(server.url), set), ctx))).result;
  const startRestore = (planned: RestorePlan) => (ctx: OperationContext) =>
    restore(
      restoreRequest(plainSettings(server.url), set, { confirmedDeletions: names, serverAwayMs: unreachableTimeoutMs }),
      planned,
      ctx,
    );

  it('stops and reports each remaining stream as not started if the server is killed during a restore', async () => {
    const planned = await plan();
    const runResult = await interruptAfterThreeStreams(startRestore(planned), () => server.signal('SIGKILL'));
    const restoredCount = runResult.streams.filter(({ outcome }) => outcome === 'restored').length;
    assert.ok(restoredCount >= 3 && restoredCount < 40, `${restoredCount} were restored`);
    const unstartedStreams = runResult.streams.slice(-20);
    for (const { name, error, leftBehind } of unstartedStreams) {
      assert.equal(error?.code, 'connectionLost');
      assert.match(error.message, new RegExp(`${name} was not started: .* stopped responding`));
      assert.equal(leftBehind, 'nothing');
    }
  });

  it('can be canceled during a restore if the server hangs', async () => {
    const planned = await plan();
    const cancel = new AbortController();
    const runResult = await interruptAfterThreeStreams(
      startRestore(planned),
      () => {
        server.signal('SIGSTOP');
        cancel.abort();
      },
      cancel.signal,
    );
    assert.equal(runResult.streams.at(-1)?.outcome, 'cancelled');
  });

  it('can be canceled during a backup if the server hangs', async () => {
    // Use large streams, because small ones would all be in progress concurrently.
    await createStreams(server.url, 300_000);
    const cancel = new AbortController();
    const runResult = await interruptAfterThreeStreams(
      (ctx) => backup(backupRequest(plainSettings(server.url), join(folder, 'more')), ctx),
      () => {
        server.signal('SIGSTOP');
        cancel.abort();
      },
      cancel.signal,
    );
    assert.equal(runResult.streams.at(-1)?.outcome, 'cancelled');
  });
});

/**
 * Tests that all streams of a run share one check for an unreachable server. A separate timeout for each stream would
 * add up to minutes.
 */
describe('ServerWatch with an unresponsive server', () => {
  let server: NatsServer;
  beforeEach(async () => {
    server = await startNatsServer({ version });
    mock.timers.enable({ apis: ['setInterval', 'setTimeout'] });
  });
  afterEach(async () => {
    mock.timers.reset();
    await server.stop();
  });

  /** Advances the mocked timers by `milliseconds`, independently of machine load. */
  async function advanceTimers(milliseconds: number): Promise<void> {
    for (let passed = 0; passed < milliseconds; passed += 100) {
      mock.timers.tick(100);
      await turn();
    }
  }

  it('drops the connection within 2 s of a cancellation, and otherwise after 20 s', async () => {
    const cancel = new AbortController();
    const [canceledWatch, uncanceledWatch] = await Promise.all(
      [cancel.signal, neverAborted].map((signal) =>
        ServerWatch.connect({ settings: plainSettings(server.url) }, signal),
      ),
    );
    assert.ok(canceledWatch && uncanceledWatch);
    const getConnectionErrorCodes = () =>
      [canceledWatch, uncanceledWatch].map(({ connection }) => connection.lostReason?.code);
    server.signal('SIGSTOP');
    cancel.abort();
    await advanceTimers(1900);
    assert.deepEqual(getConnectionErrorCodes(), ['cancelled', undefined]);
    await advanceTimers(17_000);
    assert.deepEqual(getConnectionErrorCodes(), ['cancelled', undefined]);
    await advanceTimers(3000);
    assert.deepEqual(getConnectionErrorCodes(), ['cancelled', 'connectionLost']);
    await assert.rejects(uncanceledWatch.waitUntilReachable('The next stream'), /The next stream was not started/);
  });
});

/** Calls `action` once three streams are done, and returns the result of the run. */
async function interruptAfterThreeStreams<T>(
  start: (ctx: OperationContext) => Promise<T>,
  action: () => void,
  signal?: AbortSignal,
): Promise<T> {
  let hasTriggered = false;
  const { result } = await finishRun(start, signal, (event) => {
    if (hasTriggered || event.kind !== 'progress' || event.progress.streamsDone < 3) return;
    hasTriggered = true;
    action();
  });
  return result;
}

async function createStreams(url: string, bytes = 1): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await inParallel(names, 8, async (name) => {
      await jsm.streams.add({ name, subjects: [`${name}.*`], storage: StorageType.File });
      await nc.jetstream().publish(`${name}.1`, randomBytes(bytes));
    });
  });
}
