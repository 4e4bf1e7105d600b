import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { repositoryRoot } from '../../support/servers/tools';

const scripts = join(repositoryRoot, 'scripts');
const urlOf = (script: string) => JSON.stringify(pathToFileURL(join(scripts, script)).href);

describe('an interrupted test runner @full', () => {
  const temp = useTempDir();

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`leaves no process or temporary folder behind after ${signal}`, async function () {
      if (process.platform === 'win32') this.skip();
      // Simulate a click test, in which the test process starts a server in a separate process group.
      writeFileSync(
        temp('test.cjs'),
        `const server = require('node:child_process').spawn('sleep', ['600'], { detached: true, stdio: 'ignore' });
        const started = { pids: [process.ppid, process.pid, server.pid], folder: require('node:os').tmpdir() };
        require('node:fs').writeFileSync(${JSON.stringify(temp('started.json'))}, JSON.stringify(started));`,
      );
      writeFileSync(
        temp('runner.mjs'),
        `import { useScratchFolder } from ${urlOf('testRun/scratchFolder.mjs')};
        import { runProgram } from ${urlOf('tools/runProgram.mjs')};
        useScratchFolder();
        await runProgram(process.execPath, [${JSON.stringify(temp('test.cjs'))}]);`,
      );
      writeFileSync(
        temp('launcher.mjs'),
        `import { launch } from ${urlOf('launch.mjs')};
        await launch(${JSON.stringify(relative(scripts, temp('runner.mjs')))});`,
      );
      const launcher = spawn(process.execPath, [temp('launcher.mjs')], { stdio: 'inherit' });
      const { pids, folder } = await eventually(
        () => JSON.parse(readFileSync(temp('started.json'), 'utf8')) as { pids: number[]; folder: string },
      );
      assert.ok(existsSync(folder));

      launcher.kill(signal);

      assert.deepEqual(await once(launcher, 'exit'), [130, null]);
      assert.equal(existsSync(folder), false);
      for (const pid of pids) await eventually(() => assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' }));
    });
  }
});
