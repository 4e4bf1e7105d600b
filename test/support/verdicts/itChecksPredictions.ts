import assert from 'node:assert/strict';
import type { Test } from 'mocha';
import { fieldsOf } from '../../../src/engine/config/fields/knownFields';
import { isFieldSupported } from '../../../src/engine/config/fields/serverFields';
import type { ConfigurationKind } from '../../../src/engine/results/configurationResults';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { ConnectionSettings } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { consumerCases } from './consumerCases';
import { doesServerReply, findUnexpectedMismatches } from './knownDifferences';
import { PredictionChecker, type Mismatch } from './predictionChecker';
import { discoverServerFields } from './serverFields';
import { streamCases } from './streamCases';

/** All test cases. {@link PredictionChecker} identifies each case by its index in this list. */
export const verdictCases = [...streamCases, ...consumerCases];

/**
 * Defines tests that check a plan's predictions against any JetStream server: every field that the server supports has
 * a case, and the server handles each change as predicted. The last test appends to its title how many rejections were
 * predicted by server validation and how many by local rules.
 *
 * @param settings Called when each test starts.
 * @param onChecked Called after all cases have run, even if there were mismatches.
 */
export function itChecksPredictions(
  settings: () => ConnectionSettings,
  onChecked?: (checker: PredictionChecker) => void,
): void {
  for (const kind of ['stream', 'consumer'] as const) {
    it(`cover exactly the ${kind} fields that the server supports`, async () => {
      await withApi(settings(), async ({ connection, rules: { version } }) => {
        const found = await discoverServerFields(connection, version, kind);
        assert.ok(found.length >= 25, `only ${found.join(', ')}`);
        assert.deepEqual(found, listSupportedTableFields(kind, version));
        const tested = new Set(verdictCases.filter((each) => each.kind === kind).map(({ field }) => field));
        const untested = found.filter((field) => !tested.has(field));
        assert.deepEqual(untested, [], 'fields without a change to test');
      });
    });
  }

  it('match the behavior of the server', async function () {
    await withApi(settings(), async (api) => {
      const checker = new PredictionChecker(api);
      const indexedCases = verdictCases
        .map((each, number) => ({ each, number }))
        .filter(({ each }) => doesServerReply(checker.server, each));
      const concurrentCases = indexedCases.filter(({ each }) => each.alone !== true);
      await inParallel(concurrentCases, 16, ({ each, number }) => checker.checkCase(each, number));
      for (const { each, number } of indexedCases) if (each.alone === true) await checker.checkCase(each, number);
      const { tried, refusedByServer, refusedByRule } = checker.counts;
      const summary = `${tried} requests, ${refusedByServer} refused by its answer and ${refusedByRule} by a rule`;
      (this.test as Test).title += `: ${summary}`;
      assert.ok(tried >= verdictCases.length, summary);
      onChecked?.(checker);
      const mismatches = findUnexpectedMismatches(checker.mismatches, checker.server);
      if (mismatches.length > 0) assert.fail(`${mismatches.length} mismatches:\n${formatMismatches(mismatches)}`);
    });
  });
}

async function withApi<T>(settings: ConnectionSettings, body: (api: JetStreamApi) => Promise<T>): Promise<T> {
  const connection = await connectForRun(settings, new AbortController().signal);
  try {
    const api = await JetStreamApi.open(connection);
    // If the client connects through another server, only stream info reveals the exact version. This stream listens on
    // no subjects and is kept until the end. A server removes the account folder shortly after its last stream is
    // deleted, and creating a stream at that moment fails (10049).
    await api.createStream({ name: 'FIRST', sources: [{ name: 'NONE' }] });
    try {
      await api.detectLeaderVersions((await api.listStreams()).streams);
      return await body(api);
    } finally {
      await api.deleteStream('FIRST');
    }
  } finally {
    await connection.close();
  }
}

function listSupportedTableFields(kind: ConfigurationKind, version: string): string[] {
  return Object.entries(fieldsOf(kind))
    .flatMap(([name, field]) => (isFieldSupported(field, version) ? [name] : []))
    .sort();
}

function formatMismatches(mismatches: Mismatch[]): string {
  return mismatches
    .map(
      ({ field, change, predicted, found }) =>
        `${field}: ${change.slice(0, 1500)}\n    predicted: ${predicted}\n    found:     ${found}`,
    )
    .join('\n');
}
