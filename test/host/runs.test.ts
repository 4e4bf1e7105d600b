import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { Memento } from 'vscode';
import { BackupError, identifyProcess, type StreamInfo, type StreamListing } from '../../src/engine';
import { reportInterruptedRestores } from '../../src/extension/commands/interrupted/reportInterruptedRestores';
import { RestorePrompts } from '../../src/extension/commands/restore/restorePrompts';
import { runSequentially } from '../../src/extension/services/runs/cancellation';
import { Runner } from '../../src/extension/services/runs/runner';
import { RunningRestores, type RestoreNote } from '../../src/extension/services/runs/runningRestores';
import { Settings } from '../../src/extension/services/settings';
import { Log } from '../../src/extension/ui/log';
import type { NotificationAction } from '../../src/extension/ui/notify';
import { useTempDir } from '../support/disk/tempDir';
import { runtime } from '../support/engine/engineRun';
import { createInMemoryMemento } from '../support/vscode/extensionState';

describe('sequential operations', () => {
  const runner = new Runner(new Settings(), new Log(), runtime);
  after(() => runner.dispose());

  /** Simulates an operation that is canceled just as it finishes. */
  async function cancelAtEnd(): Promise<string> {
    await Promise.resolve();
    for (const run of runner.runs) run.cancel();
    return 'whole';
  }

  it('skip the remaining operations if one is canceled, even if it had already finished its work', async () => {
    const results: string[] = [];
    await runSequentially(['first', 'second'], async (name, token) => {
      results.push(`${name}: ${await runner.run(name, cancelAtEnd, token)}`);
    });
    assert.deepEqual(results, ['first: whole']);
  });

  it('continue after a failure and report all failures at the end', async () => {
    const started: string[] = [];
    const all = runSequentially(['first', 'second', 'third'], (name) => {
      started.push(name);
      return name === 'third' ? Promise.resolve() : Promise.reject(new BackupError('fileAccess', `No ${name}.`));
    });
    await assert.rejects(all, { code: 'fileAccess', message: 'No first. No second.' });
    assert.deepEqual(started, ['first', 'second', 'third']);
  });
});

describe('a run in a closing window', () => {
  it('continues its cleanup after the log has been disposed of', async () => {
    const log = new Log();
    const result = await new Runner(new Settings(), log, runtime).run('Restoring', async ({ emit }) => {
      log.dispose();
      emit({ kind: 'message', level: 'warning', text: 'Rolling back.' });
      return await Promise.resolve('rolled back');
    });
    assert.equal(result, 'rolled back');
  });
});

describe('the report of a restore that a reload has interrupted @quick', () => {
  const unreachable = () => Promise.reject(new BackupError('connectionRefused', 'No server.'));
  const listingOf = (fields: Partial<StreamListing>) => () =>
    Promise.resolve({ streams: [], missing: [], offline: [], ...fields });
  const temp = useTempDir();
  let storage: Memento;

  beforeEach(async () => {
    const owner = { ...identifyProcess(), pid: spawnSync('git', ['--version']).pid };
    const steps = [{ kind: 'restore', source: __dirname, streams: ['ORDERS'], existing: 'fail' }];
    // This is a note as 0.9.0 stores it.
    const note = { id: '1', context: 'prod', owner, steps, existingSteps: [], lastSequences: { ORDERS: '1' } };
    storage = createInMemoryMemento();
    await storage.update('jetstream.runningRestores', [note]);
  });

  /** Starts a window, and returns its notification. Without `listStreams`, the context may not connect automatically. */
  async function start(listStreams?: () => Promise<unknown>, contexts = ['prod']) {
    let prompt: { text: string; actions: NotificationAction[] } | undefined;
    const services = {
      runningRestores: new RunningRestores(storage, temp()),
      contexts: {
        canAutoConnect: () => Promise.resolve(listStreams !== undefined),
        list: () => Promise.resolve({ entries: contexts.map((name) => ({ name })) }),
      },
      connections: { useAutomatically: listStreams ?? (() => assert.fail('connected')) },
      operations: { reload: () => Promise.resolve(), recordListing: () => undefined, interrupted: [], running: [] },
      notifier: { prompt: (text: string, ...actions: NotificationAction[]) => (prompt = { text, actions }) },
    };
    await reportInterruptedRestores(services as never, () => undefined);
    return prompt;
  }

  it('does not connect to a context that runs a credential program', async () => {
    const { text = '' } = (await start()) ?? {};
    assert.match(text, /The restore into prod was interrupted\. Some of its streams may be unfinished/);
  });

  it('is repeated until its streams have been restored', async () => {
    assert.ok(await start(unreachable));
    assert.ok(await start(listingOf({ missing: ['ORDERS'] })));
    assert.ok(await start(listingOf({})));
    assert.ok(await start(listingOf({})));
    const restored = { config: { name: 'ORDERS' }, state: { lastSeq: 1n } } as StreamInfo;
    assert.equal(await start(listingOf({ streams: [restored] })), undefined);
    assert.equal(await start(unreachable), undefined);
  });

  it('is not repeated for a stream that a confirmed review has skipped, unless it rejects publishers', async () => {
    const skip = async (closed: string[]) => {
      const runningRestores = new RunningRestores(storage, temp());
      const services = { runningRestores, operations: { closedStreamsOf: () => new Set(closed) } };
      const screen = { show: ({ run }: { run: (approved: object) => Promise<unknown> }) => run({ updates: [] }) };
      const writes = { assertWritable: () => undefined };
      const prompts = new RestorePrompts(services as never, {} as never, screen as never, {} as never, writes as never);
      await prompts.restoreInto('prod', [], { steps: runningRestores.interrupted[0]?.steps });
    };
    await skip(['ORDERS']);
    assert.ok(await start(unreachable));
    await skip([]);
    assert.equal(await start(unreachable), undefined);
  });

  it('is left out if the run has replaced all its streams', async () => {
    const [note] = storage.get<RestoreNote[]>('jetstream.runningRestores', []);
    await storage.update('jetstream.runningRestores', [{ ...note, steps: [], existingSteps: note?.steps }]);
    writeFileSync(temp('1.txt'), 'ORDERS');
    assert.ok(await start(unreachable), 'an incomplete line does not count');
    writeFileSync(temp('1.txt'), 'ORDERS\n');
    assert.equal(await start(unreachable), undefined);
  });

  it('is not repeated after it has been dismissed', async () => {
    const { actions = [] } = (await start(listingOf({}))) ?? {};
    await actions.find(({ title }) => title === 'Dismiss')!.run();
    assert.equal(await start(unreachable), undefined);
  });

  it('is not repeated if its context has been removed', async () => {
    assert.ok(await start(unreachable, []));
    assert.equal(await start(unreachable), undefined);
  });
});
