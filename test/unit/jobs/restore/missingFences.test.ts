import assert from 'node:assert/strict';
import {
  assertSameServer,
  identifyServer,
  omitStreamFromIdentity,
} from '../../../../src/engine/jobs/server/knownServer';
import type { StreamInfo } from '../../../../src/engine/model';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { plainSettings } from '../../../support/engine/engineRun';

describe('the check of a server that lacks the fence of a deleted stream', () => {
  const createStream = (name: string, created: string) => ({ config: { name }, created }) as StreamInfo;

  /** Checks another connection after the run has replaced A and deleted B. */
  function check(clusterName: string | undefined): Promise<void> {
    const connect = (id: string) =>
      ({
        connection: {
          settings: plainSettings('nats://127.0.0.1:1'),
          info: { serverName: id, serverId: id, clusterName },
        },
        listStreams: () => Promise.resolve({ streams: [createStream('A', 'later')], missing: [], offline: [] }),
      }) as unknown as JetStreamApi;
    const planned = identifyServer(connect('n1'), [createStream('A', 'first'), createStream('B', 'first')]);
    planned.evidence?.fences.set(fenceNameOf('B'), { matches: () => true, isDurable: true });
    const server = { ...omitStreamFromIdentity(planned, 'A', 'B'), trustsAddress: true as const };
    return assertSameServer({ server }, connect('n2'));
  }

  it('rejects a standalone server with another stream', () => assert.rejects(check(undefined), /different server/));

  it('accepts the same cluster, in which a fence is lost with its server', () => check('east'));
});
