import assert from 'node:assert/strict';
import { connect, type NatsConnection } from 'nats';
import { parseConfiguration } from '../../../src/engine/config/text/parseConfiguration';
import type { JsonObject } from '../../../src/engine/model';
import { parseReplyJson } from '../../../src/engine/util/json/losslessJson';
import { eachServer } from '../../support/servers/eachServer';

/** JSON members of a stream configuration, with spellings that a parser could misread. */
const spellings = [
  '"max_msgs":7',
  '"MAX_MSGS":7',
  '"max_m\u017fgs":7',
  '"max_m\\u017fgs":7',
  '"max_msg\u015f":7',
  '"max-msgs":7',
  '"no_ac\u212a":true',
  '"DESCR\u0130PTION":"a"',
  '"descr\u0131ption":"a"',
  '"Republish":{"src":">","dest":"b.>"}',
  '"republish":{"src":">","dest":"b.>","Headers_Only":true}',
  '"metadata":{"a":"1","A":"2"}',
];
/** JSON members that set one field twice. */
const duplicates = [
  '"max_msgs":-1,"MAX_MSGS":7',
  '"MAX_MSGS":7,"max_msgs":-1',
  '"max_msgs":-1,"max_msgs":7',
  '"sources":[{"name":"X"},{"name":"Y","Name":"Z"}]',
];
const comparedFields = ['max_msgs', 'no_ack', 'description', 'republish', 'sources'];

eachServer('configuration field names', (server) => {
  let nc: NatsConnection | undefined;
  before(async () => (nc = await connect({ servers: server().url })));
  after(() => nc?.close());

  /** Returns the configuration that the server parses from the raw text, or undefined if the server rejects it. */
  async function parseOnServer(text: string): Promise<JsonObject | undefined> {
    const reply = parseReplyJson((await nc!.request('$JS.API.STREAM.CREATE.NAMES', text)).string()) as JsonObject;
    await nc!.request('$JS.API.STREAM.DELETE.NAMES');
    return reply['config'] as JsonObject | undefined;
  }

  it('are accepted by the local parser only if the server interprets them the same way', async () => {
    const defaultConfig = (await parseOnServer('{"name":"NAMES"}')) ?? {};
    const accepted: string[] = [];
    for (const members of [...spellings, ...duplicates]) {
      const text = `{"name":"NAMES","max_bytes":-1,${members}}`;
      const config = await parseOnServer(text);
      let locallyParsedConfig: JsonObject;
      try {
        locallyParsedConfig = parseConfiguration(text, 'stream_NAMES.json').config;
      } catch {
        continue;
      }
      accepted.push(members);
      if (config === undefined) continue;
      for (const field of comparedFields) {
        assert.deepEqual(config[field], locallyParsedConfig[field] ?? defaultConfig[field], `${field} of ${members}`);
      }
    }
    assert.deepEqual(accepted, spellings);
  });
});
