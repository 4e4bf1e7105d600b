import assert from 'node:assert/strict';
import {
  assertSameServer,
  compareServers,
  identifyServer,
  omitStreamFromIdentity,
  renewIdentity,
  withPlainRestore,
} from '../../../../src/engine/jobs/server/knownServer';
import type { StreamInfo } from '../../../../src/engine/model';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { plainSettings } from '../../../support/engine/engineRun';

interface Process {
  id: string;
  /** The creation time of each stream. */
  streams?: Record<string, string>;
  /** The owner of the fence of ORDERS. Default: there is no fence. */
  fenceOwner?: string;
  clusterName?: string | undefined;
  user?: string;
  isBehindLeaf?: boolean;
}

const fenceName = fenceNameOf('ORDERS');
const mismatch = { code: 'changedMeanwhile' };

function listStreams({ streams = {} }: Process): StreamInfo[] {
  return Object.entries(streams).map(([name, created]) => ({ config: { name }, created }) as StreamInfo);
}

function connect(process: Process): JetStreamApi {
  const { id, fenceOwner, clusterName, user } = process;
  const fences = new Map(fenceOwner ? [[fenceName, { name: fenceName, description: fenceOwner }]] : []);
  return {
    connection: {
      settings: { ...plainSettings('nats://127.0.0.1:1'), credentials: { user } },
      info: { serverName: id, serverId: id, clusterName },
    },
    isHandledLocally: process.isBehindLeaf !== true,
    clustered: clusterName !== undefined,
    listStreams: () => Promise.resolve({ streams: listStreams(process), missing: [], offline: [], fences }),
  } as unknown as JetStreamApi;
}

const identify = (process: Process) => identifyServer(connect(process), listStreams(process));

describe('the check of a restarted server on which another stream was recreated', () => {
  const first = { id: 'first', streams: { CACHE: 'early' } };
  const restarted = { id: 'second', streams: { CACHE: 'late' }, fenceOwner: 'this run' };

  function check(process: Process): Promise<void> {
    const server = identify(first);
    server.evidence?.fences.set(fenceName, { matches: (each) => each['description'] === 'this run', isDurable: true });
    return assertSameServer({ server }, connect(process));
  }

  it("accepts the run's own fence", () => check(restarted));

  it('rejects another fence of the same name', () =>
    assert.rejects(check({ ...restarted, fenceOwner: 'another run' }), mismatch));

  it('rejects the own fence in another account or cluster', async () => {
    const server = await renewIdentity(identify(first), connect(restarted));
    for (const change of [{ user: 'other' }, { clusterName: 'west' }]) {
      const other = { ...restarted, ...change };
      await assert.rejects(check(other), mismatch);
      await assert.rejects(assertSameServer({ server }, connect(other)), mismatch);
      assert.equal(compareServers(identify(first), identify(other), true), 'different');
    }
  });

  it('accepts a renewed identity after the fence has been removed', async () => {
    const server = await renewIdentity(identify(first), connect(restarted));
    await assertSameServer({ server }, connect({ id: restarted.id, streams: restarted.streams }));
  });
});

describe('the check between the stages of a plain restore', () => {
  /** Checks another connection after the run has restored AUDIT. */
  async function checkNextStage(first: Process, next: Process): Promise<void> {
    const server = withPlainRestore(identify(first), ['AUDIT', 'ORDERS']);
    await assertSameServer({ server }, connect(first));
    server.evidence?.plainRestore?.restored.add('AUDIT');
    await assertSameServer({ server }, connect(next));
  }

  it('is strict before the first stage', async () => {
    const server = withPlainRestore(identify({ id: 'first' }), ['AUDIT']);
    await assert.rejects(assertSameServer({ server }, connect({ id: 'second' })), mismatch);
  });

  it('accepts a restart of a server that had no streams', () =>
    checkNextStage({ id: 'first' }, { id: 'second', streams: { AUDIT: 'early' } }));

  it('rejects a server that lacks a restored stream', () =>
    assert.rejects(checkNextStage({ id: 'first' }, { id: 'second' }), /AUDIT, which this run has restored/));

  it('does not trust the address in the swap of a missing stream', async () => {
    const first = { id: 'first' };
    const server = omitStreamFromIdentity(withPlainRestore(identify(first), ['ORDERS']), 'ORDERS');
    await assertSameServer({ server }, connect(first));
    await assertSameServer({ server }, connect({ id: 'restarted' }));
    const other = connect({ id: 'other', streams: { BILLING: 'early' } });
    await assert.rejects(assertSameServer({ server }, other), /it has stream BILLING/);
  });

  it('accepts the recreation of all earlier streams only in a cluster whose name is known', async () => {
    const check = (clusterName?: string, isBehindLeaf = false) =>
      checkNextStage(
        { id: 'first', clusterName, streams: { CACHE: 'early' } },
        { id: 'second', clusterName, isBehindLeaf, streams: { CACHE: 'late', AUDIT: 'early' } },
      );
    await check('east');
    await assert.rejects(check(), mismatch);
    await assert.rejects(check('east', true), mismatch);
  });
});
