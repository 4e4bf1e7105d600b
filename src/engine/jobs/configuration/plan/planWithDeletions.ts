import { entityKey, type EntityName } from '../../../config/names/entityKey';
import { originStreamNamesOf } from '../../../config/names/origins';
import { effectiveSubjects, filtersOverlap } from '../../../config/names/subjects';
import type { StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { joinNames } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import { countMessagesOfDeletion } from './messagesAtRisk';
import { isSent, listPendingDeletions, type DeletionItem, type PlannedConfiguration } from './plan';
import type { PlanAccount } from './readPlanAccount';
import { deletionRefusal, findDeletionItem } from './requestedDeletions';
import type { StreamInterest } from './streamInterest';

/** The two ways to plan a source's configurations against a state of the account. */
interface Planners<Planned> {
  /** Uses only local rules, and sends no request. */
  draft(account: PlanAccount): Promise<PlannedConfiguration[]>;
  plan(account: PlanAccount): Promise<Planned>;
}

/**
 * Plans configurations together with the named deletions. A deletion comes last, unless a change would be rejected while its stream or
 * consumer exists. If any change is rejected nevertheless, or is left different, nothing is deleted.
 *
 * @throws BackupError as {@link findDeletionItem} and {@link warnOfFollowers}
 */
export async function planWithDeletions<Planned extends { items: PlannedConfiguration[] }>(
  api: JetStreamApi,
  account: PlanAccount,
  names: readonly EntityName[],
  planners: Planners<Planned>,
  signal: AbortSignal,
): Promise<Planned & { deletions: DeletionItem[] }> {
  const found = names.map((name) => findDeletionItem(name, account));
  const first = await findObstacles(account, listPendingDeletions({ deletions: found }), planners);
  const planned = await planners.plan(withoutItems(account, first));
  if (planned.items.some(({ change }) => change.action === 'refused' || change.action === 'differs')) {
    const deletions = found.map((item) => (item.live === undefined ? item : withhold(item, planned.items)));
    return { ...(first.length === 0 ? planned : await planners.plan(account)), deletions };
  }
  const kept = withoutItems(account, found);
  const successors = new Map(first.map((item) => [item, listSuccessors(item, planned.items)]));
  const ordered = found.map((item) => {
    const { stream } = item.deletion;
    const names = successors.get(item) ?? [];
    const isShared = [...successors].some(([other, all]) => other !== item && all.some((name) => names.includes(name)));
    const successor = names.length === 1 && !isShared ? names[0] : undefined;
    const remedy = successor
      ? ' While its application is stopped, they can be restored there from a safety backup.'
      : '';
    const warning = `The messages and consumer positions of ${stream} do not move to ${joinNames(names)}.${remedy}`;
    return {
      ...item,
      ...(successor && { successor }),
      deletion: {
        ...item.deletion,
        ...(first.includes(item) && { isFirst: true as const }),
        warnings: [...warnOfFollowers(item, kept, planned.items), ...(names.length > 0 ? [warning] : [])],
      },
    };
  });
  return { ...planned, deletions: await annotateDeletions(api, ordered, planned.items, account.streams, signal) };
}

/**
 * Annotates each deletion with the messages that it removes. Evaluates them sequentially, because two consumers can share messages.
 *
 * @param streams The streams whose deletions are counted, by name.
 */
export async function annotateDeletions(
  api: JetStreamApi,
  deletions: readonly DeletionItem[],
  items: readonly PlannedConfiguration[],
  streams: ReadonlyMap<string, StreamInfo>,
  signal: AbortSignal,
): Promise<DeletionItem[]> {
  const changed = new Map(items.filter(isSent).map((item) => [entityKey(item.change), item]));
  const changedStreams = new Set([...changed.values()].map(({ change }) => change.stream));
  const interestCache = new Map<string, Promise<StreamInterest>>();
  const annotated: DeletionItem[] = [];
  for (const item of deletions) {
    const { deletes: planned, ...deletion } = item.deletion;
    const info = deletion.action === 'delete' ? streams.get(deletion.stream) : undefined;
    // A consumer is deleted after its stream has got a new retention.
    const config = { ...info?.config, ...changed.get(deletion.stream)?.wanted, name: deletion.stream };
    const counted = info
      ? await countMessagesOfDeletion(api, { ...info, config }, item, signal, interestCache)
      : planned;
    // A consumer that the plan creates or widens may keep the messages.
    const deletes = counted && { ...counted, exact: counted.exact && !changedStreams.has(deletion.stream) };
    annotated.push({ ...item, deletion: { ...deletion, ...(deletes && { deletes }) } });
  }
  return annotated;
}

/** Returns the names of the new streams that take subjects of a deleted stream. */
function listSuccessors({ deletion, liveStream }: DeletionItem, items: readonly PlannedConfiguration[]): string[] {
  const subjects = deletion.consumer === undefined && liveStream ? effectiveSubjects(liveStream) : [];
  return items.flatMap(({ change: { kind, action, stream }, wanted }) =>
    kind === 'stream' && action === 'create' && filtersOverlap(effectiveSubjects(wanted as StreamConfig), subjects)
      ? stream
      : [],
  );
}

/** Returns a deletion that is not carried out. Its warnings say how to proceed. */
function withhold(item: DeletionItem, items: readonly PlannedConfiguration[]): DeletionItem {
  const { stream } = item.deletion;
  const warnings: string[] = [];
  if (items.some(({ change }) => change.action === 'differs'))
    warnings.push(`A deletion needs all updates, so use the option ${optionName('updateStreams')}.`);
  if (items.some(({ change }) => change.action === 'refused' && !change.recreation && entityKey(change) === stream))
    warnings.push(
      `If this consumer prevents the change of its stream, first apply the deletion with the previous file of ${stream}.`,
    );
  return { ...item, deletion: { ...item.deletion, action: 'refused', warnings } };
}

/**
 * Names the streams that will still mirror or source a deleted stream.
 *
 * @param kept The account without the deleted items.
 * @throws BackupError `invalidOption` if a follower is only attached by this plan, so that it has copied nothing yet.
 */
function warnOfFollowers(
  { deletion }: DeletionItem,
  kept: PlanAccount,
  items: readonly PlannedConfiguration[],
): string[] {
  const { stream, consumer, action } = deletion;
  if (consumer !== undefined || action !== 'delete') return [];
  const configs = new Map(kept.assigned.map(({ config }) => [config.name, config]));
  const listFollowers = () =>
    [...configs.values()].filter((config) => originStreamNamesOf(config).includes(stream)).map(({ name }) => name);
  const current = listFollowers();
  for (const { change, wanted } of items.filter(isSent))
    if (change.kind === 'stream') configs.set(change.stream, wanted as StreamConfig);
  const followers = listFollowers();
  const added = followers.filter((name) => !current.includes(name));
  if (added.length > 0)
    throw deletionRefusal(
      deletion,
      `${joinNames(added)} ${added.length === 1 ? 'has' : 'have'} yet to copy its messages. First apply the files without this deletion, ` +
        `and give no other stream the subjects of ${stream}. Delete it when its messages are copied`,
    );
  return followers.length === 0
    ? []
    : [`It is the origin of ${joinNames(followers)}. Messages that are not copied by then never arrive there.`];
}

/** Returns the fewest deletions without which more changes would be rejected. */
async function findObstacles(
  account: PlanAccount,
  deletions: readonly DeletionItem[],
  planners: Pick<Planners<unknown>, 'draft'>,
): Promise<DeletionItem[]> {
  const countRejections = async (deleted: readonly DeletionItem[]) =>
    (await planners.draft(withoutItems(account, deleted))).filter(
      ({ change: { action, changes } }) =>
        action === 'refused' || changes.some(({ verdict }) => verdict === 'probablyRefused'),
    ).length;
  // An interest stream would drop the messages of a consumer before its successor exists.
  let obstacles = deletions.filter(
    ({ deletion, liveStream }) => deletion.consumer === undefined || liveStream?.retention !== 'interest',
  );
  if (obstacles.length === 0) return [];
  const fewest = await countRejections(obstacles);
  if ((await countRejections([])) <= fewest) return [];
  for (const candidate of obstacles) {
    const others = obstacles.filter((each) => each !== candidate);
    if ((await countRejections(others)) <= fewest) obstacles = others;
  }
  return obstacles;
}

function withoutItems(account: PlanAccount, items: readonly DeletionItem[]): PlanAccount {
  if (items.length === 0) return account;
  const deleted = new Set(items.map(({ deletion }) => entityKey(deletion)));
  const consumers = [...account.consumers].map(
    ([stream, all]) =>
      [stream, new Map([...all].filter(([consumer]) => !deleted.has(entityKey({ stream, consumer }))))] as const,
  );
  return {
    ...account,
    streams: new Map([...account.streams].filter(([stream]) => !deleted.has(stream))),
    consumers: new Map(consumers),
    assigned: account.assigned.filter(({ config }) => !deleted.has(config.name)),
  };
}
