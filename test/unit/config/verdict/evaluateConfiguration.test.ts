import assert from 'node:assert/strict';
import { AccountStreams } from '../../../../src/engine/config/verdict/server/accountStreams';
import {
  configurationToSend,
  evaluateConsumerUpdate,
  evaluateCreate,
  evaluateStreamUpdate,
  dropFieldsUnknownToCluster,
} from '../../../../src/engine/config/verdict/evaluateConfiguration';
import type { RuleContext } from '../../../../src/engine/config/verdict/server/ruleContext';
import type { StreamConfig } from '../../../../src/engine/model';

const createRuleContext = (version: string, overrides: Partial<RuleContext> = {}): RuleContext => ({
  version,
  clustered: false,
  streams: new AccountStreams(),
  ...overrides,
});
const stream = (overrides: object = {}): StreamConfig => ({ name: 'S', subjects: ['s.>'], ...overrides });

/** Maps each changed field to its validation result. */
const verdictsByField = (changes: { field: string; verdict: string }[]) =>
  Object.fromEntries(changes.map(({ field, verdict }) => [field, verdict]));

/**
 * Covers versions for which the test suite has no server. The rules for 2.9.10, 2.14.9 and 2.15.2 are tested against
 * real servers.
 */
describe('update rules for other server versions', () => {
  const cases: [what: string, version: string, from: object, to: object, expected: Record<string, string>][] = [
    ['max_consumers', '2.12.4', {}, { max_consumers: 5 }, { max_consumers: 'refused' }],
    ['max_consumers', '2.12.5', {}, { max_consumers: 5 }, { max_consumers: 'applies' }],
    ['retention to interest', '2.10.0', {}, { retention: 'interest' }, { retention: 'applies' }],
    ['retention to workqueue', '2.10.0', {}, { retention: 'workqueue' }, { retention: 'refused' }],
    ['republish', '2.10.0', {}, { republish: { src: '>', dest: 'r.>' } }, { republish: 'applies' }],
    ['allow_msg_ttl', '2.11.1', {}, { allow_msg_ttl: true }, { allow_msg_ttl: 'refused' }],
    ['allow_msg_ttl', '2.11.2', {}, { allow_msg_ttl: true }, { allow_msg_ttl: 'applies' }],
    ['allow_msg_ttl', '2.11.2', { allow_msg_ttl: true }, {}, { allow_msg_ttl: 'refused' }],
    ['a field added in 2.12', '2.11.9', {}, { allow_atomic: true }, { allow_atomic: 'ignored' }],
    ['a field added in 2.14', '2.12.0', {}, { allow_batched: true }, { allow_batched: 'refused' }],
    ['a field added in 2.14 at its default', '2.12.0', {}, { allow_batched: false }, {}],
    ['a future field', '2.16.0', {}, { tomorrow: 1 }, { tomorrow: 'applies' }],
    [
      'removing the mirror',
      '2.11.9',
      { subjects: [], mirror: { name: 'O' } },
      {},
      { mirror: 'refused', subjects: 'applies', duplicate_window: 'applies' },
    ],
    [
      'removing the mirror',
      '2.12.0',
      { subjects: [], mirror: { name: 'O' } },
      {},
      { mirror: 'applies', subjects: 'applies', duplicate_window: 'applies' },
    ],
  ];
  for (const [description, version, from, to, expected] of cases) {
    it(`evaluates an update (${description}) on server ${version} as: ${Object.values(expected)[0] ?? 'no change'}`, () => {
      assert.deepEqual(
        verdictsByField(evaluateStreamUpdate(stream(from), stream(to), createRuleContext(version))),
        expected,
      );
    });
  }

  it("allows changing a consumer's mem_storage only up to 2.14.3, and sourcing only up to 2.14.5", () => {
    const evaluate = (field: string, version: string) =>
      verdictsByField(
        evaluateConsumerUpdate({ durable_name: 'C' }, { durable_name: 'C', [field]: true }, createRuleContext(version)),
      )[field];
    assert.deepEqual([evaluate('mem_storage', '2.14.3'), evaluate('mem_storage', '2.14.4')], ['applies', 'refused']);
    assert.deepEqual([evaluate('sourcing', '2.14.5'), evaluate('sourcing', '2.14.6')], ['applies', 'refused']);
  });

  it('reports the versions that reject a change, any nonstandard error code, and a remedy', () => {
    const live = stream({ subjects: [], mirror: { name: 'O' }, max_consumers: 5 });
    const [mirror, consumers] = evaluateStreamUpdate(
      live,
      { ...live, mirror: { name: 'P' }, max_consumers: 6 },
      createRuleContext('2.12.4'),
    )
      .sort((a, b) => (a.field > b.field ? -1 : 1))
      .map(({ reason }) => reason);
    assert.equal(
      mirror,
      "Servers 2.12 and later cannot add or replace a stream's mirror (10055). Create a new stream as the mirror.",
    );
    assert.equal(
      consumers,
      "Servers before 2.12.5 cannot change a stream's max_consumers. The stream cannot be recreated, because a mirror cannot be paused. Keep the current value.",
    );
  });
});

