import assert from 'node:assert/strict';
import { InterestCluster } from '../../support/application/interestCluster';
import { answerOnTerminal } from '../../support/cli/answerOnTerminal';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { findStep, LostServerSite, withSystemContext } from '../../support/incidents/lostServerSite';
import { messagesPerStream } from '../../support/servers/accountCluster';
import { natsServerVersions } from '../../support/servers/tools';
import { consume, range } from '../../support/streams/consumerClients';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const prod = ['--context', 'prod'];

for (const version of natsServerVersions.slice(-2)) {
  describe(`a runbook that is followed on nats-server ${version} @versions`, () => {
    const cleanUp = useCleanUp();
    const tool = useTool();
    const { run } = tool;

    /** Starts a cluster with the stream LOG, whose consumers on n3 were backed up with five of its messages waiting. */
    async function start(servers = ['n1', 'n2', 'n3']): Promise<LostServerSite> {
      const cluster = cleanUp(await InterestCluster.start(version, 3), (each) => each.stop());
      writeContextFiles(tool.folder(), cluster.contexts);
      const site = new LostServerSite(cluster, tool);
      await cluster.accounts.createStream('LOG', servers);
      await site.createConsumerOn('n3', 'LOG', 'billing');
      await site.createConsumerOn('n3', 'LOG', 'onlyNew', { deliver_policy: 'new' });
      for (let sent = 0; sent < 10; sent += 1) await cluster.client.jetstream().publish('LOG', 'entry');
      await consume(cluster.url, 'LOG', 'billing', 25);
      await consume(cluster.url, 'LOG', 'onlyNew', 5);
      return site;
    }

    it('recovers the account if each printed command is pasted directly after the previous one', async () => {
      const site = await start();
      const { cluster } = site;
      await cluster.accounts.createStream('SINGLE', ['n3']);
      await run(0, 'backup', ...prod);
      await cluster.server('n3').end();

      const first = await site.readSteps();
      const numberOf = (pattern: RegExp) => findStep(first, pattern).text.split(' ', 1).join();
      for (const { text, commands } of first) {
        if (/Start a replacement/.test(text)) await site.addServer();
        else assert.ok(commands.length > 0 || /Start n3|Stop the applications|Compare the server's/.test(text), text);
        for (const line of commands) await site.paste(line);
        if (!/Restore SINGLE/.test(text)) continue;
        const later = await site.readSteps();
        assert.ok(findStep(later, /\[done\] SINGLE/).text.startsWith(numberOf(/Restore SINGLE/)));
        assert.ok(findStep(later, /restore the position/).text.startsWith(numberOf(/restore the position/)));
      }

      await eventually(() => run(0, 'assess', ...prod, ...withSystemContext));
      assert.equal(await cluster.accounts.readMessageCount('SINGLE'), messagesPerStream);
      for (const name of ['billing', 'onlyNew'])
        assert.deepEqual(await consume(cluster.url, 'LOG', name, 5), range(26, 30));
    });

    it('waits for a consumer that still counts as offline when its restore starts', async () => {
      const site = await start();
      const { client, url } = site.cluster;
      await run(0, 'backup', ...prod);
      await site.addServer();
      await site.cluster.server('n3').end();

      const steps = await site.readSteps();
      const listed = new Promise((callback) => client.subscribe('$JS.API.CONSUMER.LIST.LOG', { max: 1, callback }));
      await client.flush();
      const restore = site.runInShell(`${findStep(steps, /restore the position/).commands[0]} --yes`);
      await listed;
      for (const line of findStep(steps, /Remove n3 from the peers/).commands) await site.paste(line);
      assert.match((await restore).output, /Restored 1 consumer/);
      assert.deepEqual(await consume(url, 'LOG', 'billing', 5), range(26, 30));
    });

    it('waits for the leader of a stream that the removal has just resumed', async () => {
      const site = await start(['n3', 'another']);
      await run(0, 'backup', ...prod);
      await site.addServer();
      await site.cluster.server('n3').end();

      const steps = await site.readSteps();
      for (const pattern of [/Resume LOG/, /restore the position/])
        for (const line of findStep(steps, pattern).commands) await site.paste(line);
      assert.deepEqual(await consume(site.cluster.url, 'LOG', 'billing', 5), range(26, 30));
    });

    it('ends the step of a recorded consumer that is deleted as the last one of its stream', async () => {
      const site = await start();
      const { cluster } = site;
      await site.addServer();
      await cluster.server('n3').stop();

      const { commands } = findStep(await site.readSteps(), /Remove n3 from the cluster/);
      for (const line of commands) await site.paste(line);
      for (const name of ['billing', 'onlyNew']) {
        await cluster.request(`CONSUMER.INFO.LOG.${name}`);
        await cluster.request(`CONSUMER.DELETE.LOG.${name}`);
      }
      await eventually(() => run(0, 'assess', ...prod, ...withSystemContext));
    });

    it('keeps the reset consumers, also after a backup, until they are restored or dismissed', async () => {
      const site = await start();
      const { cluster } = site;
      await run(0, 'backup', ...prod);
      await site.createConsumerOn('n3', 'LOG', 'EmailJob');
      await site.addServer();
      await cluster.server('n3').stop();

      const before = await site.readSteps();
      findStep(before, /Stop the applications of consumers LOG > EmailJob, [^]*may apply to consumer LOG > EmailJob\./);
      for (const line of findStep(before, /Remove n3 from the cluster/).commands) await site.paste(line);
      // The backup must save the reset positions.
      for (const name of ['EmailJob', 'billing', 'onlyNew']) await cluster.request(`CONSUMER.INFO.LOG.${name}`);
      await eventually(() => run(0, 'backup', ...prod));

      const { text, commands } = findStep(await site.readSteps(), /Restore the position of consumers LOG > EmailJob, /);
      assert.match(text, /billing is at sequence 1, and its recorded position is 26/);
      assert.match(text, /onlyNew is at sequence 31, and its recorded position is 26/);
      const { rows } = await answerOnTerminal(tool, ['assess', ...prod], {}, 1000);
      assert.match(rows.join('\n'), /Restore the position[^]*--consumer onlyNew[^]*--dismiss-consumer LOG\/EmailJob/);
      const findCommand = (words: string) => commands.find((line) => line.includes(words)) ?? assert.fail(text);
      assert.match(await site.paste(findCommand('--consumer billing')), /billing: moves from sequence 1 to 26/);
      await site.paste(findCommand('--consumer onlyNew'));
      for (const name of ['billing', 'onlyNew'])
        assert.deepEqual(await consume(cluster.url, 'LOG', name, 5), range(26, 30));

      const remaining = findStep(await site.readSteps(), /Restore the position of consumer LOG > EmailJob,/);
      assert.match(await site.paste(remaining.commands.at(-1) ?? ''), /none is lost or waiting for an action/);
    });
  });
}
