import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import module from 'node:module';
import { useTool } from '../../support/engine/useTool';

describe("the tool's cache of compiled code", () => {
  const { env, folder, run } = useTool();
  const cache = () => folder('.cache', 'jetstream-backup', 'code');
  beforeEach(function () {
    if (!('enableCompileCache' in module) || process.platform === 'win32') this.skip();
    delete env['NODE_COMPILE_CACHE'];
  });

  it('is private @quick', async () => {
    await run(6, 'status');
    assert.equal(statSync(cache()).mode & 0o777, 0o700);
    assert.notDeepEqual(readdirSync(cache()), []);
  });

  it('is not used in a folder that others can write to @quick', async () => {
    mkdirSync(folder('.cache'));
    chmodSync(folder('.cache'), 0o777);
    await run(6, 'status');
    assert.equal(existsSync(cache()), false);
  });
});