describe('configuration change evaluation', () => {
  it('warns about arrays that are dropped because the new configuration omits them', () => {
    const transforms = { subject_transforms: [{ src: 'a', dest: 'b' }] };
    const live = stream({ placement: { cluster: 'C', tags: ['ssd'] }, sources: [{ name: 'A', ...transforms }] });
    const listFieldReasons = (desired: StreamConfig) =>
      evaluateStreamUpdate(live, desired, createRuleContext('2.14.9')).map(({ field, reason = '' }) => [
        field,
        reason.split(',')[0],
      ]);
    assert.deepEqual(listFieldReasons({ name: 'S', placement: { cluster: 'C' }, sources: [{ name: 'A' }] }), [
      ['subjects', 'This update removes subjects'],
      ['placement.tags', 'This update removes placement.tags'],
      ['sources', 'This update removes sources.subject_transforms'],
    ]);
    // No warning: an empty array is deliberate, and a source with a different name is a different source.
    assert.deepEqual(listFieldReasons({ ...live, subjects: [], sources: [{ name: 'B' }] }), [
      ['subjects', ''],
      ['sources', ''],
    ]);
    const filters = { durable_name: 'C', filter_subjects: ['s.a', 's.b'] };
    const [change] = evaluateConsumerUpdate(filters, { durable_name: 'C' }, createRuleContext('2.14.9'));
    assert.match(change?.reason ?? '', /^This update removes filter_subjects, which the new configuration omits/);
  });

  it('reports no changes for equivalent configurations that are written differently', () => {
    const one = stream({ max_msgs: 0, placement: {}, sources: [], metadata: { '_nats.ver': '2.15.2' } });
    const two = stream({
      max_msgs: -1,
      max_age: 0,
      compression: 'none',
      consumer_limits: {},
      duplicate_window: 120_000_000_000,
    });
    for (const version of ['2.9.10', '2.11.4', '2.15.2']) {
      assert.deepEqual(evaluateStreamUpdate(one, two, createRuleContext(version)), [], version);
      assert.deepEqual(evaluateStreamUpdate(two, one, createRuleContext(version)), [], version);
    }
  });

  it('reports no changes for the configuration that the server reports, even if the rules would override it', () => {
    const consumer = { durable_name: 'C', ack_policy: 'flow_control', deliver_subject: 'to', idle_heartbeat: 5e9 };
    assert.deepEqual(evaluateConsumerUpdate(consumer, { ...consumer }, createRuleContext('2.14.9')), []);
    const unusual = stream({ sealed: true, max_age: 5e9, added_in_a_patch_release: 1 });
    assert.deepEqual(evaluateStreamUpdate(unusual, { ...unusual }, createRuleContext('2.15.2')), []);
  });

  it('preserves integers beyond 2^53 and distinguishes adjacent ones', () => {
    const changes = evaluateStreamUpdate(
      stream({ max_bytes: 9007199254740992n }),
      stream({ max_bytes: 9007199254740993n }),
      createRuleContext('2.15.2'),
    );
    assert.deepEqual(changes, [
      { field: 'max_bytes', from: '9007199254740992', to: '9007199254740993', verdict: 'applies' },
    ]);
  });

  it('rejects overlapping subjects and names the other stream in the reason', () => {
    const server = createRuleContext('2.15.2', { streams: new AccountStreams([{ name: 'OTHER', subjects: ['o.*'] }]) });
    const [change] = evaluateStreamUpdate(stream(), stream({ subjects: ['s.>', 'o.x'] }), server);
    assert.equal(change?.verdict, 'refused');
    assert.match(change?.reason ?? '', /o\.x overlaps subject o\.\* of stream OTHER/);
  });

  it('reports the other fields that the server sets when a stream is sealed', () => {
    const changes = evaluateStreamUpdate(
      stream({ max_age: 1e9 }),
      stream({ max_age: 1e9, sealed: true }),
      createRuleContext('2.15.2'),
    );
    assert.deepEqual(verdictsByField(changes), {
      sealed: 'applies',
      max_age: 'applies',
      discard: 'applies',
      deny_delete: 'applies',
      deny_purge: 'applies',
    });
    assert.match(changes.find(({ field }) => field === 'max_age')?.reason ?? '', /sealed/);
  });

  it('rejects a field that the responding server supports but an older cluster member does not', () => {
    const server = createRuleContext('2.12.15', { clustered: true, answer: { valid: true } });
    const desired = stream({ allow_batched: true });
    for (const changes of [
      evaluateStreamUpdate(stream(), desired, server),
      evaluateCreate('stream', desired, server),
    ]) {
      assert.deepEqual(verdictsByField(changes), { allow_batched: 'refused' });
      assert.match(changes[0]?.reason ?? '', /a replica on nats-server 2\.12\.15 would go offline/);
    }
  });

  it('reports a rejected field even if the user did not request a change to it', () => {
    const sealed = { sealed: true, deny_delete: true, deny_purge: true, discard: 'new' };
    const changes = evaluateStreamUpdate(
      stream(sealed),
      stream({ sealed: true, description: 'x' }),
      createRuleContext('2.15.2'),
    );
    assert.deepEqual(verdictsByField(changes), {
      description: 'applies',
      deny_delete: 'refused',
      deny_purge: 'refused',
    });
  });

  it('reports only rejected or ignored fields for a new stream', () => {
    assert.deepEqual(evaluateCreate('stream', stream({ max_msgs: 5 }), createRuleContext('2.9.10')), []);
    assert.deepEqual(
      verdictsByField(evaluateCreate('stream', stream({ compression: 's2' }), createRuleContext('2.9.10'))),
      {
        compression: 'ignored',
      },
    );
    assert.deepEqual(
      verdictsByField(evaluateCreate('stream', stream({ num_replicas: 3 }), createRuleContext('2.15.2'))),
      {
        num_replicas: 'refused',
      },
    );
    assert.deepEqual(
      evaluateCreate('stream', stream({ num_replicas: 3 }), createRuleContext('2.15.2', { clustered: true })),
      [],
    );
  });
});

