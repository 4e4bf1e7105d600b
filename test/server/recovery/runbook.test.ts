import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { connect } from 'nats';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { buildRunbook, type Runbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import type { NatsServer } from '../../support/servers/natsServer';
import { natsCliPath, natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const buildServerConfig = (server: string) => `
  server_tags: [${server}]
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }] }
    SYS { users: [{ user: sys, password: sys }] }
  }
  system_account: SYS
  no_auth_user: app`;

const version = natsServerVersions.at(-1) ?? '';

describe(`runbook for a nats-server ${version} cluster`, () => {
  const folder = useTempDir();
  let cluster: Cluster;
  let runbook: Runbook | undefined;
  const started: NatsServer[] = [];

  before(async () => {
    cluster = await startCluster({ version, config: buildServerConfig });
    await withClient(cluster.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'THREE', subjects: ['THREE'], num_replicas: 3 });
      const noPlacement: object = { placement: undefined };
      for (const name of ['SAVED', 'UNSAVED']) {
        const placement = { cluster: cluster.name, tags: ['n3'] };
        const { config } = await jsm.streams.add({ name, subjects: [name], placement });
        await jsm.streams.update(name, { ...config, ...noPlacement });
      }
      for (const name of ['THREE', 'SAVED', 'UNSAVED']) {
        await eventually(() => nc.jetstream().publish(name, 'one', { msgID: 'one' }));
      }
    });
  });
  after(async () => {
    for (const server of started) await server.stop();
    await cluster.stop();
  });

  /**
   * Polls until the runbook has the expected steps. `+` marks a step as done, `…` as in progress and `-` as waiting.
   */
  const waitForSteps = (...expected: string[]) =>
    eventually(async () => {
      const settings = plainSettings(cluster.url);
      const systemSettings = { ...settings, context: 'system', credentials: { user: 'sys', password: 'sys' } };
      const catalog = await readCatalog(folder('backups'), 'test');
      const assessment = (ctx: OperationContext) => assessRecovery({ settings, systemSettings, catalog }, ctx);
      runbook = await buildRunbook((await finishRun(assessment)).result, runbook);
      const marks = { open: '', done: '+', underWay: '…', waits: '-' };
      const steps = runbook.steps.map(({ kind, state, open, underWay, done }) =>
        [`${marks[state]}${kind}`, ...open, ...underWay, ...done].join(' '),
      );
      assert.deepEqual(steps, expected);
      return runbook;
    });
  const runCliCommand = async (line = '') => {
    const [, ...words] = line.replace(/ --context \S+/, '').split(' ');
    const args = ['--server', cluster.url, '--timeout', '1s', ...words, '--force'];
    // Ignore errors. The stream's server is down, so the CLI can time out even if the command succeeds.
    await promisify(execFile)(natsCliPath(), args).catch(() => undefined);
  };
  const sendSystemRequest = async (subject: string, body: object) => {
    const nc = await connect({ servers: cluster.url, user: 'sys', pass: 'sys' });
    const reply = await nc.request(subject, JSON.stringify(body), { timeout: 30_000 });
    await nc.close();
    assert.doesNotMatch(reply.string(), /"error"/);
  };

  it('tracks the recovery of lost streams, and asks for another server if the lost one is removed', async () => {
    const streams = ['THREE', 'SAVED'];
    await runBackup(backupRequest(plainSettings(cluster.url), folder('backups'), { streams }));
    await waitForSteps('backUp UNSAVED');
    cluster.servers[2]?.signal('SIGTERM');
    const pendingSteps = ['-replaceServer n3', '-removeServer n3', '-compare SAVED'];
    const lost = await waitForSteps('startServers n3', 'restore SAVED', 'keepDisks UNSAVED', ...pendingSteps);

    const [, restore, keepDisks] = lost.steps;
    const [{ source = '' } = {}] = restore?.commands?.[0]?.targets ?? [];
    await runCliCommand('nats stream rm SAVED');
    await waitForSteps('startServers n3', 'restore SAVED', 'keepDisks UNSAVED', ...pendingSteps);
    await runRestore(restoreRequest(plainSettings(cluster.url), source, { streams: ['SAVED'] }));
    await runCliCommand(keepDisks?.typed?.[0]?.toString());
    const completedSteps = ['+restore SAVED', '+keepDisks UNSAVED'];
    await waitForSteps('startServers n3', ...completedSteps, 'replaceServer n3', '-removeServer n3', 'compare SAVED');

    await sendSystemRequest('$JS.API.SERVER.REMOVE', { peer: 'n3' });
    await waitForSteps(...completedSteps, 'addServer THREE', '+removeServer n3', 'compare SAVED');
  });

  if (serverRules(version).supportsMetaRescue) {
    it('lists the steps to regain a quorum after the cluster has lost it', async () => {
      runbook = undefined;
      await withClient(cluster.url, (_, jsm) => jsm.streams.delete('SAVED'));
      cluster.servers[1]?.signal('SIGTERM');
      await waitForSteps('startServers n2', 'regainMajority n2');
      // Retry, because the server rejects the rescue request while it still recognizes a meta leader.
      await eventually(() => sendSystemRequest('$JS.API.META.RESCUE', { quorum_needed: 1 }));
      await waitForSteps('startServers n2', '+regainMajority n2', 'removeServer n2');
      await sendSystemRequest('$JS.API.SERVER.REMOVE', { peer: 'n2' });
      await waitForSteps('saveFirst THREE', '+regainMajority n2', 'addServer THREE', '+removeServer n2');
    });
  }
});
