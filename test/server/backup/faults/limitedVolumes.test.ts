import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import type { BackupResult } from '../../../../src/engine';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { watchRequests } from '../../../support/servers/watchRequests';
import { createSampleStreams } from '../../../support/streams/sampleStreams';

describe('a volume with limited features', () => {
  const cleanUp = useCleanUp();
  const { folder, env, url, run, runWithJson } = useToolWithServer();
  const backUp = async () => (await runWithJson<BackupResult>(0, 'backup')).result.directory ?? '';
  beforeEach(() => createSampleStreams(url()));

  /** Makes a function fail for the folder `volume`, on every thread of the tool. */
  function failOnVolume(name: string, code: string): void {
    writeFileSync(
      folder('volume.cjs'),
      `const files = require('node:fs/promises');
      const original = files.${name};
      files.${name} = (path, ...rest) => path.startsWith(${JSON.stringify(folder('volume'))})
        ? Promise.reject(Object.assign(new Error('${code}'), { code: '${code}' }))
        : original(path, ...rest);`,
    );
    env['NODE_OPTIONS'] = `--require ${JSON.stringify(folder('volume.cjs'))}`;
  }

  it('gets a good copy if it cannot set file times', async () => {
    const set = await backUp();
    failOnVolume('utimes', 'EPERM');
    await run(0, 'copy', set, 'volume');
    for (const command of ['status', 'verify']) await run(0, command, '--directory', 'volume');
  });

  it('is rejected before any snapshot if it cannot rename', async () => {
    const set = await backUp();
    failOnVolume('rename', 'ENOSYS');
    const { subjects, connection } = cleanUp(await watchRequests(url()), (each) => each.connection.close());
    for (const args of [
      ['backup', '--directory'],
      ['copy', set],
    ])
      assert.match((await run(1, ...args, 'volume')).log, /cannot be renamed there.*s3:\/\//);
    await connection.flush();
    assert.doesNotMatch(subjects.join(), /SNAPSHOT/);
    assert.doesNotMatch(readdirSync(folder(), { recursive: true }).join(), /partial/);
  });
});