describe('configuration sent to the server', () => {
  it('omits unsupported stream and consumer fields that have their default value', () => {
    const config = {
      ...stream(),
      template_owner: '',
      allow_batched: false,
      persist_mode: 'default',
      mirror: { name: 'O', consumer: null },
    };
    assert.deepEqual(configurationToSend('stream', config, '2.12.0'), {
      ...stream(),
      template_owner: '',
      persist_mode: 'default',
      mirror: { name: 'O' },
    });
    assert.deepEqual(configurationToSend('stream', config, '2.14.0'), {
      ...stream(),
      allow_batched: false,
      persist_mode: 'default',
      mirror: { name: 'O', consumer: null },
    });
    const consumer = {
      durable_name: 'C',
      sourcing: false,
      priority_policy: 'none',
      pause_until: '0001-01-01T00:00:00Z',
    };
    assert.deepEqual(configurationToSend('consumer', consumer, '2.9.10'), { durable_name: 'C' });
  });

  it('omits fields that an old cluster member would drop and a newer one would keep', () => {
    const config = stream({ compression: 's2', mirror: { name: 'O', consumer: { name: 'C' } } });
    const configToSend = (server: { version: string; clustered: boolean }) =>
      dropFieldsUnknownToCluster('stream', config, server);
    assert.deepEqual(configToSend({ version: '2.9.10', clustered: true }), stream({ mirror: { name: 'O' } }));
    assert.deepEqual(configToSend({ version: '2.9.10', clustered: false }), config);
    assert.deepEqual(configToSend({ version: '2.12.0', clustered: true }), config);
  });

  it('keeps unsupported fields that are set, so that they can be reported to the user', () => {
    assert.deepEqual(
      configurationToSend('stream', stream({ compression: 's2' }), '2.9.10'),
      stream({ compression: 's2' }),
    );
  });
});
