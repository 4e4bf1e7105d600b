import assert from 'node:assert/strict';
import { findRestoreDifferences } from '../../model/checkResults';
import { buildBackup, buildConsumer, buildLedger, buildPosition, buildStream } from './modelStates';

describe("the model's comparison of a restored stream", () => {
  it('reports a wrong max_age and the messages that it removed', () => {
    const differences = findRestoreDifferences(buildBackup(buildStream([5])), buildStream([], { max_age: 1e9 }));
    assert.equal(differences[0], 'config max_age is 1000000000, was undefined');
    assert.match(differences[1] ?? '', /^message 5 is missing/);
  });

  it("accepts the loss of messages that are older than the original's max_age", () => {
    const config = { max_age: 1e9 };
    assert.deepEqual(findRestoreDifferences(buildBackup(buildStream([5], config)), buildStream([], config)), []);
  });

  it('ignores unset fields that only one server version reports', () => {
    const restored = buildStream([5], { compression: 'none', consumer_limits: {}, allow_msg_ttl: false });
    assert.deepEqual(findRestoreDifferences(buildBackup(buildStream([5])), restored), []);
  });

  it('requires the overrides of the restore', () => {
    const original = buildStream([5], { storage: 'memory' });
    assert.deepEqual(findRestoreDifferences(buildBackup(original), original, { storage: 'file' }), [
      'config storage is "memory", was "file"',
    ]);
  });

  it('accepts only a configuration that the stream had during the backup', () => {
    const ledger = buildLedger({ configs: [{ name: 'S', max_msgs: 7 }] });
    const backedUp = buildBackup(buildStream([5]), {}, { ledger });
    assert.deepEqual(findRestoreDifferences(backedUp, buildStream([5], { max_msgs: 7 })), []);
    assert.equal(findRestoreDifferences(backedUp, buildStream([5], { max_msgs: 8 })).length, 1);
  });

  it('lets a filter raise an ack floor only up to the first unacknowledged message that it keeps', () => {
    const build = (floor: number) => buildStream([1, 2, 4, 5], {}, buildConsumer({ ack_floor: buildPosition(floor) }));
    const backedUp = buildBackup(build(1), {}, { unfiltered: buildBackup(buildStream()) });
    assert.deepEqual(findRestoreDifferences(backedUp, build(3)), []);
    assert.match(findRestoreDifferences(backedUp, build(4)).join(), /^consumer C: ack_floor is /);
  });
});
