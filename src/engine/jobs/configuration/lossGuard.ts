import { readManifest } from '../../backupSet/manifest/manifestFile';
import { entityKey } from '../../config/names/entityKey';
import type { StreamState } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { AppliedChange, MessagesAtStake } from '../../results/configurationResults';
import type { OperationContext } from '../run/operationContext';
import { assertCanBackUpFirst, backUpLosingStreams } from './backUpLosingStreams';
import type { Consent } from './plan/assertStillAsPlanned';
import { listLosingStreams } from './plan/confirmations';
import { readStreams, recountMessagesAtRisk } from './plan/messagesAtRisk';
import { isSent, type ApplyRequest, type ConfigurationPlan, type PlannedConfiguration } from './plan/plan';

type LossFields = Pick<AppliedChange, 'deleted' | 'savedIn' | 'unsaved'>;

/** Saves the messages that the confirmed updates of a plan delete, and reports how many they have deleted. */
export class LossGuard {
  private constructor(
    private readonly api: JetStreamApi,
    readonly consent: Consent,
    /** Folders of the safety backups, by stream. */
    private readonly backups: ReadonlyMap<string, string>,
    /** The counts after the safety backups, by `entityKey`. */
    private readonly counts: ReadonlyMap<string, MessagesAtStake | undefined>,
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
    const counts = new Map(items.map(({ change }) => [entityKey(change), change.deletes]));
    return new LossGuard(api, consent, backups, counts);
  }

  /** Runs `send`, which applies an item, and adds the messages that it has deleted to its result. */
  async track(item: PlannedConfiguration, send: () => Promise<AppliedChange>): Promise<AppliedChange & LossFields> {
    const { stream } = item.change;
    const counted = this.counts.get(entityKey(item.change));
    if (counted === undefined) return await send();
    const readState = async () => (await this.api.findStream(stream).catch(() => undefined))?.state;
    const before = await readState();
    const applied = await send();
    const after = await readState();
    const deleted = reconcileCounts(item, counted, before && after ? countRemoved(before, after) : 0);
    const savedIn = this.backups.get(stream);
    const unsaved = savedIn && after ? Math.min(deleted.messages, await countUnsaved(savedIn, after)) : 0;
    return { ...applied, deleted, ...(savedIn && { savedIn }), ...(unsaved > 0 && { unsaved }) };
  }
}

function countRemoved(before: StreamState, after: StreamState): number {
  return before.messages + Number(after.lastSeq - before.lastSeq) - after.messages;
}

/**
 * Returns the messages that an update has deleted. The server enforces limits before it replies, so their effect can be measured.
 * It removes other messages later, and acknowledgments can remove some concurrently, so a measurement can only confirm or raise their count.
 */
function reconcileCounts(
  { change, live, wanted }: PlannedConfiguration,
  counted: MessagesAtStake,
  measured: number,
): MessagesAtStake {
  const hasOnlyLimits = [live, wanted].every((config) => (config?.['retention'] ?? 'limits') === 'limits');
  if (change.kind === 'stream' && hasOnlyLimits && measured > 0) return { ...counted, messages: measured, exact: true };
  return {
    ...counted,
    messages: Math.max(counted.messages, measured),
    exact: counted.exact && counted.messages === measured,
  };
}

/** Counts the sequences between the end of a safety backup and the first message that its stream still has. */
async function countUnsaved(backup: string, { firstSeq }: StreamState): Promise<number> {
  const [saved] = (await readManifest(backup).catch(() => undefined))?.streams ?? [];
  return saved === undefined ? 0 : Number(firstSeq - 1n - BigInt(saved.lastSeq));
}
