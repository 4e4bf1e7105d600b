/** The defaults for a server whose user discards its data on purpose. */
import { Catalog } from '../catalog';
import { addLiveFindings, liveSampleOf, type LiveAccount } from '../liveState';
import type { CatalogSet, RestorePoint } from '../restorePoint';
import { describeForeignSet, describeNameChange } from './describeServerChange';
import { findMismatches, findStraySets } from './findMismatches';

/**
 * Returns the latest regular set that has messages and a good stream, whatever was lost before it.
 *
 * @param streams The streams that the set must have. Default: any.
 */
export async function findLatestSetWithMessages(
  catalog: Catalog,
  streams?: readonly string[],
): Promise<CatalogSet | undefined> {
  const strays = await findStraySets(catalog, await findMismatches(catalog));
  const isSelected = ({ stream, sample }: RestorePoint) => sample !== undefined && (streams?.includes(stream) ?? true);
  return catalog.regularSets.find((set) => {
    const points = set.points.filter(isSelected);
    return (
      !strays.has(set.directory) &&
      points.length >= (streams?.length ?? 0) &&
      points.some(({ sample }) => sample?.messages) &&
      points.some((point) => catalog.isGood(point))
    );
  });
}

export interface ServerComparison {
  /** Whether the server's name, address, account or messages suggest that the sets were taken from another one. */
  looksLikeOtherServer: boolean;
  /** Sentences about the streams whose messages contradict their backups. Empty if the name, address or account differs. */
  contradictions: string[];
}

/** Compares a server with the one that the sets in these directories were taken from. A set that the catalog lacks can be from any server. */
export async function compareWithBackedUpServer(
  recorded: Catalog,
  live: LiveAccount,
  directories: readonly string[],
): Promise<ServerComparison> {
  const isForeign = (directory: string) => {
    const set = recorded.input.sets.find((each) => each.directory === directory);
    return !set || (describeForeignSet(set, live.deployment) ?? describeNameChange(set, live.deployment)) !== undefined;
  };
  if (directories.some(isForeign)) return { looksLikeOtherServer: true, contradictions: [] };
  const catalog = await addLiveFindings(recorded, live);
  const mismatches = await findMismatches(catalog, {
    stateOf: (name) => liveSampleOf(live, name),
    deployment: live.deployment,
  });
  const strays = await findStraySets(recorded, await findMismatches(recorded));
  return {
    looksLikeOtherServer: mismatches.size > 0 || directories.some((directory) => strays.has(directory)),
    contradictions: [...new Set([...mismatches.values()].map(({ text }) => text))],
  };
}

/** Returns the catalog as it would be if the user had accepted every loss that is not a mismatch. Nothing is recorded. */
export async function withAcceptedLosses(catalog: Catalog): Promise<Catalog> {
  const { log, now } = catalog.input;
  const mismatches = await findMismatches(catalog);
  const accepted = [...catalog.histories.keys()]
    .filter((stream) => !mismatches.has(stream))
    .map((stream) => ({ stream, from: 0, through: now, seenAt: now }));
  return await Catalog.build({ ...catalog.input, log: { ...log, acceptances: [...log.acceptances, ...accepted] } });
}
