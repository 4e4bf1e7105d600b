import assert from 'node:assert/strict';
import { join } from 'node:path';
import { messageOf } from '../../src/engine/errors';
import { checkAftermath, type UsedStream } from '../support/application/checkAftermath';
import type { Owed } from '../support/application/ledger';
import { buildToolEnv, startTool } from '../support/engine/useTool';
import type { Deployment, Outage } from './deployment';
import { listFinishedLabels } from './fill';
import type { Finding } from './finding';
import { context } from './run';
import type { PlannedStream, Scenario } from './scenario';

/** Ends a scenario with {@link checkAftermath}. */
export class Aftermath {
  private readonly files: string;

  /** @param folder Working folder of the command-line tool. */
  constructor(
    private readonly deployment: Deployment,
    private readonly folder: string,
    private readonly backupFolder: string,
  ) {
    this.files = join(folder, 'config');
  }

  /** Saves the files that the check deploys. Call this before the operation under test. */
  async exportFiles(): Promise<void> {
    await this.runTool('export', this.files, '--server', this.deployment.url);
  }

  /** Checks these streams and their followers. The deploy, the backup and its status omit all other streams. */
  async check(streams: readonly UsedStream[]): Promise<Finding[]> {
    if (streams.length === 0) return [];
    const { deployment, files, backupFolder } = this;
    const names = streams.flatMap(({ name, followers = {} }) => [name, ...Object.keys(followers)]);
    const site = {
      url: deployment.url,
      files,
      location: ['--name', context, '--directory', backupFolder, ...names.flatMap((name) => ['--stream', name])],
      connection: ['--server', deployment.url],
      run: (...args: string[]) => this.runTool(...args),
      restart: () => deployment.takeDown(0, true).then(() => deployment.recover()),
    };
    try {
      await checkAftermath(site, streams);
      return [];
    } catch (error) {
      return [{ broken: 'aftermath', text: messageOf(error) }];
    }
  }

  private async runTool(...args: string[]): Promise<void> {
    const { code, out, log } = await startTool(args, this.folder, buildToolEnv(this.folder)).ended;
    assert.ok(code === 0, `${args[0]} exited with ${code}: ${out}${log}`);
  }
}

/** Returns the payloads that the consumer WORKER has yet to deliver, given all payloads of its stream. */
export function findOwedToWorker(
  stream: PlannedStream,
  stored: readonly string[],
  { version, clustered }: Pick<Scenario, 'version' | 'clustered'>,
  outage: Outage,
): Required<Owed> {
  const labels = listFinishedLabels(stream);
  const isOwed = (payload: string) => !labels.some((label) => payload.startsWith(label));
  const payloads = stored.filter(isOwed);
  const finishedCount = stored.length - payloads.length;
  // An outage can reset a consumer. `compareRestoredStream` checks when that is acceptable.
  if (outage !== 'none') return { payloads, maxRepeats: finishedCount };
  // The snapshot of a 2.15 cluster omits the acknowledgments above the ack floor.
  const savesOnlyFloor = clustered && version.startsWith('2.15.') && finishedCount > 0;
  return { payloads, maxRepeats: savesOnlyFloor ? finishedCount - stored.findIndex(isOwed) : 0 };
}
