import assert from 'node:assert/strict';
import type { Test } from 'mocha';
import { fieldsOf } from '../../../src/engine/config/fields/knownFields';
import { isKnown } from '../../../src/engine/config/fields/serverFields';
import type { ConfigurationKind } from '../../../src/engine/configurationResults';
import { connectForRun } from '../../../src/engine/jobs/run/connectForRun';
import type { ConnectionSettings } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { inParallel } from '../../../src/engine/util/inParallel';
import { consumerCases } from './consumerCases';
import { getsAnswer, unknownDifferences } from './knownDifferences';
import { VerdictProof, type Mismatch } from './proveVerdicts';
import { fieldsKnownTo } from './serverFields';
import { streamCases } from './streamCases';

/** All test cases. {@link VerdictProof} identifies each case by its index in this list. */
export const verdictCases = [...streamCases, ...consumerCases];

/**
 * Defines tests that check a plan's predictions against any JetStream server: every field that the server supports has
 * a case, and the server handles each change as predicted. The last test appends to its title how many rejections were
 * predicted by server validation and how many by local rules.
 *
 * @param settings Called when each test starts.
 * @param whenProved Called after all cases have run, even if there were mismatches.
 */
export function itProvesVerdicts(settings: () => ConnectionSettings, whenProved?: (proof: VerdictProof) => void): void {
  for (const kind of ['stream', 'consumer'] as const) {
    it(`cover exactly the ${kind} fields that the server supports`, async () => {
      await connected(settings(), async ({ connection, rules: { version } }) => {
        const found = await fieldsKnownTo(connection, version, kind);
        assert.ok(found.length >= 25, `only ${found.join(', ')}`);
        assert.deepEqual(found, knownByTable(kind, version));
        const tested = new Set(verdictCases.filter((each) => each.kind === kind).map(({ field }) => field));
        const untested = found.filter((field) => !tested.has(field));
        assert.deepEqual(untested, [], 'fields without a change to test');
      });
    });
  }

  it('match the behavior of the server', async function () {
    await connected(settings(), async (api) => {
      const proof = new VerdictProof(api);
      const numbered = verdictCases
        .map((each, number) => ({ each, number }))
        .filter(({ each }) => getsAnswer(proof.server, each));
      const together = numbered.filter(({ each }) => each.alone !== true);
      await inParallel(together, 16, ({ each, number }) => proof.prove(each, number));
      for (const { each, number } of numbered) if (each.alone === true) await proof.prove(each, number);
      const { tried, refusedByServer, refusedByRule } = proof.counted;
      const figures = `${tried} requests, ${refusedByServer} refused by its answer and ${refusedByRule} by a rule`;
      (this.test as Test).title += `: ${figures}`;
      assert.ok(tried >= verdictCases.length, figures);
      whenProved?.(proof);
      const mismatches = unknownDifferences(proof.mismatches, proof.server);
      if (mismatches.length > 0) assert.fail(`${mismatches.length} mismatches:\n${table(mismatches)}`);
    });
  });
}

async function connected<T>(settings: ConnectionSettings, body: (api: JetStreamApi) => Promise<T>): Promise<T> {
  const connection = await connectForRun(settings, new AbortController().signal);
  try {
    const api = await JetStreamApi.open(connection);
    // Behind another server, only stream info reveals the exact version. This stream listens on no subjects and is kept
    // until the end. A server removes the account folder shortly after its last stream is deleted, and creating a
    // stream at that moment fails (10049).
    await api.createStream({ name: 'FIRST', sources: [{ name: 'NONE' }] });
    try {
      await api.hearLeaders((await api.listStreams()).streams);
      return await body(api);
    } finally {
      await api.deleteStream('FIRST');
    }
  } finally {
    await connection.close();
  }
}

function knownByTable(kind: ConfigurationKind, version: string): string[] {
  return Object.entries(fieldsOf(kind))
    .flatMap(([name, field]) => (isKnown(field, version) ? [name] : []))
    .sort();
}

function table(mismatches: Mismatch[]): string {
  return mismatches
    .map(
      ({ field, change, foreseen, found }) =>
        `${field}: ${change.slice(0, 1500)}\n    foreseen: ${foreseen}\n    found:    ${found}`,
    )
    .join('\n');
}
