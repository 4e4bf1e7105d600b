import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { credsAuthenticator } from 'nats';
import { readExample } from '../../../support/cli/readExamples';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { createOperatorSetup } from '../../../support/servers/operator';
import { natsServerVersions } from '../../../support/servers/tools';
import { connectTestClient } from '../../../support/servers/testClient';

interface Workflow {
  on: object;
  jobs: { nats: { steps: { if?: string; run?: string }[] } };
}

const { load } = createRequire(__filename)('js-yaml') as { load: (text: string) => Workflow };
const orders = { name: 'ORDERS', subjects: ['orders.*'] };

describe('the GitHub Actions example', () => {
  const { folder, env, write, runInShell } = useConfigurationTool();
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
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config: operator.config });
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

  it("states that the read-only user's plan was not validated", async () => {
    write({ 'orders.json': { ...orders, subjects: ['orders..new'] } });
    assert.match(await trigger('pull_request'), /has not validated 2 changes[^]*STREAM\.UPDATE/);
  });

  it('does not apply an edit that deletes messages', async () => {
    await trigger('push');
    const authenticator = credsAuthenticator(Buffer.from(deployer.creds));
    const nc = await connectTestClient({ servers: server.url, authenticator });
    await Promise.all(['a', 'b'].map((id) => nc.jetstream().publish(`orders.${id}`))).finally(() => nc.close());
    write({ 'orders.json': { ...orders, max_msgs: 1 } });
    assert.match(await trigger('pull_request'), /--backup-first --confirm ORDERS/);
    await assert.rejects(trigger('push'), { code: 2 });
    await assert.rejects(trigger('schedule'), { code: 5 });
  });
});
