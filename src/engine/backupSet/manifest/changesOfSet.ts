import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { BackupError } from '../../errors';
import { ifExists } from '../../disk/readJson';
import { inParallel } from '../../util/inParallel';
import { inTurns, Turns } from '../../util/turns';
import { backupJsonName, configFolder, dataFolder, manifestName } from '../layout/layout';
import { lookInto } from '../layout/lookInto';
import { assignStreamNames, partsOfFileName } from '../layout/names';
import { checkFiles, type FileProblem } from './checkFiles';
import type { Manifest } from './manifest';
import { readManifest } from './manifestFile';
import { groupBy } from '../../util/groupBy';

const filesAtOnce = 16;
/** Up to here a file that was written to is read, to see whether it is another one; archives are mostly larger. */
const smallBytes = 1024 * 1024;
/** Some file systems keep times to two seconds. */
const timeStepMs = 2000;
/** What file managers and people leave in any folder: names with a dot in front, and these. */
const litter = /^(\..*|Thumbs\.db|desktop\.ini)$/i;

/** A file of a set that is not what was backed up. The path is the manifest's. */
export interface ChangedFile extends FileProblem {
  /** Whose file it is, where it is a stream's. */
  stream?: string;
}

/** What became of a set since it was written, as far as that shows without reading its archives. */
export interface SetChanges {
  /** The same for as long as no file came, went or was written to. */
  stamp: string;
  problems: ChangedFile[];
  /** Those that are a stream's, by its name. */
  byStream: ReadonlyMap<string, readonly ChangedFile[]>;
  /** Files that came later, relative to the set's folder. They hurt nothing. */
  added: string[];
  /** Archives that have their size, but that nobody proved since they were written: absolute paths, with the reason. */
  unproved: ReadonlyMap<string, string>;
  /** Returns the stream that a file belongs to, given its path in the manifest. */
  streamOf: (path: string) => string | undefined;
}

/**
 * Compares a set with its manifest by names, sizes and times. Small files that were written to later are hashed too.
 *
 * @param known what was found before: it is given back where nothing changed, without reading a file
 * @param visit called with each folder before it is listed
 * @throws BackupError `fileAccess`, and what {@link readManifest} throws
 */
export async function changesOfSet(
  set: string,
  known?: SetChanges,
  visit?: (folder: string) => void,
): Promise<SetChanges> {
  const files = await filesIn(set, visit);
  const stamp = await stampOf(files);
  if (stamp === known?.stamp) return known;
  const manifest = await readManifest(set);
  const end = (files.get(manifestName)?.modified ?? 0) + timeStepMs;
  const isLater = (path: string) => (files.get(path)?.modified ?? 0) > end;
  const found = await checkFiles(set, manifest, {
    only: ({ path, size }) => files.get(path)?.size !== size || (size <= smallBytes && isLater(path)),
  });
  const { problems: foreign, added } = await whatCame(set, manifest, files.keys());
  const streamOf = createStreamLookup(manifest);
  const changed = await withStreams(streamOf, found);
  return {
    stamp,
    problems: [...changed, ...foreign],
    byStream: groupBy(
      changed.filter(({ stream }) => stream !== undefined),
      ({ stream = '' }) => stream,
    ),
    added,
    streamOf,
    unproved: await unprovedArchives(set, manifest, isLater),
  };
}

interface FileState {
  size: number;
  /** Milliseconds since 1970. */
  modified: number;
  /** With the time at which anything about it was changed, which nobody can set. */
  stamp: string;
}

