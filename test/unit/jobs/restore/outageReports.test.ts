import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { BackupError, type ErrorCode } from '../../../../src/engine/errors';
import { assessRepair } from '../../../../src/engine/jobs/recovery/assessRepair';
import { assessRestore, isMissingAfterOutage } from '../../../../src/engine/jobs/restore/assessRestore';
import { createNotRestoredResult, createRejectedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { withoutRepeatedOutages } from '../../../../src/engine/jobs/run/operationContext';
import type { StreamRepair, VerifiedBackup } from '../../../../src/engine/results/recoveryResults';
import type { ReplacedStream, StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { neverAborted } from '../../../../src/engine/util/async/abort';
import { createContext } from '../../../support/engine/engineRun';

const folder = resolve('sets');

function fail(name: string, code: ErrorCode = 'connectionLost'): StreamRestoreResult {
  return createNotRestoredResult(createRejectedStream(name, new BackupError(code, `${code} in ${name}.`)));
}

function failReplace(name: string, now: ReplacedStream['now'], fields: Partial<ReplacedStream> = {}) {
  const isUnfinished = now === 'onlyInBackup' || now === 'unknown';
  const result: StreamRestoreResult = {
    ...fail(name),
    replaced: { now, steps: [], savedIn: join(folder, name), ...(isUnfinished && { unfinished: true }), ...fields },
    ...(isUnfinished && { steps: [{ kind: 'resolve', stream: name, resolution: 'roll-back' }] }),
  };
  return result;
}

describe('the assessment of a restore after an outage', () => {
  const assess = (...streams: StreamRestoreResult[]) => assessRestore('prod', { streams, seconds: 1 });

  it('states the cause and each state once, and keeps the step of every stream', () => {
    const { details, steps, status } = assess(
      ...['A', 'B'].map((name) => failReplace(name, 'onlyInBackup')),
      ...['C', 'D'].map((name) => failReplace(name, 'unknown')),
      ...['E', 'F'].map((name) => failReplace(name, 'putBack')),
      failReplace('G', 'asItWas'),
      failReplace('H', 'asItWas', { warnings: ['Its fence remains.'] }),
    );
    assert.deepEqual(details, [
      'An outage interrupted the restores of A, B, C, D, E, F, G and H. connectionLost in A.',
      `The original streams A and B were deleted and could not be rolled back. Their backups are in ${folder}`,
      `The replacements of C and D did not finish, and the streams may be missing or reject publishers. Their backups are in ${folder}`,
      'Streams E and F were rolled back to their previous state.',
      'The existing streams G and H are unchanged.',
      'Could not remove the temporary streams that guarded H. The next repair removes them.',
    ]);
    assert.deepEqual(
      steps?.map((step) => step.kind === 'resolve' && step.stream),
      ['A', 'B', 'C', 'D'],
    );
    assert.equal(status, 'failed');
  });

  it('keeps the timeouts apart that have different causes', () => {
    const timeOut = (name: string, text: string) => ({
      ...fail(name),
      error: { code: 'timeout' as const, message: text },
    });
    const { details } = assess(
      timeOut('ONE', 'Stream ONE has no leader.'),
      timeOut('TWO', 'Stream TWO has no leader.'),
      timeOut('THREE', 'The cluster still lists stream THREE.'),
    );
    assert.match(details.join('\n'), /of ONE and TWO\. Stream ONE has no leader[^]*still lists stream THREE/);
  });

  it('names the backup itself if the streams share it', () => {
    const savedIn = join(folder, 'set');
    const { details } = assess(...['A', 'B'].map((name) => failReplace(name, 'onlyInBackup', { savedIn })));
    assert.ok(
      details.some((each) => each.endsWith(` in ${savedIn}`)),
      details.join('\n'),
    );
  });

  it('counts a stream as remaining if its step only rolls it back', () => {
    const finished: StreamRestoreResult = {
      ...fail('B'),
      steps: [{ kind: 'resolve', stream: 'B', resolution: 'finish' }],
    };
    assert.deepEqual([failReplace('A', 'unknown'), finished].map(isMissingAfterOutage), [true, false]);
  });

  it('keeps any other error, and the only copy of a damaged stream', () => {
    const damaged = ['A', 'B'].map((name) => failReplace(name, 'onlyInBackup', { unverifiedCopy: `copy-${name}` }));
    const text = assess(...damaged, fail('C', 'diskFull'), fail('D', 'diskFull')).details.join('\n');
    for (const expected of ['copy-A', 'copy-B', 'diskFull in C', 'diskFull in D'])
      assert.ok(text.includes(expected), text);
  });
});

describe('the steps after a repair that has failed for several streams', () => {
  it('have one repair for those streams, and one for each stream that was left out', () => {
    const backup = { directory: folder } as VerifiedBackup;
    const plan = ['A', 'B', 'C', 'LEFT'].map((name): StreamRepair => {
      const action = name === 'LEFT' ? 'none' : 'restore';
      return { name, action, actionIfNamed: 'restore', reason: 'used', why: '', cautions: [], offers: [], backup };
    });
    const streams = ['A', 'B', 'C'].map((name) => fail(name));
    const { steps } = assessRepair('prod', { plan, streams, remaining: plan, gaps: [], unfinished: [], seconds: 0 });
    assert.deepEqual(steps, [
      { kind: 'repair', streams: ['A', 'B', 'C'] },
      { kind: 'repair', streams: ['LEFT'] },
    ]);
  });
});

describe('withoutRepeatedOutages', () => {
  it('logs the first warning and the first error of an outage, and every other message', () => {
    const logged: string[] = [];
    const { emit } = withoutRepeatedOutages(
      createContext(neverAborted, (event) => void (event.kind === 'message' && logged.push(event.text))),
    );
    for (const stream of ['A', 'B']) {
      emit({ kind: 'message', level: 'warning', text: `waiting ${stream}`, isOutage: true });
      emit({ kind: 'message', level: 'error', text: `lost ${stream}`, isOutage: true });
      emit({ kind: 'message', level: 'error', text: `other ${stream}` });
    }
    assert.deepEqual(logged, ['waiting A', 'lost A', 'other A', 'other B']);
  });
});
