import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import type * as Binaries from '../../../scripts/tools/binary.mjs';
import { scriptModule } from '../../support/scriptModule';
import { useTempDir } from '../../support/disk/tempDir';

/** Node is the only binary with a known version that exists on every machine that runs these tests. */
const node = {
  name: 'node',
  version: process.versions.node,
  variable: 'JETSTREAM_TEST_NODE',
  release: { url: '', sums: '' },
  goPackage: '',
};

describe('getBinary', () => {
  const temp = useTempDir();
  const path = process.env['PATH'];
  afterEach(() => {
    process.env['PATH'] = path;
    delete process.env[node.variable];
  });

  const getNode = async () => (await scriptModule<typeof Binaries>('tools/binary.mjs')).getBinary(node);

  it('returns the absolute path of the binary on PATH and skips a shim script with the same name', async () => {
    mkdirSync(temp('shims'));
    writeFileSync(temp('shims', 'node'), `#!/bin/sh\nexec "${process.execPath}" "$@"\n`, { mode: 0o755 });
    process.env['PATH'] = ['', 'relative', temp('shims'), dirname(process.execPath), path].join(delimiter);
    assert.equal(await getNode(), process.execPath);
  });

  it('returns an absolute path if the environment variable names a command on PATH', async () => {
    process.env['PATH'] = [dirname(process.execPath), path].join(delimiter);
    process.env[node.variable] = 'node';
    assert.equal(await getNode(), process.execPath);
  });
});
