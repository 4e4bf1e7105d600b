import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { ConnectionSettings, ConsumerConfig, StreamConfig } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import type { RestoreConfigurationResult } from '../../../src/engine/results/configurationResults';
import { useTempDir } from '../disk/tempDir';
import { finishRun } from './engineRun';

const neverAborted = new AbortController().signal;

/** Plans and applies configuration files for one account. */
export interface ConfigurationRuns {
  /** A connection for test setup and assertions, open during the suite. */
  readonly api: JetStreamApi;
  /** Writes the files of a stream and its consumers, and plans them with updates enabled. */
  plan(stream: StreamConfig, ...consumers: ConsumerConfig[]): Promise<ConfigurationPlan>;
  /** Applies a plan without a safety backup, and asserts that every change succeeds. */
  apply(plan: ConfigurationPlan, ...confirmed: string[]): Promise<RestoreConfigurationResult>;
  /** Plans and applies the files, and returns the plan's warnings as one text. */
  change(stream: StreamConfig, ...consumers: ConsumerConfig[]): Promise<string>;
  /** Applies a stream's file with a recreation, and asserts that it succeeds. */
  recreate(stream: StreamConfig): Promise<void>;
}

/** Registers the hooks that connect to the server for the enclosing suite. */
export function useConfigurationRuns(settings: () => ConnectionSettings): ConfigurationRuns {
  const temp = useTempDir();
  let api: JetStreamApi;
  before(async () => {
    api = await JetStreamApi.open(await connectForRun(settings(), neverAborted));
  });
  after(() => api.connection.close());

  async function planFiles(stream: StreamConfig, consumers: ConsumerConfig[], options = {}) {
    const source = mkdtempSync(temp('config-'));
    writeFileSync(join(source, `stream_${stream.name}.json`), JSON.stringify(stream));
    for (const each of consumers)
      writeFileSync(join(source, `stream_${stream.name}_consumer_${each.durable_name}.json`), JSON.stringify(each));
    const request = { settings: settings(), source, updateStreams: true, ...options };
    return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  }

  async function applyPlan(plan: ConfigurationPlan, options = {}) {
    const request = { settings: settings(), confirmed: [], undoFolder: temp('undo'), ...options };
    const { result } = await finishRun((ctx) => applyConfiguration(request, plan, ctx));
    assert.deepEqual([result.problems, result.failed], [[], []]);
    return result;
  }

  const runs: ConfigurationRuns = {
    get api() {
      return api;
    },
    plan: (stream, ...consumers) => planFiles(stream, consumers),
    apply: (plan, ...confirmed) => applyPlan(plan, { confirmed, backUpFirst: false }),
    async recreate(stream) {
      const safety = { safetyFolder: temp('safety'), parallel: 1, toolVersion: '0.0.0' };
      await applyPlan(await planFiles(stream, [], { recreate: true }), { confirmed: [stream.name], safety });
    },
    async change(stream, ...consumers) {
      const plan = await runs.plan(stream, ...consumers);
      await runs.apply(plan);
      return plan.items.flatMap(({ change }) => change.warnings).join('\n');
    },
  };
  return runs;
}

/** Returns the reasons for which a plan rejects its items, as one text. */
export function rejectionsOf({ items }: ConfigurationPlan): string {
  return items
    .flatMap(({ change: { error, changes } }) => [
      ...(error === undefined ? [] : [error.message]),
      ...changes.flatMap(({ verdict, reason = '' }) => (verdict === 'refused' ? [reason] : [])),
    ])
    .join('\n');
}
