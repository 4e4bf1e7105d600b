import assert from 'node:assert/strict';
import { encodePublish } from '../../../../src/engine/nats/connection/encodePublish';
import { RequestTable } from '../../../../src/engine/nats/connection/requestTable';
import { ServerRequest } from '../../../../src/engine/nats/connection/serverRequest';
import { parseSubject } from '../../../../src/engine/nats/connection/subject';

describe('encodePublish', () => {
  const message = { subject: parseSubject('keys.é'), reply: 'inbox.1', headers: [], data: 'ü' };

  it('counts the bytes of texts, bodies and headers', () => {
    assert.equal(encodePublish(message).toString(), 'PUB keys.é inbox.1 2\r\nü\r\n');
    assert.equal(
      encodePublish({ ...message, headers: [['A', 'é']], data: Buffer.from('ü') }).toString(),
      'HPUB keys.é inbox.1 19 21\r\nNATS/1.0\r\nA: é\r\n\r\nü\r\n',
    );
  });

  it('rejects a header that would add a line', () => {
    for (const header of [
      ['A', 'b\nNats-Rollup: all'],
      ['A', 'b\rc'],
      ['Nats-Rollup:all', ''],
      ['A\nB', ''],
    ] as const)
      assert.throws(() => encodePublish({ ...message, headers: [header] }), { code: 'BAD_HEADER' });
  });

  it('rejects a message that its headers take above max_payload, for which a server closes the connection', () => {
    const withHeader = { ...message, headers: [['A', 'é'] as const] };
    assert.ok(encodePublish(withHeader, 21));
    assert.throws(() => encodePublish(withHeader, 20), { code: 'MAX_PAYLOAD_EXCEEDED' });
  });
});

describe('RequestTable', () => {
  it('does not give a late reply to the next request in the same slot', async () => {
    const table = new RequestTable();
    const add = (subject: string) => {
      const request = new ServerRequest(table, table, subject, 60_000, () => true);
      table.add(request);
      return request;
    };
    const first = add('first');
    const second = add('second');
    first.cancel();
    const third = add('third');
    first.cancel();
    assert.deepEqual(
      [table.get(first.token), table.get(third.token), table.all()],
      [undefined, third, [second, third]],
    );
    table.close();
    await Promise.all([first, second, third].map(({ reply }) => assert.rejects(reply)));
    assert.equal(table.size(), 0);
  });
});
