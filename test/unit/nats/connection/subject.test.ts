import assert from 'node:assert/strict';
import {
  parseSubject,
  parseSubjectPrefixes,
  parseSnapshotSubject,
  appendSubjectTokens,
} from '../../../../src/engine/nats/connection/subject';

const injectedCommands = 'B 0\r\n\r\nPUB $JS.API.STREAM.DELETE.VICTIM 0\r\n\r\nPUB c';

describe('subject validation', () => {
  const expectedError = {
    code: 'invalidOption',
    message: /cannot be part of a subject, because it .*Nothing was sent/,
  };

  it('accepts only strings that are a single valid token', () => {
    const api = parseSubject('$JS.API');
    assert.equal(
      appendSubjectTokens(api, 'STREAM', 'INFO', 'заказы\x1b\u3000a/b'),
      '$JS.API.STREAM.INFO.заказы\x1b\u3000a/b',
    );
    for (const token of ['', 'a.b', '*', 'a>', 'a b', 'a\tb', 'a\r', '\n', 'a\f', '\ud800', injectedCommands]) {
      assert.throws(() => appendSubjectTokens(api, 'STREAM', 'INFO', token), expectedError, JSON.stringify(token));
      if (token !== 'a.b') assert.throws(() => parseSubject(token), expectedError, JSON.stringify(token));
    }
  });

  it("uses the context's prefixes and rejects invalid ones", () => {
    const settings = { context: 'prod', servers: [], credentials: {}, apiPrefix: '$JS.hub.API' };
    assert.deepEqual(parseSubjectPrefixes(settings), { api: '$JS.hub.API', inbox: '_INBOX' });
    const invalidContextError = {
      code: 'invalidContext',
      message: /^Context "prod": .* is not a valid subject\. Edit the context\.$/,
    };
    assert.throws(() => parseSubjectPrefixes({ ...settings, apiPrefix: injectedCommands }), invalidContextError);
    assert.throws(() => parseSubjectPrefixes({ ...settings, inboxPrefix: injectedCommands }), invalidContextError);
  });

  it("accepts only snapshot subjects as a server's data subject", () => {
    for (const text of ['$JS.SNAPSHOT.ACK.S.x.1', '_GR_.c1.s1.$JS.SNAPSHOT.ACK.S.x.1']) {
      assert.equal(parseSnapshotSubject(text, 'ACK', 'Backing up S'), text);
    }
    const others = ['', '$JS.API.STREAM.DELETE.VICTIM', '_GR_.c1.s1.$JS.API.STREAM.DELETE.VICTIM'];
    for (const text of [...others, '$JS.SNAPSHOT.RESTORE.S.x', `$JS.SNAPSHOT.ACK.${injectedCommands}`]) {
      assert.throws(() => parseSnapshotSubject(text, 'ACK', 'Backing up S'), {
        code: 'serverError',
        message: /^Backing up S: /,
      });
    }
  });
});
