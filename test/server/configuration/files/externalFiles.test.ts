import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import { formatToMatch } from '../../../../src/engine/config/verdict/formatToMatch';
import type { RestoreConfigurationResult } from '../../../../src/engine/results/configurationResults';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { compareConfiguration } from '../../../../src/engine/jobs/configuration/compare/compareLive';
import type { ConfigurationPlan } from '../../../../src/engine/jobs/configuration/plan/plan';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../../support/servers/natsCli';
import { withClient } from '../../../support/streams/sampleStreams';

eachServer('configuration files written by a user or another tool', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const writeConfigFile = (name: string, text: string | object) => {
    mkdirSync(temp('config'), { recursive: true });
    writeFileSync(temp('config', name), typeof text === 'string' ? text : JSON.stringify(text));
  };
  const plan = async (): Promise<ConfigurationPlan> => {
    const request = { settings: settings(), source: temp('config'), updateStreams: true };
    return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  };
  const apply = async (planned: ConfigurationPlan): Promise<RestoreConfigurationResult> => {
    const request = { settings: settings(), confirmed: [], undoFolder: temp('undo') };
    return (await finishRun((ctx) => applyConfiguration(request, planned, ctx))).result;
  };
  const actionsOf = ({ items }: ConfigurationPlan) =>
    items.map(({ change }) => `${change.consumer ?? change.stream} ${change.action}`);

  it('may use null for unset fields', async () => {
    writeConfigFile('stream_NULLS.json', {
      name: 'NULLS',
      subjects: ['nulls'],
      mirror: null,
      sources: null,
      placement: null,
    });
    const planned = await plan();
    assert.deepEqual(actionsOf(planned), ['NULLS create']);
    assert.deepEqual((await apply(planned)).failed, []);
    assert.deepEqual(actionsOf(await plan()), ['NULLS unchanged']);
  });

  it('may be the JSON output of "nats stream info" or "nats consumer info"', async () => {
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.add({ name: 'TOLD', subjects: ['told'] });
      await jsm.consumers.add('TOLD', { durable_name: 'C', ack_policy: AckPolicy.Explicit });
    });
    const runCliWithJson = (...args: string[]) => runNatsCliOrThrow(['--server', server().url, ...args, '-j']);
    writeConfigFile('told.json', await runCliWithJson('stream', 'info', 'TOLD'));
    writeConfigFile('consumer.json', await runCliWithJson('consumer', 'info', 'TOLD', 'C'));
    assert.deepEqual(actionsOf(await plan()), ['TOLD unchanged', 'C unchanged']);
    await withClient(server().url, (_, jsm) => jsm.consumers.delete('TOLD', 'C'));
    const applyResult = await apply(await plan());
    assert.deepEqual([applyResult.applied.length, applyResult.failed], [1, []]);
  });

  it('show no difference if they omit fields that the server inherits from a stream @versions', async () => {
    const limits = isServerVersionAtLeast(version, 10) ? { consumer_limits: { max_ack_pending: 50 } } : {};
    const files = {
      'stream_LIMITED.json': { name: 'LIMITED', ...limits },
      'stream_LIMITED_consumer_C.json': { durable_name: 'C', ack_policy: 'explicit' },
      'stream_MIRROR.json': { name: 'MIRROR', mirror: { name: 'ORIGIN' } },
      'stream_ORIGIN.json': { name: 'ORIGIN', allow_direct: true },
    };
    for (const [name, content] of Object.entries(files)) writeConfigFile(name, content);
    const applyResult = await apply(await plan());
    assert.deepEqual(
      applyResult.applied.map(({ differences }) => differences),
      [[], [], [], []],
    );
    assert.deepEqual(
      (await plan()).items.map(({ change }) => [change.action, change.changes]),
      Object.keys(files).map(() => ['unchanged', []]),
    );
    const streams = ['LIMITED', 'MIRROR', 'ORIGIN'];
    for (const source of ['', ...Object.keys(files)].map((name) => temp('config', name))) {
      const request = { settings: settings(), source, streams };
      const { pairs } = (await finishRun((ctx) => compareConfiguration(request, ctx))).result;
      assert.ok(pairs.some(({ left, right }) => left !== undefined && right !== undefined));
      for (const { compared, left, right, server: serverFacts } of pairs) {
        if (left === undefined || right === undefined) continue;
        assert.deepEqual([compared.state, compared.changes], ['same', []], left.file);
        const text = readFileSync(left.file, 'utf8');
        assert.equal(formatToMatch(right.kind, right.config, text, serverFacts), text);
      }
    }
  });
});
