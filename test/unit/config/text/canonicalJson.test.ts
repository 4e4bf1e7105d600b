import assert from 'node:assert/strict';
import { formatConfiguration } from '../../../../src/engine/config/text/canonicalJson';
import type { ConsumerConfig, StreamConfig } from '../../../../src/engine/model';
import { parseJson } from '../../../../src/engine/util/json/losslessJson';

const canonicalizeStream = (text: string) => formatConfiguration('stream', parseJson(text) as StreamConfig);

describe('canonicalJson', () => {
  it("writes stream fields in the server's order, then unknown fields sorted by name, with a final newline", () => {
    const text = canonicalizeStream(
      `{"zeta":1,"storage":"file","alpha":{"y":2,"x":[{"b":1,"a":2}]},"subjects":["b","a"],"name":"ORDERS",
        "sources":[{"external":{"deliver":"","api":"$JS.A.API"},"name":"O","mystery":1,"opt_start_seq":7}]}`,
    );
    assert.equal(
      text,
      `{
  "name": "ORDERS",
  "subjects": [
    "b",
    "a"
  ],
  "storage": "file",
  "sources": [
    {
      "name": "O",
      "opt_start_seq": 7,
      "external": {
        "api": "$JS.A.API",
        "deliver": ""
      },
      "mystery": 1
    }
  ],
  "alpha": {
    "x": [
      {
        "a": 2,
        "b": 1
      }
    ],
    "y": 2
  },
  "zeta": 1
}
`,
    );
  });

  it("produces the same bytes regardless of the input's property order", () => {
    assert.equal(
      canonicalizeStream('{"name":"A","metadata":{"b":"1","a":"2"},"max_age":0}'),
      canonicalizeStream('{"max_age":0,"metadata":{"a":"2","b":"1"},"name":"A"}'),
    );
  });

  it('omits _nats.ver, _nats.level and _nats.req.level from the metadata and keeps other keys', () => {
    const kept = parseJson(
      canonicalizeStream(
        '{"name":"A","metadata":{"_nats.ver":"2.14.9","_nats.level":"4","_nats.req.level":"0","_nats.x":"y"}}',
      ),
    );
    assert.deepEqual(kept, { name: 'A', metadata: { '_nats.x': 'y' } });
    assert.equal(
      canonicalizeStream('{"name":"A","metadata":{"_nats.req.level":"0"}}'),
      canonicalizeStream('{"name":"A"}'),
    );
  });

  it('preserves integers beyond 2^53, empty and false values, null, and the names of built-in properties', () => {
    const text =
      '{"name":"A","max_bytes":9223372036854775807,"sealed":false,"consumer_limits":{},"metadata":{"__proto__":"x"},"constructor":{"name":1},"n":null}';
    assert.equal(canonicalizeStream(text).replace(/\s+/g, ''), text);
  });

  it("writes a consumer's fields in the server's order", () => {
    const config = parseJson(
      '{"name":"NEW","num_replicas":0,"durable_name":"NEW","ack_wait":30000000000,"metadata":{"_nats.ver":"2.15.2"}}',
    ) as ConsumerConfig;
    const written = parseJson(formatConfiguration('consumer', config)) as object;
    assert.deepEqual(Object.keys(written), ['durable_name', 'name', 'ack_wait', 'num_replicas']);
  });
});
