import assert from 'node:assert/strict';
import { evaluateSpareServer } from '../../../../src/engine/jobs/recovery/risks/evaluateSpareServer';
import type { RecoveryServer, SeenStream } from '../../../../src/engine/results/recoveryResults';
import { createStream, createTopology, parsePeers } from './pictures';

describe('evaluateSpareServer', () => {
  /** Evaluates a stream on n1, n2 and n3, each in its own zone, with n4 as the only other server. */
  const evaluate = (spare: Partial<RecoveryServer>, stream: Partial<SeenStream> = {}, peers = 'n1 n2 n3-') => {
    const topology = createTopology(`${peers} n4`);
    const servers = topology.servers.map((server, index) => ({
      ...server,
      cluster: 'east',
      tags: [`az:${index + 1}`, 'region:eu'],
      ...(server.name === 'n4' && spare),
    }));
    return evaluateSpareServer(createStream(peers, stream), { ...topology, servers });
  };
  const roomy = { used: 0, limit: 1000 };
  const tagged = { placement: { tags: ['ssd', '!old'] } };

  const obstacles: [RegExp, Partial<RecoveryServer>, Partial<SeenStream>?][] = [
    [/is in cluster west/, { cluster: 'west' }],
    [/has the tag !jetstream/, { tags: ['!jetstream'] }],
    [/does not match the placement tag ssd/, { tags: [] }, tagged],
    [/does not match the placement tag !old/, { tags: ['ssd', 'old'] }, tagged],
    [/shares the tag az:1 with n1/, { uniqueTag: 'az:', tags: ['AZ:1'] }],
    [/has no tag that starts with az:/, { uniqueTag: 'az:', tags: [] }],
    [/not have enough free storage/, { storage: { used: 501, limit: 1000 } }],
    [/not have enough free memory/, { storage: roomy, memory: { used: 501, limit: 1000 } }, { inMemory: true }],
    [/cannot reserve the stream's max_bytes/, { storage: { ...roomy, reserved: 300 } }, { maxBytes: 701 }],
    [/has reached max_ha_assets/, { haAssets: { used: 3, limit: 2 } }],
  ];
  for (const [reason, spare, stream] of obstacles) {
    it(`rejects a server that ${reason.source}`, () => {
      const { state, seen, candidate } = evaluate(spare, stream);
      assert.deepEqual([state, candidate], ['notMet', undefined]);
      assert.match(seen, reason);
    });
  }

  it('accepts a server that is exactly within every rule', () => {
    const spare = {
      tags: ['SSD', 'az:3'],
      uniqueTag: 'az:',
      storage: { ...roomy, reserved: 300 },
      haAssets: { used: 2, limit: 2 },
    };
    assert.equal(evaluate(spare, { ...tagged, maxBytes: 700 }).state, 'met');
  });

  it("ignores unique_tag if the stream's placement names such a tag", () => {
    assert.equal(evaluate({ uniqueTag: 'az:', tags: ['az:1'] }, { placement: { tags: ['az:1'] } }).state, 'met');
  });

  it('requires a substitute for each replica of a healthy stream', () => {
    assert.match(evaluate({ uniqueTag: 'az:', tags: ['az:1'] }, {}, 'n1 n2 n3').seen, /No other server can replace n2/);
  });

  it('rejects a server that was removed from the meta group', () => {
    const topology = createTopology('n1 n2 n3- n4', { quorumOfMeta: { held: true, peers: parsePeers('n1 n2 n3-') } });
    assert.match(evaluateSpareServer(createStream('n1 n2 n3-'), topology).seen, /n4 is not in the meta group/);
  });

  it('is uncertain on 2.9 if the server shares a tag with exactly one replica', () => {
    assert.equal(evaluate({ version: '2.9.10', tags: ['az:1'] }).state, 'notKnown');
    assert.equal(evaluate({ version: '2.9.10', tags: ['az:3', 'region:eu'] }).state, 'met');
  });
});
