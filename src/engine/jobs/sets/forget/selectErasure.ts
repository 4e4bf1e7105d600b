import type { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import type { Catalog } from '../../../catalog/catalog';
import { isDataRestorePoint } from '../../../catalog/restorePoint';
import { originStreamNamesOf } from '../../../config/names/origins';
import { listFollowerFilters } from '../../../config/names/transformFilter';
import { BackupError } from '../../../errors';
import { BucketSubjects } from '../../../transfer/entries/bucketSubjects';
import { inParallel } from '../../../util/async/inParallel';
import { bucketOf } from '../../../util/bucketNames';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';
import { isSubjectFilter } from '../../../util/subjectFilter';
import { readPointStream } from './pointReader';

const maxConcurrentReads = 8;

/** Limits the subjects of followers that transform each other's messages in a cycle. */
const maxFollowerDepth = 16;

/** The messages that the user wants to forget. */
export interface ErasureSelection extends StreamSelection {
  /** Names and patterns. Their mirrors and sourcing streams are added, unless they are excluded. */
  streams: readonly string[];
  /** Subjects, which may contain wildcards. */
  subjects: readonly string[];
  /** Keys or objects of the one bucket that `streams` names. */
  keys: readonly string[];
}

/** The subjects of one subject or key that the user has named, in the named streams and in their followers. */
export interface NamedSubjects {
  name: string;
  subjects: Set<string>;
}

/**
 * Resolves a selection, and adds the followers, because a purge does not reach them.
 *
 * @throws BackupError `invalidOption`, `streamNotFound`; an error of the storage
 */
export async function selectErasure(
  { histories }: Catalog,
  selection: ErasureSelection,
  manifests: ManifestCache,
): Promise<{ streams: string[]; named: NamedSubjects[] }> {
  const { exclude } = selection;
  const select = (streams: readonly string[]) =>
    [...histories.keys()].filter((name) => isStreamSelected(name, { streams, exclude }));
  const unmatched = selection.streams.find((pattern) => select([pattern]).length === 0);
  if (unmatched !== undefined) {
    const bucket = [...histories.keys()].find((name) => bucketOf(name)?.name === unmatched);
    const advice = bucket ? `The stream of that bucket is ${bucket}.` : 'Check the name.';
    throw new BackupError('streamNotFound', `No backup has stream ${unmatched}. ${advice}`);
  }
  const configs = await inParallel([...histories], maxConcurrentReads, async ([name, { points }]) => {
    const point = isStreamSelected(name, { exclude }) ? points.findLast(isDataRestorePoint) : undefined;
    return (point && (await readPointStream(point, manifests)).config) ?? [];
  });
  const followers = configs.flat().filter((config) => originStreamNamesOf(config).length > 0);
  const streams = new Set(select(selection.streams).sort());
  const roots = [...streams];
  const named = listNamedSubjects(selection).map(({ name, subjects }) => {
    const visited = new Map<string, Set<string>>();
    const visit = (stream: string, subject: string, depth: number): void => {
      const own = visited.get(stream) ?? new Set();
      if (own.has(subject) || depth > maxFollowerDepth) return;
      visited.set(stream, own.add(subject));
      streams.add(stream);
      for (const config of followers.filter((each) => originStreamNamesOf(each).includes(stream)))
        for (const filter of listFollowerFilters(config, stream, subject)) visit(config.name, filter, depth + 1);
    };
    for (const stream of roots) for (const subject of subjects) visit(stream, subject, 0);
    return { name, subjects: new Set([...visited.values()].flatMap((each) => [...each])) };
  });
  return { streams: [...streams], named };
}

function listNamedSubjects({ streams, subjects, keys }: ErasureSelection): { name: string; subjects: string[] }[] {
  const bucket = streams.length === 1 ? bucketOf(streams[0]!) : undefined;
  if (keys.length > 0 && bucket === undefined)
    throw new BackupError('invalidOption', 'A key needs the stream of exactly one bucket, such as KV_CONFIG.', {
      option: 'key',
    });
  const entries = bucket && new BucketSubjects(bucket);
  const named = [
    ...subjects.map((name) => ({ name, subjects: [name] })),
    ...keys.map((name) => ({ name, subjects: entries!.idsOfName(name).map((id) => entries!.subjectOf(id)) })),
  ];
  const invalid = named.find((each) => !each.subjects.every(isSubjectFilter));
  if (invalid === undefined) return named;
  throw new BackupError('invalidOption', `${JSON.stringify(invalid.name)} is not a valid subject or key. Correct it.`, {
    option: 'subject',
  });
}
