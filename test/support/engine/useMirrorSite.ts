import assert from 'node:assert/strict';
import { readdirSync, mkdirSync } from 'node:fs';
import type { RepairResult } from '../../../src/engine';
import { listPrintedCommands } from '../cli/useConfigurationTool';
import { eventually } from '../eventually';
import { numbered, useMergeSite } from './useMergeSite';
import { useTool } from './useTool';

/** The payloads of ORDERS at its backup, and those that it receives between the backup and its loss. */
export const saved = numbered('saved', 20);
export const gap = numbered('gap', 50);

/** The steps of a test with the stream ORDERS, its mirror COPY, and the tool. Call this inside a `describe`. */
export function useMirrorSite(url: () => string) {
  const streams = useMergeSite(url);
  const tool = useTool();
  beforeEach(() => mkdirSync((tool.env['TMPDIR'] = tool.folder('tmp'))));
  const target = () => ['--server', url(), '--name', 'test', '--directory', tool.folder('sets')];
  const approval = ['--yes', '--confirm', 'ORDERS'];
  const site = {
    ...streams,
    tool,
    target,
    addMirror: (config: object = {}, link: object = {}) =>
      streams.jsm().streams.add({ name: 'COPY', mirror: { name: 'ORDERS', ...link }, ...config }),
    awaitMirror: (lastSeq: number | undefined, name = 'COPY') =>
      eventually(async () => assert.equal((await streams.jsm().streams.info(name)).state.last_seq, lastSeq)),
    backUpOrders: (...args: string[]) => tool.run(0, 'backup', ...target(), '--stream', 'ORDERS', ...args),
    remove: () => streams.jsm().streams.delete('ORDERS'),

    /** Backs up ORDERS with the consumer `worker` at its end, and then publishes the gap. */
    async createGap({ origin = {}, mirror = {}, link = {} } = {}) {
      await streams.create(origin);
      await site.addMirror(mirror, link);
      await streams.addConsumer('worker');
      const lastSaved = await streams.publish(saved);
      // A limit of the origin must not remove the backed-up messages before the mirror has copied them. A later start skips them.
      if (!('opt_start_seq' in link)) await site.awaitMirror(lastSaved);
      await streams.consume('worker');
      await site.backUpOrders();
      await site.awaitMirror(await streams.publish(gap));
    },

    async run(exitCode: number, ...args: string[]) {
      const { out, log } = await tool.run(exitCode, ...args, ...target(), ...approval);
      assert.deepEqual(readdirSync(tool.folder('tmp')), []);
      return (out + log).replace(/\n +(?!jetstream-backup| )/g, ' ');
    },
    repair: (exitCode = 0, ...args: string[]) => site.run(exitCode, 'repair', '--stream', 'ORDERS', ...args),
    repairWithJson: async (exitCode = 0) =>
      (await tool.runWithJson<RepairResult>(exitCode, 'repair', '--stream', 'ORDERS', ...target(), ...approval)).result,
    mergeMirror: (exitCode: number, ...args: string[]) =>
      site.run(exitCode, 'restore', '--stream', 'ORDERS', '--existing', 'merge', '--from-mirror', 'COPY', ...args),

    /** Runs the merge of the mirror that an output has printed. */
    async runPrintedMerge(output: string) {
      const command = listPrintedCommands(output).find((each) => each.includes('--existing merge --from-mirror COPY'));
      assert.ok(command, output);
      await tool.run(0, ...command.replaceAll("'", '').split(' ').slice(1), ...approval);
    },

    /** Asserts that neither another repair nor the next backup finds a loss. */
    async assertLossClosed() {
      assert.match(await site.repair(), /Nothing was changed/);
      await site.backUpOrders();
      await tool.run(0, 'status', ...target().slice(2));
    },
  };
  return site;
}
