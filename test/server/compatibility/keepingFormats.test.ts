import assert from 'node:assert/strict';
import { join } from 'node:path';
import { extract } from 'tar';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { repositoryRoot } from '../../support/servers/tools';

// Never regenerate this fixture. `main` has an encrypted reduced chain and erasure, `plain` a readable erasure, and `rewritten`
// is a copy of all sets of `main`.
const fixture = join(repositoryRoot, 'test', 'fixtures', 'keeping.tar.gz');

describe('stored reduced sets, erasures and rewritten sets', () => {
  const site = useKeepingSite();

  for (const location of ['main', 'plain', 'rewritten'])
    it(`restore from the location ${location}${location === 'main' ? ' @quick' : ''}`, async () => {
      await extract({ file: fixture, cwd: site.folder() });
      const flags = ['--directory', location, '--identity', 'old.key', '--yes'];
      await site.run(0, 'restore', site.listSets(location).at(-2)!, '--stream', 'PAY', ...flags);
      assert.deepEqual(await site.count('PAY'), { 'pay.c8': 30 });
      if (location === 'plain') return;
      await site.run(0, 'restore', '--stream', 'OLD', ...flags);
      assert.deepEqual(await site.count('OLD'), { 'old.a': 21 });
    });
});
