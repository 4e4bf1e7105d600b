import { relative } from 'node:path';
import { saveConfigurations } from '../../backupSet/configuration/saveConfigurations';
import {
  writeUndoRecord,
  type RecordedLoss,
  type RecordedUpdate,
  type UndoRecord,
} from '../../backupSet/configuration/undoRecord';
import { toConfigurationBeforeApply, withoutMark } from '../../config/fields/marks';
import { entityKey, entityNameOf } from '../../config/names/entityKey';
import { hasPlaceholderSubject } from '../../config/names/pausedSubject';
import { compareWithServer } from '../../config/verdict/compareWithServer';
import type { ConsumerConfig, StreamConfig } from '../../model';
import type { AppliedChange, FailedChange, RecreatedStream } from '../../results/configurationResults';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { isSent, type ConfigurationPlan, type PlannedConfiguration } from './plan/plan';

type Loss = Pick<AppliedChange, 'stream' | 'consumer' | 'deleted' | 'savedIn'>;

/** The previous configurations of one apply, with the record of what it changes. */
export class UndoFolder {
  private constructor(
    readonly path: string,
    private readonly record: UndoRecord,
    private readonly plannedLosses: readonly Loss[],
  ) {}

  /**
   * Saves the items before they are updated. The record has the planned changes, so that an interrupted apply can be undone.
   * Returns undefined if there is nothing to save.
   *
   * @param parent Absolute path. See `undoFolderOf`.
   * @throws BackupError `diskFull`, `fileAccess`
   */
  static async create(
    parent: string,
    { directory }: ConfigurationPlan,
    items: PlannedConfiguration[],
    losses: readonly Loss[] = [],
  ): Promise<UndoFolder | undefined> {
    const saved = collectUndoConfigurations(items);
    if (saved.streams.length === 0) return undefined;
    const updates = await mapYielding(items, (item) => toRecordedUpdate(item, directory !== undefined));
    const record: UndoRecord = { operation: 'apply', updates, losses: [], ...(directory && { directory }) };
    const path = await saveConfigurations(parent, saved, (folder) => ({
      ...record,
      losses: sumLosses(folder, losses),
    }));
    return new UndoFolder(path, record, losses);
  }

  /** Replaces the planned values and losses with the actual ones. Never throws, because the planned ones still serve. */
  async complete(
    applied: readonly AppliedChange[],
    failed: readonly FailedChange[],
    recreated: readonly RecreatedStream[],
  ): Promise<void> {
    const differences = new Map(applied.map((each) => [entityKey(each), each.differences]));
    const updates = this.record.updates.map((update) => ({
      ...update,
      changes: update.changes.map((change) => {
        const altered = differences.get(entityKey(update))?.find(({ field }) => field === change.field);
        return altered ? { ...change, to: altered.returned } : change;
      }),
    }));
    // An update that has failed may have been stored, for example after a timeout.
    const uncertain = new Set(failed.map(entityKey));
    const losses = [...applied, ...this.plannedLosses.filter((each) => uncertain.has(entityKey(each)))].map((each) => {
      const savedIn = each.savedIn ?? recreated.find(({ stream }) => stream === each.stream)?.savedIn;
      return { ...each, ...(savedIn && { savedIn }) };
    });
    await writeUndoRecord(this.path, { ...this.record, updates, losses: sumLosses(this.path, losses) }).catch(
      () => undefined,
    );
  }
}

/** The changes of a plan are relative to the live values, which are temporary ones while an earlier apply is unfinished. */
function toRecordedUpdate(item: PlannedConfiguration, hasFiles: boolean): RecordedUpdate {
  const { change, source, live = {}, wanted, server } = item;
  const previous = toConfigurationBeforeApply(live);
  const desired = isSent(item) ? wanted : withoutMark(live);
  const changes = compareWithServer(change.kind, previous, desired, server).drift.flatMap(
    ({ field, from, to, verdict }) => (verdict === 'ignored' ? [] : { field, from, to }),
  );
  const { file: path, sha256 } = source;
  return { ...entityNameOf(change), changes, ...(hasFiles && sha256 !== undefined && { file: { path, sha256 } }) };
}

function sumLosses(folder: string, losses: readonly Loss[]): RecordedLoss[] {
  const losing = losses.filter(({ deleted }) => deleted);
  return [...Map.groupBy(losing, ({ stream }) => stream)].map(([stream, all]) => {
    const savedIn = all.find((each) => each.savedIn)?.savedIn;
    return {
      stream,
      messages: all.reduce((sum, { deleted }) => sum + (deleted?.messages ?? 0), 0),
      exact: all.every(({ deleted }) => deleted?.exact),
      ...(savedIn && { savedIn: relative(folder, savedIn) }),
    };
  });
}

/**
 * Collects the configurations to save for undo. A consumer is saved with its stream, because the stream's file
 * identifies the consumer's stream.
 */
function collectUndoConfigurations(items: PlannedConfiguration[]): {
  streams: StreamConfig[];
  consumers: Map<string, ConsumerConfig[]>;
} {
  const streams = new Map<string, StreamConfig>();
  const consumers = new Map<string, ConsumerConfig[]>();
  for (const { change, live, liveStream } of items) {
    if (liveStream !== undefined) streams.set(change.stream, toConfigurationBeforeApply(liveStream));
    if (live === undefined) continue;
    if (change.kind === 'stream') streams.set(change.stream, toConfigurationBeforeApply(live) as StreamConfig);
    else consumers.set(change.stream, [...(consumers.get(change.stream) ?? []), toConfigurationBeforeApply(live)]);
  }
  // An undo must not restore the placeholder subject of an interrupted replace.
  return { streams: [...streams.values()].filter((config) => !hasPlaceholderSubject(config)), consumers };
}
