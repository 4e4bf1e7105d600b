/** The reasons why a planned upload would not keep a stream's messages and positions. Each is one or more sentences. */
import { hasSameStart } from '../../archive/merge/redefineConsumers';
import { startsAfterPosition } from '../../config/fields/consumerSettings';
import { diffConfigurations } from '../../config/fields/differences';
import { limitOf } from '../../config/fields/streamLimits';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import type { ConsumerConfig, ConsumerInfo, ConsumerSnapshot, StreamConfig } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { ServerRules } from '../../nats/api/serverRules';
import { countOf, groupDigits, joinNames } from '../../util/text/format';
import type { Recreation } from '../configuration/plan/recreations';
import { describeConsumerStarts } from '../restore/plan/effects/consumerRecreation';
import { getsNewIdentity } from '../restore/plan/effects/planFollowers';
import { findSourcesReadingOrigin } from '../restore/plan/effects/restoredReaders';
import type { PlannedStream, PlannedUpload } from '../restore/plan/restorePlan';
import { findClosingObstacle } from '../safety/swapObstacles';

export function findRecreationObstacle(
  { live, consumers: configs }: Recreation,
  upload: PlannedUpload,
  consumers: readonly ConsumerInfo[],
  rules: ServerRules,
): string | undefined {
  const archived = new Map(upload.rewritten?.original.consumers.map((each) => [each.name, each]));
  const kept = new Set(upload.summary.consumers.map(({ name }) => name));
  const displaced = [...archived.keys()].find((name) => !kept.has(name));
  return [
    findConcurrentUpdate(live, upload),
    findSeal(live, upload),
    findGrowthPastLimit(live, upload),
    displaced && `Consumer ${displaced} overlaps another one, which a work queue does not allow.`,
    ...consumers.map((consumer) => {
      const config = configs.find((each) => each.durable_name === consumer.name);
      return config && findLostPosition(consumer, archived.get(consumer.name), config, upload);
    }),
    ...describeConsumerStarts(upload, rules),
  ].find(Boolean);
}

/** Lists the account, so it must not run while the stream is paused. */
export async function findFollowerObstacle(
  api: JetStreamApi,
  { resumedFollowers = [], awaitedFollowers }: PlannedStream,
  upload: PlannedUpload,
): Promise<string | undefined> {
  const obstacle = awaitedFollowers && (await findClosingObstacle(api, upload.config));
  if (obstacle)
    return `${joinNames(awaitedFollowers)} would miss new messages before reconnecting, because ${obstacle}.`;
  if (!getsNewIdentity(api, upload.summary)) return undefined;
  const { streams } = await api.listStreams();
  // The user's own consumer keeps its position in the archive.
  const reader = streams.find(
    ({ config }) =>
      !resumedFollowers.includes(config.name) &&
      config.sealed !== true &&
      findSourcesReadingOrigin(config, upload).some((source) => source['consumer'] === undefined),
  );
  return (
    reader &&
    `It would get a new creation time, so ${reader.config.name} would copy all its messages again. Preventing that needs permission to update ${reader.config.name}.`
  );
}

function findConcurrentUpdate(live: StreamConfig, { source }: PlannedUpload): string | undefined {
  const [change] = diffConfigurations(withoutServerMetadata(live), withoutServerMetadata(source.config));
  return change && `Its ${change.field} has changed since the plan was created. Create the plan again.`;
}

/** A sealed stream is uploaded open and without a fence, so it would not be rolled back if it differs. */
function findSeal(live: StreamConfig, { config }: PlannedUpload): string | undefined {
  if (config.sealed !== true) return undefined;
  return `A sealed stream cannot be closed for its checks.${live.sealed ? '' : ' Seal it in a later edit.'}`;
}

/** File storage counts more bytes for each message than memory storage. */
function findGrowthPastLimit(live: StreamConfig, { config, summary }: PlannedUpload): string | undefined {
  if (live.storage !== 'memory' || config.storage === 'memory' || summary.bytes <= limitOf(config, 'max_bytes'))
    return undefined;
  return `Its messages need ${groupDigits(summary.bytes)} bytes in file storage. Raise max_bytes in the same edit.`;
}

/** @param saved The consumer in the snapshot. Before 2.15, a snapshot omits memory consumers and those of other servers. */
function findLostPosition(
  live: ConsumerInfo,
  saved: ConsumerSnapshot | undefined,
  config: ConsumerConfig,
  { summary }: PlannedUpload,
): string | undefined {
  const { name, position } = saved ?? live;
  if ((config['ack_policy'] ?? 'none') === 'none' && position.ackPending > 0)
    return `Consumer ${name} has ${countOf(position.ackPending, 'unacknowledged message')}, which ack_policy "none" would drop. Let its clients finish, and stop them.`;
  if (saved === undefined)
    return hasSameStart(config, live.config)
      ? undefined
      : `The server omits consumer ${name} from its snapshots, so a new start would move it.`;
  if (startsAfterPosition({ ...saved, config }) && !startsAfterPosition(saved))
    return `Consumer ${name} has reached only sequence ${position.delivered.stream}, so its opt_start_seq would skip messages.`;
  if (summary.format === 'v1' && config.mem_storage)
    return `Consumer ${name} cannot keep its position in memory storage before nats-server 2.15.`;
  return undefined;
}
