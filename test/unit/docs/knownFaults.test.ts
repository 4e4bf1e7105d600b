import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as ListTests from '../../../scripts/testRun/listTests.mjs';
import { isServerVersionAtLeast, minorVersionOf } from '../../../src/engine/util/serverVersion';
import { knownRaces } from '../../compare/knownRaces';
import { scriptModule } from '../../support/scriptModule';
import { findRepeats, groupByCase, serverFileNameOf } from '../../support/serverMatrix';
import { repositoryRoot } from '../../support/servers/tools';

/**
 * An entry of knownFaults.json. Its key names the fault. If a user may have to act, the key is the bold name of a row in
 * the manual, without the period. Any other entry describes its fault itself.
 */
interface FaultTest {
  /** The circumstances and effects that the name omits. */
  details?: string;
  /** The affected versions of nats-server, in the manual's notation. Present only if the manual has no row for the fault. */
  versions?: string;
  /** What the product does about the fault. */
  workaround?: string;
  suite: 'unit' | 'server';
  /** A regular expression that matches the full title of the test. Pass it to `npm test -- --<suite> --grep`. */
  grep: string;
  /** Server versions on which the test was seen to fail with our workaround removed. */
  failsWithoutWorkaroundOn?: string[];
  /** Server versions on which the fault itself was measured. */
  demonstratedOn?: string[];
  /** Server versions on which the test avoids a fault that has no workaround. The test does not assert the fault. */
  toleratedOn?: string[];
  /** For each minor version that has a fix, the oldest release that is known to contain it. */
  fixedIn?: string[];
}

/** Returns whether a fault was seen on the minor version of a release, and is not known to be fixed in that release. */
function hasFault({ failsWithoutWorkaroundOn, demonstratedOn, fixedIn = [] }: FaultTest, version: string): boolean {
  const minor = minorVersionOf(version);
  const isSameMinor = (other: string) => minorVersionOf(other) === minor;
  const fix = fixedIn.find(isSameMinor);
  const isFixed = fix !== undefined && isServerVersionAtLeast(version, minor, Number(fix.split('.')[2]));
  return !isFixed && (failsWithoutWorkaroundOn ?? demonstratedOn ?? []).some(isSameMinor);
}

const read = (path: string) => readFileSync(join(repositoryRoot, path), 'utf8');

describe('the documentation of NATS faults', () => {
  const faultTests = JSON.parse(read('test/unit/docs/knownFaults.json')) as Record<string, FaultTest>;

  it('lists the faults that knownFaults.json does not describe, and the races that the comparison excuses', () => {
    const names = read('docs/reference/known-faults.md')
      .split('\n')
      .filter((line) => line.startsWith('|') && !/^\| (Fault|-+) +\|/.test(line))
      .map((row) => /^\| \*\*(.+?)\.\*\*/.exec(row)?.[1] ?? row);
    assert.ok(names.length > 0);
    const races = knownRaces.map(({ row }) => row.replace(/\.$/, ''));
    const undescribed = Object.keys(faultTests).filter((name) => faultTests[name]?.versions === undefined);
    assert.deepEqual(names.sort(), [...undescribed, ...races].sort());
  });

  it('has an existing test for every fault @full', async () => {
    const { listTests } = await scriptModule<typeof ListTests>('testRun/listTests.mjs');
    const [unit, server] = await Promise.all([listTests('unit'), listTests('server')]);
    const tests = { unit, server };
    const faultsWithoutTest = Object.entries(faultTests).filter(
      ([, { suite, grep }]) => !tests[suite].some(({ fullTitle }) => new RegExp(grep).test(fullTitle)),
    );
    assert.deepEqual(faultsWithoutTest, []);
  });

  it('has its tests in the full tier on a server that has the fault @full', async () => {
    const { listTests } = await scriptModule<typeof ListTests>('testRun/listTests.mjs');
    const tests = (await listTests('server')).map(({ file, fullTitle }) => ({
      file: serverFileNameOf(file),
      fullTitle,
    }));
    const repeats = new Set(groupByCase(tests).flatMap(findRepeats));
    const omitted = Object.entries(faultTests).filter(([, fault]) => {
      const showing = tests.filter(
        ({ fullTitle }) =>
          new RegExp(fault.grep).test(fullTitle) &&
          fullTitle.match(/\b2\.\d+\.\d+\b/g)?.some((version) => hasFault(fault, version)),
      );
      // A title without a version stands for a pinned server, which is enough until the fault is fixed.
      const needsVersion = showing.length > 0 || fault.fixedIn !== undefined;
      return needsVersion && showing.every((test) => repeats.has(test));
    });
    assert.deepEqual(omitted, []);
  });
});
