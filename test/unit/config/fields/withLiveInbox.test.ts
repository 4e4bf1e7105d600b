import assert from 'node:assert/strict';
import { withLiveInbox } from '../../../../src/engine/config/fields/withLiveInbox';
import { findEffectiveChanges, newestServerDefaults } from '../../../../src/engine/config/verdict/formatToMatch';

const nuid = 'k3Vb0QxZr8LmT1aYc7HdPe';
const otherNuid = 'Zp9sW2nGf5RjU4oXb6KqMt';
const push = (subject: string) => ({ durable_name: 'mail', deliver_subject: subject });

describe('withLiveInbox', () => {
  for (const [library, file, live] of [
    ['nats.go', `_INBOX.${nuid}`, `_INBOX.${otherNuid}`],
    ['nats.js with a prefix', 'mail.7GQ2ZK0P4XW9B1N5T8RC3D', 'mail.QWHZKDPLXMVBTRNCJFGYSA'],
    ['NATS.Net', `_INBOX.${nuid}.${otherNuid}`, `_INBOX.${otherNuid}.${nuid}`],
    ['the .NET client v1', '_INBOX.k3Vb-QxZr8LmT1aY_7HdPe', `_INBOX.${otherNuid}`],
    ['the Ruby client', '_INBOX.9f2c41d07be35a68c0d19e4b72', '_INBOX.03ab7e5d912fc64880b1d7e3a5'],
  ] as const)
    it(`keeps the server's inbox of ${library}`, () => {
      assert.deepEqual(withLiveInbox(push(file), push(live)), push(live));
    });

  for (const [difference, file, live] of [
    ['the prefix differs', `mail.${nuid}`, `sms.${otherNuid}`],
    ['it replaces an inbox', '_INBOX.mail', `_INBOX.${nuid}`],
    ["the server's subject was chosen", `_INBOX.${nuid}`, '_INBOX.mail'],
    ['a token before a chosen one differs', `to.${nuid}.mail`, `to.${otherNuid}.mail`],
    ['its words are as long as a NUID', 'to.OrderProcessingService', `to.${nuid}`],
    ['both are names with hyphens', 'to.orderService-eu-west-1', 'to.orderService-eu-west-2'],
    ['both are names in capitals', 'to.ORDERPROCESSINGWORKER1', 'to.ORDERPROCESSINGWORKER2'],
  ] as const)
    it(`keeps the file's subject if ${difference}`, () => {
      assert.deepEqual(withLiveInbox(push(file), push(live)), push(file));
    });

  it("does not hide from a repair that a backup has another inbox than the application's", () => {
    const changes = findEffectiveChanges(
      'consumer',
      push(`_INBOX.${nuid}`),
      push(`_INBOX.${otherNuid}`),
      newestServerDefaults,
    );
    assert.deepEqual(
      changes.map(({ field }) => field),
      ['deliver_subject'],
    );
  });
});
