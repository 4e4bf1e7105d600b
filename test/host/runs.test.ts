import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { BackupError, identifyProcess } from '../../src/engine';
import { reportInterruptedRestores } from '../../src/extension/commands/interrupted/reportInterruptedRestores';
import { runSequentially } from '../../src/extension/services/runs/cancellation';
import { Runner } from '../../src/extension/services/runs/runner';
import { Settings } from '../../src/extension/services/settings';
import { Log } from '../../src/extension/ui/log';
import { runtime } from '../support/engine/engineRun';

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

describe('the report of a restore that a reload has interrupted', () => {
  it('does not connect to a context that runs a credential program', async () => {
    const owner = { ...identifyProcess(), pid: spawnSync('git', ['--version']).pid };
    const steps = [{ kind: 'restore', source: __dirname, streams: ['ORDERS'], existing: 'fail' }];
    const note = { context: 'prod', owner, steps, existingSteps: [], lastSequences: { ORDERS: '1' } };
    const prompts: string[] = [];
    const services = {
      runningRestores: { interrupted: [note], has: () => true, forget: () => Promise.resolve() },
      contexts: { canAutoConnect: () => Promise.resolve(false) },
      connections: { useAutomatically: () => assert.fail('connected') },
      operations: { reload: () => Promise.resolve(), interrupted: [], running: [] },
      notifier: { prompt: (text: string) => prompts.push(text) },
    };
    await reportInterruptedRestores(services as never, () => undefined);
    assert.match(prompts.join(), /The restore into prod was interrupted\. Some of its streams may be unfinished/);
  });
});
