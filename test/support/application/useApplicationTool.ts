import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RestoreResult } from '../../../src/engine';
import { readPayloads } from '../engine/replaceRun';
import { useTool } from '../engine/useTool';
import { withNatsServer } from '../servers/natsServer';
import { runNatsCliOrThrow } from '../servers/natsCli';
import { newestVersion } from '../servers/tools';

/** The command-line tool for tests with a `TestApplication`. Call this inside a `describe`. */
export function useApplicationTool() {
  const tool = useTool();
  const location = () => ['--name', 'test', '--directory', tool.folder('sets')];
  const target = (url: string) => ['--server', url, ...location()];
  const confirmation = ['--yes', '--confirm', 'ORDERS', '--confirm', 'KV_STATE'];
  const restoreArguments = (url: string, ...args: string[]) => ['restore', ...target(url), ...confirmation, ...args];
  const backUp = (url: string, ...args: string[]) => tool.run(0, 'backup', ...target(url), ...args);
  return {
    ...tool,
    backUp,
    restoreArguments,
    restore: (url: string, ...args: string[]) =>
      tool.runWithJson<RestoreResult & { plan: { warnings: string[] }[] }>(0, ...restoreArguments(url, ...args)),
    /** Asserts that neither the next backup nor `status` reports a loss. */
    async assertNoAlarm(url: string) {
      for (const { out, log } of [await backUp(url, '--incremental'), await tool.run(0, 'status', ...location())])
        assert.doesNotMatch(out + log, /\blos[st]\b/i);
    },
  };
}

/** Returns the payloads in the safety backups that results name, by restoring them to another server with the NATS CLI. */
export async function readSafetyBackups(
  results: readonly { replaced?: { savedIn?: string } | undefined }[],
): Promise<string[]> {
  const payloads: string[] = [];
  for (const set of results.flatMap(({ replaced }) => replaced?.savedIn ?? [])) {
    const [stream = ''] = readdirSync(join(set, 'data'));
    await withNatsServer({ version: newestVersion }, async ({ url }) => {
      await runNatsCliOrThrow(['--server', url, 'stream', 'restore', '--replicas', '1', join(set, 'data', stream)]);
      payloads.push(...(await readPayloads(url, stream)));
    });
  }
  return payloads;
}
