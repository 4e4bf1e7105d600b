import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { AckPolicy, consumerOpts, createInbox, credsAuthenticator, type NatsConnection } from 'nats';
import { readExample } from '../../../support/cli/readExamples';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { createOperatorSetup } from '../../../support/servers/operator';
import { natsServerVersions } from '../../../support/servers/tools';
import { connectTestClient } from '../../../support/servers/testClient';

interface Workflow {
  on: object;
  jobs: { nats: { env: object; steps: { if?: string; run?: string }[] } };
}

const { load } = createRequire(__filename)('js-yaml') as { load: (text: string) => Workflow };
const orders = { name: 'ORDERS', subjects: ['orders.*'] };

describe('the GitHub Actions example', () => {
  const { folder, env, read, write, runInShell } = useConfigurationTool();
  const { on, jobs } = load(readExample('github-actions.yaml'));
  const operator = createOperatorSetup();
  const deployer = operator.createUser('deployer');
  const reads = [
    'INFO',
    'STREAM.NAMES',
    'STREAM.LIST',
    'STREAM.INFO.*',
    'CONSUMER.NAMES.*',
    'CONSUMER.LIST.*',
    'CONSUMER.INFO.*.*',
  ];
  const reader = operator.createUser('reader', { allow: reads.map((each) => `$JS.API.${each}`) });
  let server: NatsServer;
  const cleanUp = useCleanUp();
  const options = { version: natsServerVersions.at(-1) ?? '', config: operator.config };
  const connect = () =>
    connectTestClient({ servers: server.url, authenticator: credsAuthenticator(Buffer.from(deployer.creds)) });
  beforeEach(async () => {
    server = await startNatsServer(options);
    Object.assign(env, jobs.nats.env);
    write({ 'orders.json': orders, 'mail.json': { durable_name: 'mail', ack_policy: 'explicit' } });
  });
  afterEach(() => server.stop());

  /** Runs the workflow's commands for an event, except the installation. */
  function trigger(event: 'pull_request' | 'push' | 'schedule'): Promise<string> {
    assert.ok(event in on);
    Object.assign(env, {
      NATS_URL: server.url,
      RUNNER_TEMP: folder(),
      CREDS: (event === 'push' ? deployer : reader).creds,
    });
    const steps = jobs.nats.steps.filter((step) => [undefined, `github.event_name == '${event}'`].includes(step.if));
    return runInShell(steps.flatMap(({ run = '' }) => (run.startsWith('npm ') ? [] : run)).join('\n'));
  }

  it('shows a change, applies it on merge, and then finds no drift', async () => {
    assert.match(await trigger('pull_request'), /create stream ORDERS/);
    await assert.rejects(trigger('schedule'), { code: 5 });
    await trigger('push');
    await trigger('schedule');
  });

  /** Starts an application with a fixed consumer, one for its pod, and a push consumer with a generated inbox. */
  async function startApplication(pod: string): Promise<{ nc: NatsConnection; received: string[] }> {
    const nc = cleanUp(await connect(), (each) => each.close());
    const jsm = await nc.jetstreamManager();
    await jsm.streams.add(orders);
    for (const name of ['audit', pod])
      await jsm.consumers.add('ORDERS', { durable_name: name, ack_policy: AckPolicy.Explicit });
    const received: string[] = [];
    const push = consumerOpts().durable('push').deliverTo(createInbox('shop')).ackExplicit();
    await nc.jetstream().subscribe(
      'orders.*',
      push.callback((_, message) => void received.push(message?.subject ?? '')),
    );
    return { nc, received };
  }

  async function assertGreen(): Promise<void> {
    assert.match(await trigger('pull_request'), /Dry run: 0 changes/);
    await trigger('schedule');
    assert.match(await trigger('push'), /Created 0 and updated 0 of 3/);
  }

  it('stays green next to an application that creates consumers, until a setting changes @full', async () => {
    const operate = (command: string) => runInShell(`jetstream-backup ${command} --name prod --creds nats.creds`);
    await trigger('push');
    const first = await startApplication('pod-1');
    await first.nc.jetstream().publish('orders.old');
    await assert.rejects(trigger('schedule'), { code: 5, stdout: /--exclude-consumer/ });
    env['EXCLUSIONS'] = '--exclude-consumer=pod-* --exclude-consumer=audit';
    await operate('export nats $EXCLUSIONS');
    const pushFile = 'orders_consumer_push.json';
    assert.deepEqual(readdirSync(folder('nats')), ['mail.json', 'orders.json', pushFile]);
    await assertGreen();

    await (await first.nc.jetstreamManager()).consumers.delete('ORDERS', 'pod-1');
    await first.nc.close();
    await server.end();
    server = await cleanUp(server, (each) => each.stop()).restart();
    const second = await startApplication('pod-2');
    await assertGreen();

    await operate('backup');
    await second.nc.close();
    await server.stop();
    server = await startNatsServer({ ...options, port: server.port });
    const { nc, received } = await startApplication('pod-3');
    await operate("repair --yes --confirm '*'");
    await assertGreen();
    const { consumers } = await nc.jetstreamManager();
    assert.deepEqual(
      (await consumers.list('ORDERS').next()).map(({ name }) => name),
      ['audit', 'mail', 'pod-2', 'pod-3', 'push'],
    );
    const { config } = await consumers.info('ORDERS', 'push');
    assert.ok(!read(pushFile).includes(config.deliver_subject ?? ''), 'the application must have a new inbox');
    assert.match(await operate('export nats $EXCLUSIONS'), /Wrote 0 files/);

    write({ [pushFile]: read(pushFile).replace('"max_deliver": -1', '"max_deliver": 7') });
    await assert.rejects(trigger('schedule'), { code: 5, stdout: /max_deliver/ });
    await trigger('push');
    await assertGreen();
    const { config: updated } = await consumers.info('ORDERS', 'push');
    assert.deepEqual([updated.max_deliver, updated.deliver_subject], [7, config.deliver_subject]);
    await nc.jetstream().publish('orders.new');
    await eventually(() => assert.ok(received.includes('orders.new')));
  });

  it("states that the read-only user's plan was not validated", async () => {
    write({ 'orders.json': { ...orders, description: 'new' } });
    assert.match(await trigger('pull_request'), /has not validated 2 changes[^]*STREAM\.UPDATE/);
  });

  it('fails the check and the merge of an edit that deletes messages', async () => {
    await trigger('push');
    const nc = await connect();
    await Promise.all(['a', 'b'].map((id) => nc.jetstream().publish(`orders.${id}`))).finally(() => nc.close());
    write({ 'orders.json': { ...orders, max_msgs: 1 } });
    await assert.rejects(trigger('pull_request'), {
      code: 2,
      stdout: /Deletes 1 message[^]*--update-streams --confirm ORDERS/,
    });
    await runInShell('jetstream-backup apply nats --update-streams --dry-run --creds nats.creds');
    await assert.rejects(trigger('push'), { code: 2 });
    await assert.rejects(trigger('schedule'), { code: 5 });
  });
});
