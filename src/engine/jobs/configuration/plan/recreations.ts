import { isCancelled, toPlainError } from '../../../errors';
import type { ConsumerConfig, StreamConfig } from '../../../model';
import { listNamesToConfirm } from './confirmations';
import { isSent, toRefusedItem, type PlannedConfiguration } from './plan';

/** The configurations with which a stream is replaced by its own backup. */
export interface Recreation {
  live: StreamConfig;
  /** The new configuration, with the current subjects. An ordinary update changes those afterward, in its turn. */
  config: StreamConfig;
  /** The configurations of the consumers that are changed or added in the archive. */
  consumers: ConsumerConfig[];
  /** All items that the plan sends for the stream. They were planned on the assumption that the recreation succeeds. */
  items: PlannedConfiguration[];
}

/** Returns the warnings of a recreation, and throws if it is impossible. */
export type CheckRecreation = (recreation: Recreation) => Promise<string[]>;

/** Returns one recreation for each stream that needs one, which covers the updates of the stream and of all its consumers. */
export function listRecreations(planned: PlannedConfiguration[]): Recreation[] {
  const names = new Set(listNamesToConfirm({ items: planned }, ['recreates']));
  const affected = planned.filter((item) => isSent(item) && names.has(item.change.stream));
  return [...Map.groupBy(affected, ({ change }) => change.stream).values()].flatMap((items) => {
    const own = items.find(({ change }) => change.kind === 'stream');
    const live = (own?.live ?? items[0]?.liveStream) as StreamConfig | undefined;
    if (live === undefined) return [];
    const config = { ...((own?.wanted ?? live) as StreamConfig), subjects: live.subjects ?? [] };
    // An update keeps a pause, whereas an archive would set it.
    const consumers = items.flatMap(({ wanted, live: current }) =>
      current?.['durable_name'] ? { ...(wanted as ConsumerConfig), pause_until: current['pause_until'] } : [],
    );
    const added = config.retention === 'interest' ? items.filter(isNewSubscriber) : [];
    return { live, config, consumers: [...consumers, ...added.map(({ wanted }) => wanted)], items };
  });
}

/** Returns whether an item creates a consumer that an archive can hold. An interest stream drops its messages until it exists. */
function isNewSubscriber({ live, wanted }: PlannedConfiguration): boolean {
  const policy = wanted['deliver_policy'] ?? 'all';
  return (
    live === undefined && 'durable_name' in wanted && !wanted['mem_storage'] && (policy === 'all' || policy === 'new')
  );
}

/** Returns the items with the warnings of their recreations, and refuses those whose recreation is impossible. */
export async function checkRecreations(
  planned: PlannedConfiguration[],
  check: CheckRecreation,
): Promise<{ items: PlannedConfiguration[]; refused: PlannedConfiguration[] }> {
  const revised = new Map<PlannedConfiguration, PlannedConfiguration>();
  for (const recreation of listRecreations(planned)) {
    const first = recreation.items.find(({ change }) => change.recreation)!;
    try {
      const warnings = [...(await check(recreation)), ...first.change.warnings];
      revised.set(first, { ...first, change: { ...first.change, warnings } });
    } catch (thrown) {
      if (isCancelled(thrown)) throw thrown;
      for (const item of recreation.items) revised.set(item, toRefusedItem(item, toPlainError(thrown)));
    }
  }
  return {
    items: planned.map((item) => revised.get(item) ?? item),
    refused: [...revised.values()].filter((item) => !isSent(item)),
  };
}
