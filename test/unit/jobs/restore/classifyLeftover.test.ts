import assert from 'node:assert/strict';
import { toPlainError, type PlainError } from '../../../../src/engine/errors';
import { classifyLeftover } from '../../../../src/engine/jobs/restore/upload/attempts/classifyLeftover';
import { readReply } from '../../../../src/engine/nats/api/apiRequest';
import type { UploadStage } from '../../../../src/engine/nats/stream/restoreStream';

describe('classifying the leftover of a failed restore', () => {
  const connectionLostError: PlainError = { code: 'connectionLost', message: '' };
  const permissionError: PlainError = { code: 'permissionDenied', message: '' };
  const rejectionError: PlainError = { code: 'serverError', message: '', serverCode: 10062 };
  const nameInUse: PlainError = { code: 'streamExists', message: '', serverCode: 10130 };
  const steps: (UploadStage | undefined)[] = [undefined, 'asked', 'accepted', 'made', 'last'];

  /** Returns one row per step, with the results for standalone V1, standalone V2 and a cluster. */
  const classifyEachStep = (failure: { error: PlainError; refusal?: PlainError }) =>
    steps.map((step) => {
      const failureAtStep = step === undefined ? failure : { ...failure, step };
      return [
        classifyLeftover(failureAtStep, 'v1', false),
        classifyLeftover(failureAtStep, 'v2', false),
        classifyLeftover(failureAtStep, 'v2', true),
      ].join(' ');
    });

  it("depends on the step that was reached and on the server's reply", () => {
    assert.deepEqual(classifyEachStep({ error: connectionLostError }), [
      'nothing nothing nothing',
      'nothing nothing unproved',
      'nothing nothing part',
      'unproved unproved part',
      'all all all',
    ]);
    assert.deepEqual(classifyEachStep({ error: rejectionError }), [
      'nothing nothing nothing',
      'nothing nothing nothing',
      'nothing nothing part',
      'part part part',
      'unproved part part',
    ]);
    assert.deepEqual(classifyEachStep({ error: connectionLostError, refusal: rejectionError })[3], 'part part part');
    assert.deepEqual(classifyEachStep({ error: permissionError })[4], 'nothing nothing part');
  });

  it('returns "nothing" at every step if another client has created a stream with the same name', () => {
    const nothing = steps.map(() => 'nothing nothing nothing');
    assert.deepEqual(classifyEachStep({ error: nameInUse }), nothing);
    assert.deepEqual(classifyEachStep({ error: connectionLostError, refusal: nameInUse }), nothing);
  });

  it('returns "nothing" if another client claimed the name between the server\'s check and the stream\'s creation', () => {
    // nats-server 2.15.2 sent this reply for 4 of 200 restores while another client created streams of the same names.
    const description = 'restore failed: error adding stream: stream name already in use, cannot restore (10130)';
    const reply = Buffer.from(JSON.stringify({ error: { code: 500, err_code: 10062, description } }));
    assert.throws(
      () => readReply(reply, 'Restoring stream ORDERS'),
      (thrown) => {
        const nothing = steps.map(() => 'nothing nothing nothing');
        assert.deepEqual(classifyEachStep({ error: toPlainError(thrown) }), nothing);
        assert.deepEqual(classifyEachStep({ error: connectionLostError, refusal: toPlainError(thrown) }), nothing);
        return true;
      },
    );
  });
});
