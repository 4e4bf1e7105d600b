/**
 * A used follower is a mirror or sourcing stream that has received messages since it was created again. It cannot be merged.
 * No default replaces it, because that loses the messages which its origins no longer have, and can fail under traffic.
 */
import type { Catalog } from '../../catalog/catalog';
import type { LiveAccount } from '../../catalog/liveState';
import { isDataRestorePoint } from '../../catalog/restorePoint';
import { hasLimitsRetention } from '../../catalog/streamSample';
import { mirrorAndSourcesOf, originStreamNamesOf, sortOriginsFirst } from '../../config/names/origins';
import type { StreamConfig } from '../../model';
import type { Advice } from '../../nextStep';
import type { FollowerRepair, StreamRepair } from '../../results/recoveryResults';
import { joinFirstNames } from '../../util/text/format';
import { listFollowerSteps } from './listRepairSteps';

interface KnownStreams {
  catalog: Catalog;
  live?: LiveAccount | undefined;
}

const maxNames = 10;

const condition = 'Before a replace, the origins must be repaired and their publishers stopped.';

/** Returns whether a stream has no subjects of its own, and can fetch the messages of its local origins again. */
export function canFetchAgain(config: StreamConfig, { catalog, live }: KnownStreams): boolean {
  const keepsMessages = (origin: string) => {
    const point = catalog.histories.get(origin)?.points.findLast(isDataRestorePoint);
    // A merged origin keeps its current retention, and any other gets that of its backup.
    const { retention = 'limits' } = live?.streams.get(origin)?.config ?? {};
    return point !== undefined && hasLimitsRetention(point.sample) && retention === 'limits';
  };
  return !config.subjects?.length && originStreamNamesOf(config).every(keepsMessages);
}

/**
 * Marks the used followers of a plan. They get the same explanation, so that a front end can show it once.
 *
 * @param used The configurations of the streams that were created again and have received messages.
 */
export function markUsedFollowers(
  plan: readonly StreamRepair[],
  used: readonly StreamConfig[],
  known: KnownStreams,
): StreamRepair[] {
  const marks = new Map<string, StreamRepair['usedFollower']>();
  const followers = used.filter((config) => mirrorAndSourcesOf(config).length > 0);
  for (const config of sortOriginsFirst(followers, (each) => each)) {
    // The position in a stream's backup does not fit an origin that stays unrepaired.
    const readsUnrepaired = originStreamNamesOf(config).some((origin) => marks.get(origin)?.isReplaceable === false);
    marks.set(config.name, {
      isReplaceable: !readsUnrepaired && canFetchAgain(config, known),
      hasSubjects: Boolean(config.subjects?.length),
    });
  }
  return plan.map((repair) => {
    const usedFollower = marks.get(repair.name);
    if (usedFollower === undefined) return repair;
    const remedy = usedFollower.isReplaceable
      ? `Replace it with its backup. ${condition}`
      : 'It cannot fetch all its messages again, so restore its backup under a new name.';
    const why = `The stream lost data, and is left with gaps or repeated messages, because a mirror or sourcing stream cannot be merged. ${remedy}`;
    return { ...repair, usedFollower, why };
  });
}

/** Returns one piece of advice for all used followers of a plan, or none. */
export function adviseOnUsedFollowers(plan: readonly FollowerRepair[]): Advice[] {
  const followers = plan.filter(({ usedFollower }) => usedFollower);
  if (followers.length === 0) return [];
  const copied = followers.filter(({ usedFollower }) => !usedFollower?.isReplaceable);
  const format = (group: readonly FollowerRepair[]) =>
    joinFirstNames(
      group.map(({ name }) => name),
      maxNames,
    );
  const sentences = [
    `${format(followers)} ${followers.length === 1 ? 'is' : 'are'} left with gaps or repeated messages, because a mirror or sourcing stream cannot be merged.`,
    copied.length > 0 && `A replace of ${format(copied)} could remove messages that cannot be fetched again.`,
    copied.length < followers.length && condition,
  ];
  return [{ text: sentences.filter(Boolean).join(' '), steps: listFollowerSteps(followers) }];
}
