import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../support/servers/tools';
import { runWindowsNode, windowsNodeVersions } from './wine';

const version = windowsNodeVersions.at(-1) ?? '';
const processCount = 2;
/** Each unit test has its own timeout. Together, they can take over 20 minutes while the full tier shares the CPUs. */
const timeoutMs = 3_600_000;

describe(`the unit tests on Node.js ${version} for Windows`, () => {
  it('pass', async () => {
    const folder = join('out', 'test', 'unit');
    const files = readdirSync(join(repositoryRoot, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.test.js'))
      .sort()
      .map((file) => join(folder, file));
    const mocha = ['node_modules/mocha/bin/mocha.js', '--no-config', '--timeout', '600000', '--reporter', 'dot'];
    // File operations are slow under Wine, so the tests of the full tier would take more than ten minutes.
    const quickTier = ['--grep', '@full', '--invert'];
    const runs = await Promise.all(
      Array.from({ length: processCount }, (_, share) => {
        const ownFiles = files.filter((_, index) => index % processCount === share);
        return runWindowsNode(version, [...mocha, ...quickTier, ...ownFiles], { cwd: repositoryRoot });
      }),
    );
    const output = runs.map(({ out, log }) => out + log).join('\n');
    for (const { code, out } of runs) {
      assert.equal(code, 0, output);
      assert.match(out, /^ {2}[1-9]\d* passing/m, output);
    }
    const count = (kind: string) =>
      runs.reduce((sum, { out }) => sum + Number(new RegExp(`^ {2}(\\d+) ${kind}`, 'm').exec(out)?.[1] ?? 0), 0);
    console.log(`    Under Wine, ${count('passing')} unit tests passed and ${count('pending')} were skipped.`);
  }).timeout(timeoutMs);
});
