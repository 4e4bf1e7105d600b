import assert from 'node:assert/strict';
import { adaptConsumer, isAwaitingFollower } from '../../../../src/engine/config/fields/consumerSettings';

describe('adaptConsumer', () => {
  const queue = { name: 'JOBS', retention: 'workqueue' };
  const consumer = { ack_policy: 'flow_control', deliver_subject: '$JS.S.subscribed', sourcing: true };

  it("detaches each follower's consumer from its subscription, which would discard new messages", () => {
    const adapted = ['JS_SRC_ARCHIVE', 'JS_MIRROR_COPY'].map((durable_name) => ({
      ...consumer,
      ...adaptConsumer({ ...consumer, durable_name }, queue, '2.15.2'),
    }));
    assert.deepEqual([consumer, ...adapted].map(isAwaitingFollower), [false, true, true]);
    assert.equal(new Set(adapted.map((each) => each.deliver_subject)).size, 2);
  });

  it('keeps the deliver subject of a consumer that the user created for a source', () => {
    assert.equal(adaptConsumer({ ...consumer, durable_name: 'archive' }, queue, '2.15.2'), undefined);
  });
});
