import assert from 'node:assert/strict';
import { headers } from 'nats';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { readLiveMessages } from '../../../src/engine/jobs/messages/liveMessages';
import { mostShownOfBody, type MessagePage, type MessageQuery } from '../../../src/engine/results/messageResults';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { plainSettings } from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

/** The subjects of the remaining messages, by sequence. */
type RemainingMessages = Map<number, string>;

eachServerTiered('a page of live messages', (server) => {
  let api: JetStreamApi;
  const remaining: RemainingMessages = new Map();
  before(async () => {
    api = await JetStreamApi.open(await connectForRun(plainSettings(server().url), neverAborted));
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'LOG', subjects: ['log.>'] });
      await jsm.streams.add({ name: 'EMPTY', subjects: ['empty'] });
      const js = nc.jetstream();
      const subjectOf = (seq: number) => (seq % 97 === 0 ? 'log.rare' : `log.${seq % 3}`);
      for (let seq = 1; seq <= 900; seq++) {
        remaining.set(seq, subjectOf(seq));
        await js.publish(subjectOf(seq), `{"seq":${seq}}`);
      }
      // Create a gap that is wider than a page, another at the end, and single deletions.
      const isDeleted = (seq: number) => (seq > 300 && seq <= 700) || seq > 890 || seq % 10 === 0;
      for (const seq of [...remaining.keys()].filter(isDeleted)) {
        await jsm.streams.deleteMessage('LOG', seq);
        remaining.delete(seq);
      }
      await jsm.streams.purge('LOG', { seq: 21 });
      for (const seq of [...remaining.keys()].filter((each) => each < 21)) remaining.delete(seq);
    });
  });
  after(() => api?.connection.close());

  const readPage = (query: Partial<MessageQuery>) => readLiveMessages(api, 'LOG', { limit: 7, ...query });
  const sequencesOf = ({ messages }: MessagePage) => messages.map(({ seq }) => Number(seq));
  const findMatchingSequences = (subject?: string) =>
    [...remaining].flatMap(([seq, each]) => (each === (subject ?? each) ? [seq] : []));

  for (const subject of [undefined, 'log.rare', 'log.1']) {
    it(`supports paging back to the first message and forward to the last, for ${subject ?? 'every subject'}`, async () => {
      const expectedSequences = findMatchingSequences(subject);
      const filter = subject === undefined ? {} : { subject };
      const backward: number[] = [];
      for (
        let page = await readPage(filter);
        ;
        page = await readPage({ ...filter, before: page.messages[0]?.seq ?? 0n })
      ) {
        assert.equal(page.hasNewer, backward.length > 0);
        backward.unshift(...sequencesOf(page));
        assert.deepEqual(backward, expectedSequences.slice(-backward.length));
        assert.equal(page.hasOlder, backward.length < expectedSequences.length);
        if (!page.hasOlder) break;
      }
      const forward: number[] = [];
      for (let from = 0n; ;) {
        const page = await readPage({ ...filter, from });
        assert.equal(page.hasOlder, forward.length > 0);
        forward.push(...sequencesOf(page));
        if (!page.hasNewer) break;
        from = (page.messages.at(-1)?.seq ?? 0n) + 1n;
      }
      assert.deepEqual(forward, expectedSequences);
    });
  }

  it('starts at a given time', async () => {
    const readMessageTime = (seq: number) =>
      readPage({ from: BigInt(seq), limit: 1 }).then(({ messages }) => messages[0]?.time ?? '');
    for (const seq of [21, 299, 701, 889]) {
      const page = await readPage({ since: await readMessageTime(seq), subject: 'log.>' });
      assert.equal(sequencesOf(page)[0], seq);
    }
    assert.deepEqual(sequencesOf(await readPage({ since: '2999-01-01T00:00:00Z' })), []);
    assert.deepEqual(sequencesOf(await readPage({ since: '1999-01-01T00:00:00Z', limit: 1 })), [21]);
  });

  it('includes the headers, body and size, and truncates a large body @quick', async () => {
    const largeBody = Buffer.alloc(500_000, 'x');
    await withClient(server().url, async (nc) => {
      const messageHeaders = headers();
      messageHeaders.append('Kind', 'large');
      messageHeaders.append('Kind', 'of: its own');
      await nc.jetstream().publish('log.large', largeBody, { headers: messageHeaders });
    });
    const { messages, hasNewer } = await readPage({ limit: 1 });
    const [message] = messages;
    assert.deepEqual(message?.headers, [
      ['Kind', 'large'],
      ['Kind', 'of: its own'],
    ]);
    assert.equal(message?.subject, 'log.large');
    assert.deepEqual([message?.body.length, message?.bodySize, hasNewer], [mostShownOfBody, largeBody.length, false]);
    assert.match(message?.time ?? '', /^\d{4}-\d\d-\d\dT.*Z$/);
  });

  it('is empty if no message matches', async () => {
    const emptyPage = { messages: [], hasOlder: false, hasNewer: false };
    assert.deepEqual(await readLiveMessages(api, 'EMPTY', { limit: 7 }), emptyPage);
    assert.deepEqual(await readLiveMessages(api, 'EMPTY', { limit: 7, since: '1999-01-01T00:00:00Z' }), emptyPage);
    assert.deepEqual(await readPage({ subject: 'log.none' }), emptyPage);
  });
});
