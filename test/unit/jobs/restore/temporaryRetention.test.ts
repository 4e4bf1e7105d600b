import assert from 'node:assert/strict';
import { findRelaxedLimits } from '../../../../src/engine/jobs/restore/checks/findRelaxedLimits';
import { mayDiscardNewMessages } from '../../../../src/engine/jobs/restore/plan/planClosedSwap';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { hasRoomForCopies } from '../../../../src/engine/jobs/restore/plan/withRoomForCopies';
import type { ArchiveSummary, ConsumerSnapshot } from '../../../../src/engine/model';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

const durable = { name: 'worker', config: { durable_name: 'worker' } } as ConsumerSnapshot;
const filtered = { ...durable, config: { ...durable.config, filter_subject: 'orders.eu' } };
const ephemeral = { name: 'watcher', config: {} } as ConsumerSnapshot;
const mirror = { name: 'ORIGIN' };
const sizeLimits = [{ max_msgs: 100 }, { max_bytes: 10_000 }, { max_msgs_per_subject: 10 }];
const crowd = Array.from({ length: 21 }, () => filtered);

describe('the temporary limits retention of an interest stream in a cluster', () => {
  function isRelaxed(
    config: object,
    consumers: ConsumerSnapshot[],
    missingConsumers: ConsumerSnapshot[] = [],
    version = '2.14.9',
  ) {
    const summary = { format: 'v1', messages: 1, consumers } as ArchiveSummary;
    const stream = { config: { name: 'A', retention: 'interest' as const, ...config }, summary, missingConsumers };
    return findRelaxedLimits(stream, { rules: serverRules(version), clustered: true }).length > 0;
  }

  it('applies to a follower only if it is replicated and has a durable consumer', () => {
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [durable]), true);
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [ephemeral]), false);
    assert.equal(isRelaxed({ mirror }, [durable]), false);
    assert.equal(isRelaxed({ num_replicas: 3 }, [durable]), false);
  });

  it('applies to a follower with an ephemeral consumer only if that gets its replicas afterward', () => {
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [durable, ephemeral]), false);
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [durable, ephemeral], [], '2.15.4'), true);
  });

  it('does not apply to a follower in which unneeded copies could evict the backlog', () => {
    for (const limit of sizeLimits) {
      assert.equal(isRelaxed({ mirror, num_replicas: 3, ...limit }, [durable, filtered]), false);
      assert.equal(isRelaxed({ mirror, num_replicas: 3, ...limit }, [durable]), true);
    }
  });

  it('applies to a follower with a filtered consumer if its limits are out of reach', () => {
    const config = { name: 'A', retention: 'interest' as const, mirror, num_replicas: 3, max_bytes: 100_000_000 };
    const hasRoom = (changes: object, origin?: { messages: number; bytes: number }) =>
      hasRoomForCopies(
        { ...config, ...changes },
        new Map([['A', { messages: 40, bytes: 1600 }], ...(origin ? [['ORIGIN', origin] as const] : [])]),
      );
    const small = { messages: 100, bytes: 4000 };
    assert.equal(hasRoom({}, small), true);
    assert.equal(hasRoom({}, { ...small, bytes: 50_000_000 }), false);
    assert.equal(hasRoom({ max_msgs: 1000 }, small), false);
    assert.equal(hasRoom({ mirror: { ...mirror, external: { api: 'other' } } }, small), false);
    assert.equal(hasRoom({}), false);

    const summary = { format: 'v1', messages: 1, consumers: [filtered] } as unknown as ArchiveSummary;
    const stream = { config, summary, missingConsumers: [], hasRoomForCopies: true };
    assert.equal(findRelaxedLimits(stream, { rules: serverRules('2.14.11'), clustered: true }).length, 1);
  });

  it('applies to an omitted consumer, unless an ephemeral one would lose its replicas', () => {
    assert.equal(isRelaxed({ num_replicas: 3 }, [durable], [durable]), true);
    assert.equal(isRelaxed({}, [ephemeral], [durable]), true);
    assert.equal(isRelaxed({ num_replicas: 3 }, [ephemeral], [durable]), false);
  });

  it('never applies on a server that cannot set it back', () => {
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [durable], [durable], '2.9.10'), false);
  });
});

describe('the temporary limits retention of an interest follower on a standalone server', () => {
  function isRelaxed(
    config: object,
    consumers: ConsumerSnapshot[],
    version = '2.14.11',
    missingConsumers: ConsumerSnapshot[] = [],
  ) {
    const summary = { format: 'v1', messages: 1, consumers } as ArchiveSummary;
    const stream = { config: { name: 'A', retention: 'interest' as const, ...config }, summary, missingConsumers };
    return findRelaxedLimits(stream, { rules: serverRules(version), clustered: false }).length > 0;
  }

  it('applies above 20 consumers', () => {
    assert.equal(isRelaxed({ mirror }, crowd), true);
    assert.equal(isRelaxed({ sources: [mirror] }, crowd), true);
    assert.equal(isRelaxed({ mirror }, crowd.slice(1)), false);
    assert.equal(isRelaxed({}, crowd), false);
  });

  it('applies if a durable consumer is created after the upload', () => {
    assert.equal(isRelaxed({ mirror }, [], '2.14.11', [durable]), true);
    assert.equal(isRelaxed({ mirror }, [], '2.14.11', [ephemeral]), false);
    assert.equal(isRelaxed({ mirror, max_msgs: 100 }, [], '2.14.11', [filtered]), false);
  });

  it('does not apply if unneeded copies could evict the backlog', () => {
    for (const limit of sizeLimits) assert.equal(isRelaxed({ mirror, ...limit }, crowd), false);
  });

  it('never applies on a server that cannot set it back', () => {
    assert.equal(isRelaxed({ mirror }, crowd, '2.9.10'), false);
  });
});

describe('the risk that a plain upload of an interest stream discards new messages', () => {
  function mayDiscard(clustered: boolean, config: object, consumers = [durable], details: object = {}) {
    const upload = {
      config: { name: 'A', retention: 'interest', ...config },
      summary: { format: 'v1', messages: 1, consumers },
      source: { missingConsumers: [] },
      ...details,
    } as unknown as PlannedUpload;
    return mayDiscardNewMessages({ clustered, rules: serverRules('2.14.11') }, upload);
  }

  it('exists in a cluster only with several replicas', () => {
    assert.equal(mayDiscard(true, { subjects: ['A'], num_replicas: 3 }), true);
    assert.equal(mayDiscard(true, { subjects: ['A'], num_replicas: 1 }), false);
  });

  it('exists for a replicated follower that keeps its retention', () => {
    assert.equal(mayDiscard(true, { mirror, num_replicas: 3 }), false);
    assert.equal(mayDiscard(true, { mirror, num_replicas: 3 }, [durable, ephemeral]), true);
  });

  it('exists for a standalone follower with many consumers that keeps its retention', () => {
    assert.equal(mayDiscard(false, { mirror }, crowd), false);
    assert.equal(mayDiscard(false, { mirror, max_msgs: 100 }, crowd), true);
    assert.equal(mayDiscard(false, { mirror }, crowd, { keepsRetention: true }), true);
    assert.equal(mayDiscard(false, { mirror, max_msgs: 100 }), false);
  });
});
