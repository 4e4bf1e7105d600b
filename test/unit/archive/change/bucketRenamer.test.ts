import assert from 'node:assert/strict';
import { BucketRenamer } from '../../../../src/engine/archive/messages/bucketRenamer';
import { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';

describe('BucketRenamer', () => {
  const renamer = new BucketRenamer({ kind: 'object', name: 'old' }, { kind: 'object', name: 'newer' });

  function rename(subject: string, body: string): string[] {
    const parts = { subject: Buffer.from(subject, 'latin1'), headers: Buffer.from('$O.old.'), body: Buffer.from(body) };
    const renamed = renamer.renameMessage(MessageRecord.from({ seq: 7n, nanoseconds: 9n, ...parts }));
    assert.deepEqual([renamed.seq, renamed.nanoseconds, renamed.headers], [7n, 9n, parts.headers]);
    return [renamed.subjectKey, renamed.body.toString()];
  }

  it('changes only the bucket fields of object metadata', () => {
    const buildMetadata = (bucket: string, target: string) =>
      `{"name":"old","metadata":{"bucket":"old","Bucket":"ä"},"options":{"link":{"bucket":"${target}"}},` +
      `"bucket":"${bucket}","size":18446744073709551615}`;
    assert.deepEqual(rename('$O.old.M.x', buildMetadata('old', 'old')), [
      '$O.newer.M.x',
      buildMetadata('newer', 'newer'),
    ]);
    assert.equal(rename('$O.old.M.x', buildMetadata('old', 'other'))[1], buildMetadata('newer', 'other'));
  });

  it('keeps the bodies of chunks and of unreadable metadata', () => {
    assert.deepEqual(rename('$O.old.C.\xff', '{"bucket":"old"}'), ['$O.newer.C.\xff', '{"bucket":"old"}']);
    assert.deepEqual(rename('$O.old.M.x', '{"bucket"'), ['$O.newer.M.x', '{"bucket"']);
  });

  it('keeps the messages of a bucket whose name only starts with the old name', () => {
    assert.deepEqual(rename('$O.older.M.x', '{"bucket":"older"}'), ['$O.older.M.x', '{"bucket":"older"}']);
  });

  it('moves the consumer filters that name the bucket', () => {
    assert.deepEqual(renamer.renameConsumer({ filter_subject: '$O.old.M.>' }), { filter_subject: '$O.newer.M.>' });
    assert.deepEqual(renamer.renameConsumer({ filter_subjects: ['*.old.>', '$O.*.M.>', '$KV.old.a'] }), {
      filter_subjects: ['*.newer.>', '$O.*.M.>', '$KV.old.a'],
    });
  });
});
