import assert from 'node:assert/strict';
import { formatConfiguration } from '../../../../src/engine/config/text/canonicalJson';
import { findEffectiveChanges, formatToMatch } from '../../../../src/engine/config/verdict/formatToMatch';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../../src/engine/model';
import { parseJson } from '../../../../src/engine/util/json/losslessJson';

const server = { version: '2.15.2', clustered: false };

const live: StreamConfig = {
  name: 'ORDERS',
  subjects: ['orders.new', 'orders.old'],
  retention: 'limits',
  max_consumers: -1,
  max_msgs: -1,
  max_bytes: -1,
  max_age: 0,
  max_msgs_per_subject: -1,
  max_msg_size: -1,
  discard: 'old',
  storage: 'file',
  num_replicas: 1,
  duplicate_window: 120_000_000_000,
  metadata: { 'owner.team': 'sales', '_nats.ver': '2.15.2' },
};

/** Returns the lines that are only in `left` or only in `right`, in diff notation. */
function diff(left: string, right: string): string[] {
  const a = left.split(/(?<=\n)/);
  const b = right.split(/(?<=\n)/);
  return [
    ...a.filter((line) => !b.includes(line)).map((line) => `- ${line.trim()}`),
    ...b.filter((line) => !a.includes(line)).map((line) => `+ ${line.trim()}`),
  ];
}

function formatAndVerify(config: StreamConfig, text: string): string {
  const formatted = formatToMatch('stream', config, text, server);
  assert.deepEqual(findEffectiveChanges('stream', config, parseJson(formatted) as JsonObject, server), []);
  return formatted;
}

