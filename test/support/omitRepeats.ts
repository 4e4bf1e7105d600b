// The runner preloads this file for the server tests, unless it runs the whole matrix.
import assert from 'node:assert/strict';
import type { Context, RootHookObject, Test } from 'mocha';
import {
  findQuickRepeats,
  findRepeats,
  groupByCase,
  isTaggedQuick,
  serverFileNameOf,
  type MatrixTest,
} from './serverMatrix';

const isQuickTier = process.env['JETSTREAM_TEST_TIER'] === 'quick';

/** The remaining tests of each case that has lost a repeat. */
const reducedCases: Test[][] = [];

export const mochaHooks: RootHookObject = { beforeAll: omitRepeats, afterAll: assertEveryCaseRan };

/** Removes the repeats from their suites. Mocha runs no hook of a suite without tests, so their servers do not start. */
function omitRepeats(this: Context): void {
  const tests: (MatrixTest & { test: Test })[] = [];
  this.runnable().parent?.eachTest((test) =>
    tests.push({ test, file: serverFileNameOf(test.file ?? ''), fullTitle: test.fullTitle() }),
  );
  for (const group of groupByCase(isQuickTier ? tests.filter(isTaggedQuick) : tests)) {
    const repeats = (isQuickTier ? findQuickRepeats : findRepeats)(group);
    for (const { test } of repeats) test.parent?.tests.splice(test.parent.tests.indexOf(test), 1);
    if (repeats.length > 0 && repeats.length < group.length)
      reducedCases.push(group.filter((each) => !repeats.includes(each)).map(({ test }) => test));
  }
}

function assertEveryCaseRan(): void {
  const skipped = reducedCases.filter((tests) => tests.every((test) => test.isPending()));
  const titles = skipped.map(([test]) => test?.fullTitle()).join('\n');
  const advice = isQuickTier
    ? 'Tag them " @quick" only on the versions to which they apply'
    : 'Add " @versions" to their titles';
  assert.ok(skipped.length === 0, `These cases ran on no server. ${advice}:\n${titles}`);
}
