import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type * as Alone from '../../../scripts/tools/alone.mjs';
import type * as ProcessTree from '../../../scripts/tools/processTree.mjs';
import { eventually } from '../../support/eventually';
import { scriptModule } from '../../support/scriptModule';
import { useTempDir } from '../../support/disk/tempDir';
import { skipUnderWine } from '../../support/skipUnderWine';

describe('killTree', () => {
  it('kills a process and its descendants, including one in a separate process group @full', async function () {
    skipUnderWine(this, 'taskkill /T');
    const { killTree } = await scriptModule<typeof ProcessTree>('tools/processTree.mjs');
    const keepAliveCode = 'setInterval(() => {}, 1000)';
    const script = `
      const { spawn } = require('node:child_process');
      console.log(spawn(process.execPath, ['-e', '${keepAliveCode}'], { detached: true, stdio: 'ignore' }).pid);
      ${keepAliveCode}`;
    const program = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] });
    const [line] = (await once(program.stdout, 'data')) as [Buffer];
    const ended = once(program, 'exit');
    killTree(program.pid);
    await eventually(() => assert.throws(() => process.kill(Number(line), 0), { code: 'ESRCH' }));
    assert.deepEqual(await ended, process.platform === 'win32' ? [1, null] : [null, 'SIGKILL']);
  });
});

describe('cross-process lock', () => {
  const temp = useTempDir();
  const originalCacheFolder = process.env['JETSTREAM_BACKUP_CACHE'];
  beforeEach(() => {
    process.env['JETSTREAM_BACKUP_CACHE'] = temp();
  });
  afterEach(() => {
    if (originalCacheFolder === undefined) delete process.env['JETSTREAM_BACKUP_CACHE'];
    else process.env['JETSTREAM_BACKUP_CACHE'] = originalCacheFolder;
  });

  it('runs callers one at a time and takes over the lock of an exited process', async () => {
    const { alone } = await scriptModule<typeof Alone>('tools/alone.mjs');
    const exitedProcess = spawn(process.execPath, ['-e', ''], { stdio: 'ignore' });
    await once(exitedProcess, 'exit');
    writeFileSync(temp('build.lock'), String(exitedProcess.pid));
    const events: string[] = [];
    const work = async () => {
      events.push('begins');
      await new Promise((resolve) => setImmediate(resolve));
      events.push('ends');
    };
    await Promise.all([alone('build', work), alone('build', work)]);
    assert.deepEqual(events, ['begins', 'ends', 'begins', 'ends']);
  });
});
