import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, type StreamConfig } from 'nats';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { drainBacklog } from '../../../support/application/checkAftermath';
import { describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { answerOnTerminal } from '../../../support/cli/answerOnTerminal';
import { numbered } from '../../../support/engine/useMergeSite';
import { eventually } from '../../../support/eventually';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const backlog = numbered('old', 20);
const newer = numbered('new', 5);
const unwanted = numbered('unwanted', 60);
const restore = ['restore', '--stream', 'ORDERS'];

function useFilteredMirror(version: string, replicas: number, serverConfig?: string) {
  const site = useSwapSite(version, replicas, serverConfig);
  const publish = (subject: string, payloads: string[]) =>
    withClient(site.url(), async (nc) => {
      for (const payload of payloads)
        await eventually(() => nc.jetstream().publish(subject, payload, { msgID: payload }));
    });
  const awaitCopies = (count: number) =>
    eventually(async () => assert.equal((await site.readInfo()).state.last_seq, count));
  const awaitAllCopies = () => awaitCopies(backlog.length + unwanted.length + newer.length);
  return {
    site,
    publish,
    awaitCopies,
    /** Starts a restore, which continues after its upload only once the mirror has copied everything. */
    startRestore: () =>
      site.startHeld(restore, (step) => (step === 'directly after the upload' ? awaitAllCopies() : undefined)).ended,

    /** Backs up the mirror ORDERS with its backlog, and deletes it. Its origin then gets mostly messages that no consumer needs. */
    async loseMirror(limits: Partial<StreamConfig>) {
      await withClient(site.url(), async (_, jsm) => {
        await jsm.streams.add({ name: 'ORIGIN', subjects: ['ORIGIN.*'], max_bytes: 1e6 });
        const mirror = { name: 'ORDERS', mirror: { name: 'ORIGIN' }, num_replicas: replicas, ...limits };
        await jsm.streams.add({ ...mirror, retention: RetentionPolicy.Interest });
        // A standalone server is only at risk with more than 20 consumers.
        for (const name of ['worker', ...numbered('other', replicas === 1 ? 20 : 0)])
          await jsm.consumers.add('ORDERS', {
            durable_name: name.replace(' ', ''),
            ack_policy: AckPolicy.Explicit,
            filter_subject: name === 'worker' ? 'ORIGIN.eu' : 'ORIGIN.other',
          });
      });
      await publish('ORIGIN.eu', backlog);
      await awaitCopies(backlog.length);
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
      await publish('ORIGIN.us', unwanted);
      await publish('ORIGIN.eu', newer);
    },

    async assertDelivers() {
      await awaitAllCopies();
      if (replicas > 1)
        await withClient(site.url(), async (nc) => {
          await moveLeader(nc, 'STREAM', 'ORDERS');
          await moveLeader(nc, 'CONSUMER', 'ORDERS.worker');
        });
      const expected = [...backlog, ...newer];
      assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', 'worker', expected.length), expected);
    },

    async assertConfiguration(expected: Partial<StreamConfig>, unfinishedCount = 0) {
      const { config } = await site.readInfo();
      assert.deepEqual(config, { ...config, retention: RetentionPolicy.Interest, ...expected });
      assert.equal((await findOperations(site.tool.folder('sets'))).operations.length, unfinishedCount);
    },
  };
}

for (const [version, replicas] of [
  [newestV1Version, 1],
  [newestV1Version, 3],
  [newestVersion, 3],
] as const)
  describe(`the restore of a filtered interest mirror whose copies reach its limit on ${describeServers(version, replicas)} @versions`, () => {
    const { site, ...mirror } = useFilteredMirror(version, replicas);

    it(`keeps every message, and sets the limits back${replicas === 1 ? ' @quick' : ''}`, async () => {
      const limits = { max_msgs: 50, max_bytes: 3000 };
      await mirror.loseMirror(limits);
      const { code, out } = await mirror.startRestore();
      assert.equal(code, 0, out);
      assert.match(out, /uploaded with max_msgs -1/);
      await mirror.assertConfiguration(limits);
      await mirror.assertDelivers();
    });

    for (const step of ['before the retention is set back', 'before the sweep'] as const)
      it(`keeps every message in the resolution of a restore that was killed ${step}`, async () => {
        await mirror.loseMirror({ max_msgs: 50 });
        await site.kill(restore, step);
        await site.run(0, 'restore', '--resolve', 'finish');
        await mirror.assertConfiguration({ max_msgs: 50 });
        await mirror.assertDelivers();
      });
  });

describe(`the lifted limit of a filtered interest mirror on nats-server ${newestV1Version}`, () => {
  const { site, ...mirror } = useFilteredMirror(
    newestV1Version,
    1,
    buildDeniedUserConfig('no_create', '$JS.API.CONSUMER.DURABLE.CREATE.>'),
  );

  it('is set back only once the backlog fits, even with a confirmation', async () => {
    await mirror.loseMirror({ max_msgs: 22 });
    const { code, out } = await mirror.startRestore();
    assert.equal(code, 3, out);
    assert.match(out, /still has max_msgs -1 instead of 22\. Setting max_msgs to 22 would delete[^]*--resolve finish/);
    const early = await site.run(1, 'restore', '--resolve', 'finish');
    assert.match(early.out + early.log, /Let them finish their backlog first/);
    await mirror.assertConfiguration({ max_msgs: -1 }, 1);
    await mirror.assertDelivers();
    await site.run(0, 'restore', '--resolve', 'finish');
    await mirror.assertConfiguration({ max_msgs: 22 });
  });

  for (const [outcome, confirmation, exitCode, messages] of [
    ['is set back with --confirm', ['--confirm', 'ORDERS'], 0, 25],
    ['stays lifted without --confirm', [], 1, 26],
  ] as const)
    it(`${outcome} if an unneeded copy arrives after the plan of the resolution`, async function () {
      if (process.platform !== 'linux') this.skip();
      await mirror.loseMirror({ max_msgs: 50 });
      await withClient(site.url(), (_, jsm) => jsm.streams.purge('ORIGIN', { filter: 'ORIGIN.us' }));
      await site.kill(restore, 'before the retention is set back');
      const copyAndAgree = async () => {
        await mirror.publish('ORIGIN.us', ['late']);
        await mirror.awaitCopies(backlog.length + unwanted.length + newer.length + 1);
        return 'y';
      };

      const args = ['restore', '--resolve', 'finish', ...site.target(), ...confirmation];
      const { code, screen } = await answerOnTerminal(site.tool, args, { '[y/N]': copyAndAgree });

      assert.deepEqual([code, (await site.readInfo()).state.messages], [exitCode, messages], screen);
    });

  it('stays lifted if the user may not create the consumer of the sweep', async () => {
    await mirror.loseMirror({ max_msgs: 100 });
    const url = site.url().replace('//', '//no_create:secret@');
    const { out } = await site.tool.run(3, ...restore, '--server', url, ...site.location(), '--yes');
    assert.match(out, /Grant the permissions for CONSUMER\.CREATE/);
    await mirror.assertConfiguration({ max_msgs: -1 }, 1);
  });

  it('is set back only once max_consumers has room for the sweep', async () => {
    await mirror.loseMirror({ max_msgs: 100, max_consumers: 21 });
    const { code, out } = await mirror.startRestore();
    assert.equal(code, 3, out);
    assert.match(out, /Raise max_consumers of ORDERS/);
    await mirror.assertConfiguration({ max_msgs: -1 }, 1);
    await withClient(site.url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'other1'));
    await site.run(0, 'restore', '--resolve', 'finish');
    await mirror.assertConfiguration({ max_msgs: 100 });
    await mirror.assertDelivers();
  });
});

describe(`the restore of a filtered interest mirror into an account that requires max_bytes on nats-server ${newestV1Version}`, () => {
  const account =
    'accounts { APP { jetstream { max_bytes_required: true }, users: [{ user: app }] } }\nno_auth_user: app';
  const { site, ...mirror } = useFilteredMirror(newestV1Version, 1, account);

  it('changes nothing, and prints a limit that keeps every message', async () => {
    await mirror.loseMirror({ max_bytes: 3000 });
    const { out, log } = await site.run(1, ...restore);
    assert.deepEqual(await site.listStreams(), ['ORIGIN']);
    const config = /--config '(\{"max_bytes":\d+\})'/.exec(out + log)?.[1] ?? assert.fail(out + log);
    await site.run(0, ...restore, '--config', config);
    await mirror.assertDelivers();
  });
});
