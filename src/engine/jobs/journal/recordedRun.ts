/**
 * A stream that a run has finished has no record, and neither has one that the run never reached. The file of the run
 * distinguishes them. It is only advice, so no function here throws.
 */
import { appendFile, readdir, readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { operationsFolderName } from '../../backupSet/layout/layout';
import { isAbandoned, type Heartbeat } from '../../disk/owner';
import { writePrivateFile } from '../../disk/privateFile';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';
import { isObject } from '../../util/isObject';
import { parseJson } from '../../util/json/losslessJson';
import { claimJournalFolder } from './claimJournalFolder';
import { isRunStep, restoredNamesOf, withoutStreams, type RunStep } from './runSteps';

/** The first line has the context and the steps. Each further line lists streams whose change has begun, or has been `undone`. */
const runFileName = 'run.jsonl';
const runFolderSuffix = '.run';
const maxRunFileBytes = 16 * 1024 * 1024;

interface StoredRun {
  context: unknown;
  /** The streams whose change has begun. */
  marked: string[];
  /** The steps that restore the other streams. */
  unmarked: RunStep[];
}

/** The file of a run that this process is running. */
export class RecordedRun {
  private constructor(
    private readonly folder: string,
    private readonly heartbeat: Heartbeat,
  ) {}

  /** Returns undefined if the file cannot be written. */
  static async begin(location: string, context: string, steps: readonly RunStep[]): Promise<RecordedRun | undefined> {
    let run: RecordedRun | undefined;
    try {
      const { folder, heartbeat } = await claimJournalFolder(location, new Date(), runFolderSuffix);
      run = new RecordedRun(folder, heartbeat);
      await writePrivateFile(join(folder, runFileName), `${JSON.stringify({ format: 1, context, steps })}\n`);
      return run;
    } catch {
      await run?.end();
      return undefined;
    }
  }

  /** Name of the run's folder. */
  get id(): string {
    return basename(this.folder);
  }

  /** Call this before the first change of the streams. */
  async mark(streams: readonly string[]): Promise<void> {
    await markStreams(this.folder, streams);
  }

  /** Call this once a stream is as it was before the run. */
  async unmark(stream: string): Promise<void> {
    await markStreams(this.folder, { undone: stream });
  }

  async end(): Promise<void> {
    await this.heartbeat.stop();
    await removeRunFolder(this.folder);
  }
}

/** Marks streams in the earlier runs of a context, because a stream that another run has restored can get new messages. */
export async function markInEarlierRuns(location: string, context: string, streams: readonly string[]): Promise<void> {
  for (const folder of await listRunFolders(location))
    if ((await readRun(folder))?.context === context) await markStreams(folder, streams);
}

/** Returns undefined if the run's file is missing or damaged. */
export async function findRun(location: string, id: string): Promise<StoredRun | undefined> {
  const folder = (await listRunFolders(location)).find((each) => basename(each) === id);
  return folder === undefined ? undefined : await readRun(folder);
}

/**
 * Removes the runs that have ended and have no record.
 *
 * @param listRecorded Returns the IDs of the runs that have records.
 * @param ended A run that is known to have ended, even if its process ran on another machine.
 */
export async function removeEndedRuns(
  location: string,
  listRecorded: () => Promise<(string | undefined)[]>,
  ended?: string,
): Promise<void> {
  const folders = await listRunFolders(location);
  const recorded = folders.length === 0 ? [] : await listRecorded();
  for (const folder of folders.filter((each) => !recorded.includes(basename(each))))
    if (basename(folder) === ended || (await isAbandoned(folder).catch(() => false))) await removeRunFolder(folder);
}

/** Removes the run if that fails, because it would otherwise offer a stream that may have new messages. */
async function markStreams(folder: string, mark: readonly string[] | { undone: string }): Promise<void> {
  await appendFile(join(folder, runFileName), `${JSON.stringify(mark)}\n`, { flush: true }).catch(() =>
    removeRunFolder(folder),
  );
}

/** Returns undefined if any line is damaged. */
async function readRun(folder: string): Promise<StoredRun | undefined> {
  try {
    const file = join(folder, runFileName);
    if ((await stat(file)).size > maxRunFileBytes) return undefined;
    const lines = (await readFile(file, 'utf8')).trimEnd().split('\n');
    const [header, ...marks] = lines.map((line): unknown => parseJson(line));
    if (!isObject(header) || header['format'] !== 1) return undefined;
    const steps: unknown = header['steps'];
    if (!Array.isArray(steps) || !steps.every(isRunStep)) return undefined;
    const marked = new Set<unknown>();
    for (const mark of marks)
      if (isObject(mark)) marked.delete(mark['undone']);
      else for (const stream of [mark].flat()) marked.add(stream);
    return {
      context: header['context'],
      marked: steps.flatMap(restoredNamesOf).filter((name) => marked.has(name)),
      unmarked: withoutStreams(steps, marked),
    };
  } catch {
    return undefined;
  }
}

async function listRunFolders(location: string): Promise<string[]> {
  const parent = join(location, operationsFolderName);
  const names = await readdir(parent).catch(() => []);
  return names.filter((name) => name.endsWith(runFolderSuffix)).map((name) => join(parent, name));
}

async function removeRunFolder(folder: string): Promise<void> {
  await removeWithRetry(folder, { recursive: true, force: true }).catch(() => undefined);
}
