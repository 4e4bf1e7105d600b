import { readManifest } from '../../backupSet/manifest/manifestFile';
import { entityKey, entityNameOf, type EntityName } from '../../config/names/entityKey';
import { skipUnlessCanceled } from '../../errors';
import type { StreamInfo, StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { AppliedChange, MessagesAtStake, PlannedChange } from '../../results/configurationResults';
import type { OperationContext } from '../run/operationContext';
import { assertCanBackUpFirst, backUpLosingStreams } from './backUpLosingStreams';
import type { Consent } from './plan/assertStillAsPlanned';
import { listLosingStreams } from './plan/confirmations';
import { countMessagesBelow, readStreams, recountMessagesAtRisk } from './plan/messagesAtRisk';
import { isSent, type ApplyRequest, type ConfigurationPlan, type PlannedConfiguration } from './plan/plan';

type LossFields = Pick<AppliedChange, 'deleted' | 'savedIn' | 'unsaved'>;

/** Saves the messages that the confirmed updates of a plan delete, and reports how many they have deleted. */
export class LossGuard {
  private constructor(
    private readonly api: JetStreamApi,
    private readonly signal: AbortSignal,
    readonly consent: Consent,
    /** Folders of the safety backups, by stream. */
    private readonly backups: ReadonlyMap<string, string>,
    /** The changes as they were counted after the safety backups, by `entityKey`. */
    private readonly counts: ReadonlyMap<string, PlannedChange>,
  ) {}

  /**
   * Takes the safety backups, unless the request declines them. Call this before the first change.
   *
   * @throws BackupError `cancelled`, or the reason why a safety backup is impossible.
   */
  static async prepare(
    api: JetStreamApi,
    request: ApplyRequest,
    plan: ConfigurationPlan,
    ctx: OperationContext,
  ): Promise<LossGuard> {
    const { settings, confirmed, backUpFirst = true } = request;
    const planned = plan.items.filter((item) => isSent(item) && confirmed.includes(item.change.stream));
    const streams = [...new Set(planned.map(({ change }) => change.stream))];
    const recount = async () => await recountMessagesAtRisk(api, planned, await readStreams(api, streams), ctx.signal);
    let items = await recount();
    let backups = new Map<string, string>();
    if (backUpFirst) {
      // A deletion takes its own safety backup.
      const losing = { ...plan, items: [...planned, ...items], deletions: [] };
      await assertCanBackUpFirst(settings, losing, ctx);
      backups = await backUpLosingStreams(request, listLosingStreams(losing), ctx);
      if (backups.size > 0) items = await recount();
    }
    const consent = { confirmed, mayLoseMessages: backUpFirst ? [...backups.keys()] : confirmed };
    const counts = new Map(items.map(({ change }) => [entityKey(change), change]));
    return new LossGuard(api, ctx.signal, consent, backups, counts);
  }

  /** Returns upper bounds of the messages that the updates will delete. */
  listExpectedLosses(): (EntityName & LossFields)[] {
    return [...this.counts.values()].flatMap((change) => {
      const savedIn = this.backups.get(change.stream);
      const deleted = change.deletes && { ...change.deletes, exact: false };
      return deleted ? { ...entityNameOf(change), deleted, ...(savedIn && { savedIn }) } : [];
    });
  }

  /** Runs `send`, which applies an item, and adds the messages that it has deleted to its result. */
  async track(item: PlannedConfiguration, send: () => Promise<AppliedChange>): Promise<AppliedChange & LossFields> {
    const { stream } = item.change;
    const counted = this.counts.get(entityKey(item.change))?.deletes;
    if (counted === undefined) return await send();
    const readInfo = () => this.api.findStream(stream).catch(() => undefined);
    const savedIn = this.backups.get(stream);
    const savedEnd = savedIn === undefined ? undefined : await readEndOfBackup(savedIn, stream);
    const before = await readInfo();
    const current = before && !hasOnlyLimits(item) ? await this.recount(item, before) : undefined;
    const saved =
      before && savedEnd ? await countMessagesBelow(this.api, before, savedEnd).catch(skipUnlessCanceled) : undefined;
    const applied = await send();
    const after = (await readInfo())?.state;
    const deleted = reconcileCounts(item, counted, current, before && after ? countRemoved(before.state, after) : 0);
    // The oldest messages go first, so only the rest can be newer than the backup. The first sequence also passes acknowledged ones.
    const unsaved =
      after && savedEnd ? Math.min(deleted.messages - (saved?.messages ?? 0), Number(after.firstSeq - savedEnd)) : 0;
    return { ...applied, deleted, ...(savedIn && { savedIn }), ...(unsaved > 0 && { unsaved }) };
  }

  private async recount(item: PlannedConfiguration, info: StreamInfo): Promise<MessagesAtStake | undefined> {
    const [recounted] = await recountMessagesAtRisk(this.api, [item], new Map([[info.config.name, info]]), this.signal);
    return recounted?.change.deletes;
  }
}

/** Returns whether an item is a stream from which no acknowledgment removes a message, before or after its update. */
function hasOnlyLimits({ change, live, wanted }: PlannedConfiguration): boolean {
  return change.kind === 'stream' && [live, wanted].every((config) => (config?.['retention'] ?? 'limits') === 'limits');
}

/** Counts the messages that have left a stream for any reason, including acknowledgments. */
function countRemoved(before: StreamState, after: StreamState): number {
  return before.messages + Number(after.lastSeq - before.lastSeq) - after.messages;
}

/**
 * Returns the messages that an update has deleted. The server enforces limits before it replies, so their effect can be measured.
 * It removes other messages later, and acknowledgments remove some concurrently, so in a queue a measurement can only confirm a count.
 *
 * @param current The count directly before the request. It omits the messages that several changes delete only together.
 */
function reconcileCounts(
  item: PlannedConfiguration,
  counted: MessagesAtStake,
  current: MessagesAtStake | undefined,
  measured: number,
): MessagesAtStake {
  if (hasOnlyLimits(item) && measured > 0) return { ...counted, messages: measured, exact: true };
  if (current === undefined || current.messages < counted.messages) return { ...counted, exact: false };
  return { ...current, exact: current.exact && counted.exact && current.messages <= measured };
}

/** Returns the first sequence that a safety backup lacks. */
async function readEndOfBackup(backup: string, stream: string): Promise<bigint | undefined> {
  const saved = (await readManifest(backup).catch(() => undefined))?.streams.find(({ name }) => name === stream);
  return saved && BigInt(saved.lastSeq) + 1n;
}
