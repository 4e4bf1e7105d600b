import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { forEachMessage, MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import { reconcileObjects } from '../../../../src/engine/archive/merge/reconcileObjects';

const createChunkMessage = (nuid: string) => ({ name: `$O.B.C.${nuid}`, body: 'data' });
const createMetadataMessage = (nuid: string, chunks: number) => ({
  name: `$O.B.M.${nuid}`,
  body: JSON.stringify({ name: `object ${nuid}`, nuid, chunks }),
});
type Message = ReturnType<typeof createChunkMessage>;

async function reconcile(older: Message[], newer: Message[], subjectsOnServer: string[] = []) {
  const entries = [...older, ...newer].map(({ name, body }, index) => {
    const parts = { subject: Buffer.from(name), headers: new Uint8Array(), body: Buffer.from(body) };
    return MessageRecord.from({ seq: BigInt(index + 1), nanoseconds: 0n, ...parts });
  });
  const { messages, inconsistent } = await reconcileObjects(
    () => Readable.from([entries]),
    () => Readable.from([entries.slice(older.length)]),
    (subject) => Promise.resolve(subjectsOnServer.includes(subject)),
  );
  const subjects: string[] = [];
  await forEachMessage(messages(), ({ subjectKey }) => subjects.push(subjectKey));
  return { subjects, inconsistent };
}

describe('reconcileObjects', () => {
  it('reports a newer object with a missing chunk, but not one that was already incomplete in the snapshot', async () => {
    const { inconsistent } = await reconcile(
      [createChunkMessage('a'), createMetadataMessage('a', 2)],
      [createChunkMessage('b'), createMetadataMessage('b', 2)],
    );
    assert.deepEqual(inconsistent, ['object b']);
  });

  it('drops chunks without metadata only if the server has purged them', async () => {
    const { subjects } = await reconcile(
      [createChunkMessage('purged')],
      [createChunkMessage('uploading')],
      ['$O.B.C.uploading'],
    );
    assert.deepEqual(subjects, ['$O.B.C.uploading']);
  });

  it('keeps every link that has an empty nuid', async () => {
    const createLink = (name: string) => ({ ...createMetadataMessage('', 0), name: `$O.B.M.${name}` });
    const { subjects } = await reconcile([createLink('older')], [createLink('newer')]);
    assert.deepEqual(subjects, ['$O.B.M.older', '$O.B.M.newer']);
  });
});
