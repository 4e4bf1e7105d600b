import assert from 'node:assert/strict';
import { toPlainError, type PlainError } from '../../../../src/engine/errors';
import { whatIsLeft } from '../../../../src/engine/jobs/restore/whoseStream';
import { readReply } from '../../../../src/engine/nats/api/apiRequest';
import type { RestoreStep } from '../../../../src/engine/nats/stream/restoreStream';

describe('what a failed restore can have left', () => {
  const lost: PlainError = { code: 'connectionLost', message: '' };
  const denied: PlainError = { code: 'permissionDenied', message: '' };
  const refused: PlainError = { code: 'serverError', message: '', serverCode: 10062 };
  const taken: PlainError = { code: 'streamExists', message: '', serverCode: 10130 };
  const steps: (RestoreStep | undefined)[] = [undefined, 'asked', 'accepted', 'made', 'last'];

  /** For each step, on a server by itself with V1 and with V2, and in a cluster. */
  const table = (failure: { error: PlainError; refusal?: PlainError }) =>
    steps.map((step) => {
      const at = step === undefined ? failure : { ...failure, step };
      return [whatIsLeft(at, 'v1', false), whatIsLeft(at, 'v2', false), whatIsLeft(at, 'v2', true)].join(' ');
    });

  it('follows from what the server took and answered', () => {
    assert.deepEqual(table({ error: lost }), [
      'nothing nothing nothing',
      'nothing nothing unproved',
      'nothing nothing part',
      'unproved unproved part',
      'all all all',
    ]);
    assert.deepEqual(table({ error: refused }), [
      'nothing nothing nothing',
      'nothing nothing nothing',
      'nothing nothing part',
      'part part part',
      'unproved part part',
    ]);
    assert.deepEqual(table({ error: lost, refusal: refused })[3], 'part part part');
    assert.deepEqual(table({ error: denied })[4], 'nothing nothing part');
  });

  it('is nothing where another client has the name, however far it came', () => {
    const nothing = steps.map(() => 'nothing nothing nothing');
    assert.deepEqual(table({ error: taken }), nothing);
    assert.deepEqual(table({ error: lost, refusal: taken }), nothing);
  });

  it('is nothing where the server lost the name between its look for the stream and making it', () => {
    // As 2.15.2 answered 4 of 200 restores beside a client that made streams of their names.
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
