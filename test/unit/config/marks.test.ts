import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { listTemporaryValues, withMark, withoutApplyMark, withoutMark } from '../../../src/engine/config/fields/marks';
import type { JsonObject } from '../../../src/engine/model';
import { assertProperty } from '../../support/properties';

const options = { requiredKeys: [], noNullPrototype: true };
const limit = fc.constantFrom(-1, 5, 9);
const values = fc.record(
  { max_bytes: limit, max_msg_size: limit, discard: fc.constantFrom('old', 'new') },
  options,
) as fc.Arbitrary<JsonObject>;
const metadata = fc.record({ metadata: fc.constant({ team: 'shop' }) }, options) as fc.Arbitrary<JsonObject>;

describe('the mark of temporary values', () => {
  it("keeps the user's configuration through several uploads", () =>
    assertProperty({ own: values, metadata, first: values, second: values }, (input) => {
      const own = { name: 'S', ...input.own, ...input.metadata };
      const marked = withMark('restore', withMark('restore', own, input.first), input.second);
      assert.deepEqual({ ...marked, metadata: 0 }, { ...own, ...input.first, ...input.second, metadata: 0 });
      assert.deepEqual(withoutMark(marked), own);
      assert.equal(withoutApplyMark(marked), marked);
    }));

  it('leaves a value that another client has changed since', () => {
    const marked = {
      ...withMark('restore', { name: 'S', max_bytes: 5, max_msgs: 5 }, { max_bytes: 9, max_msgs: -1 }),
      max_bytes: 7,
    };
    assert.deepEqual(listTemporaryValues(marked), [{ field: 'max_msgs', relaxed: -1, planned: 5 }]);
    assert.deepEqual(withoutMark(marked), { name: 'S', max_bytes: 7, max_msgs: 5 });
  });

  it('changes no other field if it was edited', () => {
    for (const text of ['{"name":"OTHER","temporary":{"name":"S"}}', '[', '{"temporary":7}'])
      assert.deepEqual(withoutMark({ name: 'S', metadata: { 'jetstream-backup.unfinished-restore': text } }), {
        name: 'S',
      });
  });
});
