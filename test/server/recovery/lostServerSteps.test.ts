import assert from 'node:assert/strict';
import { join } from 'node:path';
import { readConsumerRecords } from '../../../src/engine/catalog/logs/consumerLog';
import { InterestCluster } from '../../support/application/interestCluster';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { findStep, LostServerSite, withSystemContext, type Assessed } from '../../support/incidents/lostServerSite';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const limit = 2 * 1024 * 1024;
const assess = ['assess', '--context', 'prod'];

describe('the steps of an assessment', () => {
  const cleanUp = useCleanUp();
  const tool = useTool();
  const { run, runWithJson } = tool;

  const readShortForm = async (...flags: string[]) =>
    (await answerOnTerminal(tool, [...assess, ...flags], {}, 1000)).rows.join('\n');

  // The tests share a cluster to save time, so the one that stops a server comes last.
  let cluster: InterestCluster;
  before(async () => {
    cluster = await InterestCluster.start(natsServerVersions.at(-1) ?? '', 3, { maxFile: limit, domain: 'hub' });
  });
  beforeEach(() => {
    const { contexts } = cluster;
    writeContextFiles(tool.folder(), { ...contexts, edge: { ...contexts.system, jetstream_domain: 'edge' } });
  });
  after(() => cluster.stop());

  async function deleteStreams(): Promise<void> {
    const { streams } = await cluster.request<{ streams: string[] | null }>('STREAM.NAMES');
    for (const name of streams ?? []) await cluster.request(`STREAM.DELETE.${name}`);
  }

  it('heal every interest stream on a server with a short replica, before a repair', async () => {
    await cluster.createStreams(2);
    await cluster.request('STREAM.CREATE.LOG', { name: 'LOG', num_replicas: 3 });
    const js = cluster.client.jetstream();
    for (const subject of ['LOG', 'Q02.left', ...Array<string>(77).fill('Q01.left')])
      await eventually(() => js.publish(subject, 'job'));
    await run(0, 'backup', '--context', 'prod');
    await cluster.request('STREAM.DELETE.LOG');
    await cluster.request('STREAM.CREATE.LOG', { name: 'LOG', num_replicas: 3 });
    await cluster.moveLeadersTo('n3');
    // Only a race after the loss of a server creates a real short replica, so the relay changes the report of n3.
    const hold = (bytes: Buffer) => {
      const report = /"server":\{"name":"n3"[^\r]*?"messages":(?=77,"bytes":\d+,"first_seq")/.exec(
        bytes.toString('latin1'),
      );
      if (report) bytes.write('70', report.index + report[0].length);
      return undefined;
    };
    const relay = cleanUp(await startRelay({ target: new URL(cluster.url).host, hold }), (each) => each.cut());
    writeContextFiles(tool.folder(), { system: { ...cluster.contexts.system, url: relay.url } });

    const { result } = await runWithJson<Assessed>(8, ...assess, ...withSystemContext);
    assert.deepEqual(
      result.streams.map(({ verdict }) => verdict),
      ['behindBackup', 'shortReplica', 'healthy'],
    );
    assert.deepEqual(result.steps.find(({ kind }) => kind === 'healReplica')?.open, ['Q02', 'Q01']);
    const out = await readShortForm(...withSystemContext);
    assert.match(out, /includes\sQ02\.[^]*every other account on n3/);
    assert.match(out, /step-down Q01 all [^]*step-down Q02 left [^]*step-down Q02 --pre[^]*jetstream-backup repair/);
  });

  it('name the limit, the consumers and the flags that the loss of a server needs', async () => {
    await deleteStreams();
    const site = new LostServerSite(cluster, tool);
    const { accounts } = cluster;
    await accounts.createStream('LOG', ['n1', 'n2', 'n3']);
    await accounts.createStream('SINGLE', ['n3']);
    await site.createConsumerOn('n3', 'LOG', 'saved');
    await site.fill('SINGLE', 0.6 * limit);
    await run(0, 'backup', '--context', 'prod');
    await site.createConsumerOn('n3', 'LOG', 'later');
    await cluster.server('n3').end();

    const steps = await site.readSteps('prod', ['--system-context', 'edge']);
    findStep(steps, /raise the account's limit for file storage from 2.0 MiB/);
    findStep(steps, /stopped, and not just unreachable[^]*--assume-lost SINGLE/);
    findStep(steps, /Stop the applications of consumers LOG > later and LOG > saved/);
    findStep(steps, /peer-remove n3 --js-domain hub --context edge/);
    findStep(steps, /--consumer later --until '<LAST[^]*restore \S+ --stream LOG --consumer saved --start-sequence/);
    const out = await readShortForm();
    assert.match(out, /raise the account's limit/);
    assert.doesNotMatch(out, /--assume-lost|--consumer/);

    // The assessment has recorded both consumers, and no other.
    assert.match(
      (await run(2, ...assess, '--dismiss-consumer', 'LOG/other')).log,
      /no recorded position of consumer LOG > other/,
    );
    assert.equal((await readConsumerRecords(join(tool.folder(), 'jetstream-backups', 'prod'))).length, 2);

    // The lost bytes count even if no stream has a replica on that server anymore.
    await deleteStreams();
    await site.setLimit(Math.floor(0.6 * limit));
    assert.match((await run(8, ...assess, '--name', 'none')).out, /storage limit needs attention/);
  });
});