describe('formatToMatch', () => {
  const canonical = formatConfiguration('stream', live);

  it('returns the file byte for byte if the configurations are equivalent', () => {
    const texts = {
      canonical,
      tabs: JSON.stringify(live, undefined, '\t'),
      'on one line, without a final newline': JSON.stringify(live),
      'with CRLF': canonical.replaceAll('\n', '\r\n'),
      'with keys and subjects in a different order': `{ "subjects": ["orders.old", "orders.new"],\n${canonical.replace('{\n', '').replace(/ {2}"subjects": \[[^\]]*\],\n/, '')}`,
    };
    for (const [name, text] of Object.entries(texts)) assert.equal(formatAndVerify(live, text), text, name);
  });

  it('returns the canonical text if the file has duplicate or wrong-case field names', () => {
    const last = '"duplicate_window": 120000000000';
    for (const member of ['"MAX_MSGS": -1', '"Duplicate_Window": 1', '"duplicate_window": 1']) {
      assert.equal(formatToMatch('stream', live, canonical.replace(last, `${last}, ${member}`), server), canonical);
    }
  });

  it('changes only the value that differs', () => {
    const changed = { ...live, max_age: 3_600_000_000_000 };
    assert.deepEqual(diff(canonical, formatAndVerify(changed, canonical)), [
      '- "max_age": 0,',
      '+ "max_age": 3600000000000,',
    ]);
    const tabs = JSON.stringify(live, undefined, '\t');
    assert.equal(formatAndVerify(changed, tabs), tabs.replace('"max_age": 0', '"max_age": 3600000000000'));
    const line = JSON.stringify(live);
    assert.equal(formatAndVerify(changed, line), line.replace('"max_age":0', '"max_age":3600000000000'));
  });

  it('preserves integers beyond 2^53 in both the configuration and the file', () => {
    const max = 9_007_199_254_740_993n;
    const text = canonical.replace('"max_bytes": -1', '"max_bytes": 9007199254740995');
    const formatted = formatAndVerify({ ...live, max_msgs: max, max_bytes: 9_007_199_254_740_995n }, text);
    assert.deepEqual(diff(text, formatted), ['- "max_msgs": -1,', '+ "max_msgs": 9007199254740993,']);
  });

  it("inserts a new field in canonical order, using the file's line endings", () => {
    const text = canonical.replaceAll('\n', '\r\n');
    const formatted = formatAndVerify({ ...live, description: 'all orders', deny_delete: true }, text);
    assert.match(formatted, /"name": "ORDERS",\r\n {2}"description": "all orders",\r\n {2}"subjects"/);
    assert.match(formatted, /"duplicate_window": 120000000000,\r\n {2}"deny_delete": true,\r\n {2}"metadata"/);
    assert.deepEqual(diff(text, formatted), ['+ "description": "all orders",', '+ "deny_delete": true,']);
  });

  it("removes a field that the server's configuration lacks, at any position", () => {
    const { retention: _, ...rest } = live;
    void _;
    assert.deepEqual(
      diff(canonical, formatAndVerify(live, canonical.replace('{\n', '{\n  "description": "x",\n'))),
      [],
    );
    const last = `${canonical.slice(0, -3)},\n  "zone": "a"\n}\n`;
    assert.equal(formatAndVerify(live, last), canonical);
    const onlyUnknownFields = '{ "zone": 1, "zone2": 2 }';
    assert.equal(formatToMatch('stream', { name: 'A' }, onlyUnknownFields, server), '{ "name": "A" }');
    assert.equal(
      formatAndVerify(rest as StreamConfig, canonical),
      canonical,
      'a default value does not count as a difference',
    );
    const other = canonical.replace('"limits"', '"interest"');
    assert.equal(formatAndVerify(rest as StreamConfig, other).includes('"retention"'), false);
  });

  it('keeps single-line arrays on one line and preserves the order of unordered arrays', () => {
    const text = '{\n\t"name": "ORDERS",\n\t"subjects": ["orders.old", "orders.new"]\n}';
    const config: StreamConfig = { name: 'ORDERS', subjects: ['orders.ever', 'orders.new', 'orders.old'] };
    assert.equal(
      formatAndVerify(config, text),
      '{\n\t"name": "ORDERS",\n\t"subjects": ["orders.old", "orders.new", "orders.ever"]\n}',
    );
    assert.equal(
      formatAndVerify({ ...config, subjects: ['orders.new'], placement: { cluster: 'C', tags: ['a', 'b'] } }, text),
      '{\n\t"name": "ORDERS",\n\t"subjects": ["orders.new"],\n\t"placement": {\n\t\t"cluster": "C",\n\t\t"tags": ["a", "b"]\n\t}\n}',
    );
  });

  it('keeps multi-line arrays at one element per line', () => {
    const formatted = formatAndVerify({ ...live, subjects: ['orders.new', 'orders.old', 'orders.ever'] }, canonical);
    assert.deepEqual(diff(canonical, formatted), ['- "orders.old"', '+ "orders.old",', '+ "orders.ever"']);
  });

  it('edits nested properties, including those with dots in their names', () => {
    const text = canonical.replace('"sales"', '"buying"');
    assert.equal(formatAndVerify(live, text), canonical);
    const added = formatAndVerify({ ...live, metadata: { 'a.b': '1', 'owner.team': 'sales' } }, canonical);
    assert.deepEqual(diff(canonical, added), ['+ "a.b": "1",']);
    assert.equal(formatAndVerify({ ...live, metadata: {} }, canonical).includes('metadata'), false);
  });

  it('edits one of several sources without reformatting the others', () => {
    const sources = [
      { name: 'A', filter_subject: 'a' },
      { name: 'B', opt_start_seq: 7 },
    ];
    const text =
      '{ "name": "S",\n  "sources": [\n    { "name": "A", "filter_subject": "a" },\n    {"name":"B","opt_start_seq":5}\n  ] }\n';
    assert.equal(formatAndVerify({ name: 'S', sources }, text), text.replace('5}', '7}'));
    const withAddedSource = formatAndVerify(
      { name: 'S', sources: [...sources, { name: 'C' }] },
      text.replace('5}', '7}'),
    );
    assert.match(
      withAddedSource,
      /\{ "name": "A", "filter_subject": "a" \},\n {4}\{"name":"B","opt_start_seq":7\},\n {4}\{/,
    );
  });

  it('returns the canonical text if the file is not a JSON object', () => {
    for (const text of ['', '[]', '{"name":', 'null']) assert.equal(formatAndVerify(live, text || ' '), canonical);
  });

  it('updates a changed value in a consumer file and leaves a matching file unchanged', () => {
    const config: ConsumerConfig = { durable_name: 'NEW', name: 'NEW', ack_policy: 'explicit', max_deliver: 5 };
    const text = formatConfiguration('consumer', { ...config, max_deliver: 3 });
    const formatted = formatToMatch('consumer', config, text, server);
    assert.equal(formatted, formatConfiguration('consumer', config));
    assert.equal(formatToMatch('consumer', config, formatted, server), formatted);
  });
});
