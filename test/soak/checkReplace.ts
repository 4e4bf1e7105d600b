import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { RestoreResult } from '../../src/engine/results/runResults';
import { withNatsServer } from '../support/servers/natsServer';
import { readAccount, type StreamContents } from './streamContents';
import type { Finding } from './finding';
import {
  compareRestoredStream,
  restoreWithNatsCli,
  type AccountContents,
  type AccountBeforeAndAfter,
} from './checkStreams';

export interface ReplaceObservation extends AccountBeforeAndAfter {
  /** State of the account when the backup being restored was taken. */
  backedUp: AccountContents;
  /** Folder that holds the safety backups of the context. */
  safetyFolder: string;
}

/**
 * Checks that every stream is still complete on the server or in a safety backup, however the replace ended, and that a
 * stream reported as restored matches its backup.
 * @param result Undefined if the run ended without a result.
 */
export async function checkReplace(
  version: string,
  result: RestoreResult | undefined,
  observed: ReplaceObservation,
): Promise<Finding[]> {
  const { before, after, backedUp, safetyFolder } = observed;
  const findings: Finding[] = [];
  for (const [name, original] of before) {
    const reported = result?.streams.find((stream) => stream.name === name);
    const isComplete = (copy: StreamContents | undefined) =>
      [...(original?.messages ?? [])].every(([seq, hash]) => copy?.messages.get(seq) === hash);
    if (!isComplete(after.get(name)) && !(await restoreSafetyBackups(version, safetyFolder, name)).some(isComplete)) {
      const text = `${name} is complete neither on the server nor in a safety backup (${reported?.outcome ?? 'no result'})`;
      findings.push({ broken: 'lost messages', text });
    }
    if (reported?.outcome !== 'restored') continue;
    const problem = compareRestoredStream(reported, { ...observed, before: backedUp });
    if (problem !== undefined) findings.push({ broken: 'false success', text: `replacement of ${name}: ${problem}` });
  }
  return findings;
}

/**
 * Restores each finished safety backup of a stream with the NATS CLI, and returns the contents of each restored copy.
 */
async function restoreSafetyBackups(
  version: string,
  folder: string,
  name: string,
): Promise<(StreamContents | undefined)[]> {
  const sets = existsSync(folder) ? readdirSync(folder).filter((set) => !set.includes('.partial-')) : [];
  const copies: (StreamContents | undefined)[] = [];
  for (const archive of sets.map((set) => join(folder, set, 'data', name)).filter((path) => existsSync(path))) {
    await withNatsServer({ version }, async ({ url }) => {
      if ((await restoreWithNatsCli(url, archive)) === undefined) copies.push((await readAccount(url)).get(name));
    });
  }
  return copies;
}