/** By their path in the set, which has folders in two levels. */
async function filesIn(set: string, visit?: (folder: string) => void): Promise<Map<string, FileState>> {
  const list = async (folder: string, depth: number): Promise<string[]> => {
    visit?.(join(set, folder));
    const { files, folders, linkedFolders } = await lookInto(join(set, folder));
    const own = files.map((name) => `${folder}${name}`);
    if (depth === 0) return own;
    const names = [...folders, ...linkedFolders];
    return [...own, ...(await inParallel(names, filesAtOnce, (name) => list(`${folder}${name}/`, depth - 1))).flat()];
  };
  const paths = await list('', 2);
  const states = await inParallel(paths, filesAtOnce, async (path) => {
    const found = await ifExists(stat(join(set, path)));
    if (found === undefined) return [];
    const { size, mtimeMs: modified, ctimeMs, ino } = found;
    return [[path, { size, modified, stamp: `${ino} ${size} ${modified} ${ctimeMs}` }] as const];
  });
  return new Map(states.flat());
}

async function stampOf(files: ReadonlyMap<string, FileState>): Promise<string> {
  const hash = createHash('sha256');
  const turns = new Turns();
  for (const [path, { stamp }] of files) {
    await turns.next();
    hash.update(`${path}\0${stamp}\n`);
  }
  return hash.digest('hex');
}

/** Returns a function that maps the path of a file in a set to its stream. It builds its index on first use. */
export function createStreamLookup(manifest: Manifest): SetChanges['streamOf'] {
  const names = manifest.streams.map(({ name }) => name);
  let streams: Map<string, string> | undefined;
  return (path) => {
    streams ??= new Map([...assignStreamNames(names)].map(([name, part]) => [part, name]));
    return streams.get(streamPart(path) ?? '');
  };
}

async function withStreams(streamOf: SetChanges['streamOf'], found: readonly FileProblem[]): Promise<ChangedFile[]> {
  if (found.length === 0) return [];
  // Of 10,000 streams this takes a while: other work of this thread has its turn before.
  await setImmediate();
  return await inTurns(found, (each) => {
    const stream = streamOf(each.path);
    return stream === undefined ? each : { ...each, stream };
  });
}

/** What stands for the stream in the path of one of its files. */
function streamPart(path: string): string | undefined {
  const [folder, name = ''] = path.split('/');
  if (folder === configFolder) return partsOfFileName(name)?.stream;
  return folder === dataFolder ? name : undefined;
}

/** A folder among the data of streams that is none of them keeps the `nats` command line from restoring the account. */
async function whatCame(
  set: string,
  manifest: Manifest,
  paths: Iterable<string>,
): Promise<{ problems: ChangedFile[]; added: string[] }> {
  const listed = new Set([manifestName, ...manifest.files.map(({ path }) => path)]);
  const streams = new Set(manifest.streams.map(({ folder }) => folder));
  const foreign = new Set<string>();
  const added: string[] = [];
  const turns = new Turns();
  for (const path of paths) {
    await turns.next();
    if (listed.has(path) || litter.test(path.slice(path.lastIndexOf('/') + 1))) continue;
    const [top, name, inside] = path.split('/');
    if (top === dataFolder && inside !== undefined && !streams.has(name)) foreign.add(`${top}/${name}`);
    else added.push(path);
  }
  const problems = [...foreign].map((path) => {
    const text = `${join(set, path)} is not in the manifest of its backup set: it came later.`;
    return { path, problem: new BackupError('archiveMismatch', text) };
  });
  return { problems, added };
}

async function unprovedArchives(
  set: string,
  { streams, files }: Manifest,
  isLater: (path: string) => boolean,
): Promise<Map<string, string>> {
  const turns = new Turns();
  const verified = new Map(streams.map(({ folder, verified }) => [`${dataFolder}/${folder}`, verified]));
  const unproved = new Map<string, string>();
  for (const { path, size } of files) {
    await turns.next();
    const folder = path.slice(0, path.lastIndexOf('/'));
    if (!verified.has(folder) || path === `${folder}/${backupJsonName}`) continue;
    const reason =
      size > smallBytes && isLater(path)
        ? 'Copied or written to after the backup, and not verified since.'
        : verified.get(folder) === true
          ? undefined
          : 'Not verified.';
    if (reason !== undefined) unproved.set(join(set, path), reason);
  }
  return unproved;
}
