import assert from 'node:assert/strict';
import { findRelaxedLimits } from '../../../../src/engine/jobs/restore/checks/findRelaxedLimits';
import type { ArchiveSummary, ConsumerSnapshot } from '../../../../src/engine/model';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

describe('the temporary limits retention of an interest stream in a cluster', () => {
  const durable = { name: 'worker', config: { durable_name: 'worker' } } as ConsumerSnapshot;
  const ephemeral = { name: 'watcher', config: {} } as ConsumerSnapshot;
  const mirror = { name: 'ORIGIN' };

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
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [durable, ephemeral]), true);
    assert.equal(isRelaxed({ mirror, num_replicas: 3 }, [ephemeral]), false);
    assert.equal(isRelaxed({ mirror }, [durable]), false);
    assert.equal(isRelaxed({ num_replicas: 3 }, [durable]), false);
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
