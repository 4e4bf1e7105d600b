import assert from 'node:assert/strict';
import { toPlainError, type PlainError } from '../../../../src/engine/errors';
import { classifyLeftover } from '../../../../src/engine/jobs/restore/upload/classifyLeftover';
import { readReply } from '../../../../src/engine/nats/api/apiRequest';
import type { RestoreStep } from '../../../../src/engine/nats/stream/restoreStream';

describe('classifying the leftover of a failed restore', () => {
  const lost: PlainError = { code: 'connectionLost', message: '' };
  const denied: PlainError = { code: 'permissionDenied', message: '' };
  const rejected: PlainError = { code: 'serverError', message: '', serverCode: 10062 };
  const nameInUse: PlainError = { code: 'streamExists', message: '', serverCode: 10130 };
  const steps: (RestoreStep | undefined)[] = [undefined, 'asked', 'accepted', 'made', 'last'];

  /** Returns one row per step, with the results for standalone V1, standalone V2 and a cluster. */
  const table = (failure: { error: PlainError; refusal?: PlainError }) =>
    steps.map((step) => {
      const at = step === undefined ? failure : { ...failure, step };
      return [
        classifyLeftover(at, 'v1', false),
        classifyLeftover(at, 'v2', false),
        classifyLeftover(at, 'v2', true),
      ].join(' ');
    });

  it("depends on the step that was reached and on the server's reply", () => {
    assert.deepEqual(table({ error: lost }), [
      'nothing nothing nothing',
      'nothing nothing unproved',
      'nothing nothing part',
      'unproved unproved part',
      'all all all',
    ]);
    assert.deepEqual(table({ error: rejected }), [
      'nothing nothing nothing',
      'nothing nothing nothing',
      'nothing nothing part',
      'part part part',
      'unproved part part',
    ]);
    assert.deepEqual(table({ error: lost, refusal: rejected })[3], 'part part part');
    assert.deepEqual(table({ error: denied })[4], 'nothing nothing part');
  });

  it('returns "nothing" at every step if another client has the name', () => {
    const nothing = steps.map(() => 'nothing nothing nothing');
    assert.deepEqual(table({ error: nameInUse }), nothing);
    assert.deepEqual(table({ error: lost, refusal: nameInUse }), nothing);
  });

  it('returns "nothing" if another client claimed the name between the server\'s check and the stream\'s creation', () => {
    // nats-server 2.15.2 sent this reply for 4 of 200 restores while another client created streams of the same names.
    const description = 'restore failed: error adding stream: stream name already in use, cannot restore (10130)';
    const reply = Buffer.from(JSON.stringify({ error: { code: 500, err_code: 10062, description } }));
    assert.throws(
      () => readReply(reply, 'Restoring stream ORDERS'),
      (thrown) => {
        const nothing = steps.map(() => 'nothing nothing nothing');
        assert.deepEqual(table({ error: toPlainError(thrown) }), nothing);
        assert.deepEqual(table({ error: lost, refusal: toPlainError(thrown) }), nothing);
        return true;
      },
    );
  });
});
