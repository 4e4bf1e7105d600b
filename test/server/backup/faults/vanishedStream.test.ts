import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, type JetStreamManager } from 'nats';
import type { BackupResult } from '../../../../src/engine/results/runResults';
import { fenceNameOf } from '../../../../src/engine/util/fenceName';
import { useTool } from '../../../support/engine/useTool';
import { useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

type Change = [request: string, apply: (jsm: JetStreamManager) => Promise<unknown>];

const deleteJob = (jsm: JetStreamManager) => jsm.streams.delete('JOB');
const deletion: Change = ['STREAM.SNAPSHOT.JOB', deleteJob];

for (const version of natsServerVersions)
  describe(`a stream that is deleted during a backup of nats-server ${version}`, () => {
    const tool = useTool();
    const link = useFlakyLink(version);
    const location = ['--name', 'test', '--directory', 'sets'];

    /** Backs up JOB and ORDERS twice. In the second backup, applies the changes in order, each before its request. */
    async function backUp(exitCode: number, changes: Change[], ...args: string[]) {
      const { url } = await link.startServer();
      await withClient(url, async (nc, jsm) => {
        for (const name of ['JOB', 'ORDERS']) {
          await jsm.streams.add({ name });
          await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
          await nc.jetstream().publish(name, 'body');
        }
      });
      const pending: Change[] = [];
      const relay = await link.connect(url, (bytes) => {
        const change = pending[0] && bytes.includes(pending[0][0]) ? pending.shift() : undefined;
        return change && withClient(url, (_, jsm) => change[1](jsm));
      });
      const command = ['backup', '--server', relay.url, ...location, ...args];
      await tool.run(0, ...command);
      pending.push(...changes);
      const { result } = await tool.runWithJson<BackupResult>(exitCode, ...command);
      assert.deepEqual(pending, []);
      return result;
    }

    for (const request of ['CONSUMER.LIST', 'STREAM.SNAPSHOT'])
      it(`is left out if it vanishes before ${request}`, async () => {
        const { directory = '', streams, missingStreams } = await backUp(0, [[`${request}.JOB`, deleteJob]]);
        assert.deepEqual([streams.map(({ name }) => name), missingStreams], [['ORDERS'], ['JOB']]);
        assert.doesNotMatch(readdirSync(directory, { recursive: true }).join(), /JOB/);
        await tool.run(0, 'verify', directory);
        await tool.run(0, 'status', ...location);
      });

    if (version !== natsServerVersions.at(-1)) return;

    it('is taken again if it was recreated', async () => {
      const recreation: Change = ['STREAM.LIST', (jsm) => jsm.streams.add({ name: 'JOB', subjects: ['second'] })];
      const { directory = '' } = await backUp(0, [deletion, recreation], '--expect-resets', 'JOB');
      assert.match(readFileSync(join(directory, 'config', 'stream_JOB.json'), 'utf8'), /second/);
      await tool.run(0, 'verify', directory);
    });

    it('fails if the user named it', () => backUp(3, [deletion], '--stream', 'JOB', '--stream', 'ORD*'));

    it('fails if it has a fence', () =>
      backUp(3, [deletion, ['STREAM.LIST', (jsm) => jsm.streams.add({ name: fenceNameOf('JOB') })]]));

    it('fails if no other stream has survived', () =>
      backUp(3, [
        deletion,
        ['STREAM.LIST', (jsm) => jsm.streams.delete('ORDERS').then(() => jsm.streams.add({ name: 'ORDERS' }))],
      ]));
  });
