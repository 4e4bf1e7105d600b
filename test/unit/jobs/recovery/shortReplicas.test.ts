import assert from 'node:assert/strict';
import {
  confirmShortReplicas,
  findSuspectReplicas,
} from '../../../../src/engine/jobs/recovery/risks/findShortReplicas';
import type { ConsumerInfo, JsonObject } from '../../../../src/engine/model';
import { toConsumerInfo, toStreamInfo } from '../../../../src/engine/nats/api/replies';
import type { ServerReport } from '../../../../src/engine/nats/cluster/serverReports';
import { idleServer, noon } from './pictures';

type Replica = [firstSeq: number, lastSeq: number, messages: number];

const buildGroup = (leader: string, members = ['n1', 'n2', 'n3']) => ({
  name: 'C',
  leader,
  replicas: members.filter((name) => name !== leader).map((name) => ({ name, current: true })),
});

function buildStream([first_seq, last_seq, messages]: Replica, config: JsonObject = {}, members?: string[]) {
  return toStreamInfo({
    config: { name: 'S', retention: 'interest', ...config },
    state: { first_seq, last_seq, messages, first_ts: new Date(Date.now() - 3_600_000).toISOString() },
    cluster: buildGroup('n1', members),
  });
}

/** Builds the reports of the servers n1, n2 and so on. */
function buildReports(replicas: Replica[], config?: JsonObject): ServerReport[] {
  return replicas.map((replica, index) => {
    const name = `n${index + 1}`;
    const accounts = [{ id: 'APP', name: 'APP', storage: 0, memory: 0, streams: [buildStream(replica, config)] }];
    return { name, id: name, version: '2.15.4', domain: '', tags: [], ...idleServer, accounts };
  });
}

function buildConsumer({ filter = '', leader = 'n1', delivered = 0, pending = 0, ackPending = 0 }): ConsumerInfo {
  return toConsumerInfo({
    stream_name: 'S',
    name: filter || 'all',
    created: noon,
    config: { filter_subject: filter },
    delivered: { stream_seq: delivered },
    num_pending: pending,
    num_ack_pending: ackPending,
    cluster: buildGroup(leader),
  });
}

const complete: Replica = [1, 100, 100];
const short: Replica = [1, 100, 90];

describe('findSuspectReplicas', () => {
  async function assertNoSuspect(first: Replica[], second: Replica[], config?: JsonObject): Promise<void> {
    const reread = () => assert.fail('the assessment waited for a further reading');
    assert.equal(
      (await findSuspectReplicas(buildReports(first, config), buildReports(second, config), reread)).size,
      0,
    );
  }

  it('finds a replica with a gap in the middle while messages arrive, unless a later reading clears it', async () => {
    const first = buildReports([[1, 98, 98], [1, 99, 99], short]);
    const second = buildReports([
      [1, 120, 120],
      [1, 121, 121],
      [1, 122, 112],
    ]);
    const cleared = buildReports([
      [1, 130, 120],
      [1, 130, 120],
      [1, 130, 120],
    ]);
    const found = await Promise.all(
      [second, cleared].map((third) => findSuspectReplicas(first, second, () => Promise.resolve(third))),
    );
    assert.deepEqual(
      found.map((each) => each.get('S')?.map(({ server, removed }) => [server, removed])),
      [[['n3', 10n]], undefined],
    );
  });

  it('does not wait for a replica that only applied its acknowledgments first', () =>
    assertNoSuspect(
      [
        [1, 100, 100],
        [11, 100, 90],
      ],
      [
        [13, 120, 108],
        [21, 120, 100],
      ],
    ));

  it('does not compare with a replica that has not reached the last sequence', () =>
    assertNoSuspect([short, [1, 99, 99]], [short, [1, 99, 99]]));

  it('ignores a replica that was replaced between the readings', () =>
    assertNoSuspect([complete, short], [complete, complete]));

  it('ignores a stream with limits retention', () =>
    assertNoSuspect([complete, short], [complete, short], { retention: 'limits' }));

  it('ignores the messages that expire earlier by the clock of one server', () =>
    assertNoSuspect([complete, [11, 100, 90]], [complete, [11, 100, 90]], { max_age: 3600e9 }));
});

describe('confirmShortReplicas', () => {
  /** Judges n3, which has removed ten messages that the `witnesses` still have. */
  function confirm(consumers: ConsumerInfo[], { witnesses = ['n1'], stream = buildStream(complete) } = {}) {
    const fuller = witnesses.map((server) => ({ server, state: buildStream(complete).state }));
    return confirmShortReplicas([{ server: 'n3', removed: 10n, fuller }], consumers, stream);
  }
  const found = { server: 'n3', missingMessages: 10, ledConsumers: [] };

  it('confirms a replica if an unfiltered consumer has not passed its missing messages, however many have arrived since', () => {
    const stream = buildStream([1, 500, 500]);
    assert.deepEqual(confirm([buildConsumer({ delivered: 12, ackPending: 3, pending: 88 })], { stream }), [found]);
  });

  it('does not confirm a replica if the messages were acknowledged, and a stuck replica still has them', () => {
    assert.deepEqual(confirm([buildConsumer({ delivered: 12, ackPending: 2, pending: 88 })]), []);
  });

  it('does not compare with a replica that lags in an idle stream, because it can have missed a deletion', () => {
    const confirmAt = (lastSeq: number) => {
      const stream = buildStream([1, lastSeq, lastSeq - 10]);
      for (const replica of stream.cluster?.replicas ?? []) replica.current = replica.name !== 'n2';
      return confirm([buildConsumer({ pending: lastSeq - 10 })], { witnesses: ['n2'], stream });
    };
    assert.deepEqual([confirmAt(100), confirmAt(120)], [[], [found]]);
  });

  it('adds up the backlogs of consumers only if their filters do not overlap', () => {
    const confirmWith = (...filters: string[]) =>
      confirm(filters.map((filter) => buildConsumer({ filter, pending: 50 })));
    assert.deepEqual([confirmWith('s.a', 's.b'), confirmWith('s.a', 's.*')], [[found], []]);
  });

  it('does not count the messages that arrived after the replica was read', () => {
    const consumers = [buildConsumer({ filter: 's.a', pending: 110 })];
    assert.deepEqual(confirm(consumers, { stream: buildStream([11, 120, 110]) }), []);
  });

  it('confirms a replica that leads a filtered consumer only if two other replicas have more', () => {
    const consumers = [buildConsumer({ filter: 's.a', leader: 'n3', pending: 90 })];
    assert.deepEqual(confirm(consumers), []);
    assert.deepEqual(confirm(consumers, { witnesses: ['n1', 'n2'] }), [{ ...found, ledConsumers: ['s.a'] }]);
  });

  it('ignores a replica that is no longer a peer of the stream', () => {
    const consumers = [buildConsumer({ pending: 100 })];
    for (const members of [
      ['n1', 'n2', 'n4'],
      ['n1', 'n3', 'n4'],
    ])
      assert.deepEqual(confirm(consumers, { witnesses: ['n2'], stream: buildStream(complete, {}, members) }), []);
  });
});
