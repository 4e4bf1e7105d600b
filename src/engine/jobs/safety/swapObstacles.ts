/** The reasons why a step of the closed swap is impossible. Each is a clause that continues "because". No function changes anything. */
import { subjectsOverlap } from '../../config/names/subjects';
import { tierNameOf } from '../../config/verdict/server/accountRules';
import { isBackupError } from '../../errors';
import type { AccountInfo, StreamConfig } from '../../model';
import { isOutOfSpace } from '../../nats/api/apiRequest';
import { assertMayDelete, dryRunReservation, dryRunStream } from '../../nats/api/dryRun';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { generateUnusedName } from '../../nats/connection/readOnly';
import { fenceNameOf } from '../../util/fenceName';
import { acceptsPublishes, buildCopiedMessageWarnings, canBlockPublishers } from './intakeWarnings';

/** Returns why a stream cannot be uploaded with a placeholder subject. The fence and the single replica depend on that. */
export async function findClosingObstacle(api: JetStreamApi, config: StreamConfig): Promise<string | undefined> {
  if (!api.rules.supportsClosedUpload)
    return `nats-server ${api.rules.version} opens a stream before it can be checked`;
  if (buildCopiedMessageWarnings(config).length > 0) return 'a mirror or sourcing stream cannot be closed';
  if (!acceptsPublishes(config)) return 'the name of a sealed stream cannot be reserved';
  return (await canBlockPublishers(api, config)) ? undefined : 'the stream cannot be updated to close and open it';
}

/**
 * Returns why the fence of a stream cannot be created.
 *
 * @param isMissing Whether the stream itself needs a place in the account too.
 */
export async function findFenceObstacle(
  api: JetStreamApi,
  config: StreamConfig,
  isMissing: boolean,
): Promise<string | undefined> {
  const name = fenceNameOf(config.name);
  const fence = 'the temporary stream that would reserve its name';
  if (config.subjects?.some((subject) => subjectsOverlap(subject, name))) return `its subjects leave none for ${fence}`;
  // A read-only context can show a plan, but never runs it.
  if (api.connection.settings.readOnly === true) return undefined;
  const replies = await orDenial(
    Promise.all([
      api.accountInfo(),
      dryRunReservation(api, { name, storage: config.storage ?? 'file', max_bytes: 1 }),
      dryRunStream(api, { name }),
      assertMayDelete(api, generateUnusedName()),
      api.findStream(generateUnusedName()),
    ]),
  );
  if (isBackupError(replies)) return `this user may not manage ${fence}`;
  const [account, reservation] = replies;
  if (!reservation.valid && isOutOfSpace(reservation.code)) return `there is no free storage for ${fence}`;
  return countFreeStreams(account, config) < (isMissing ? 2 : 1) ? `the account has no room for ${fence}` : undefined;
}

/** Returns why a replicated stream cannot be uploaded with one replica first. */
export async function findSingleReplicaObstacle(api: JetStreamApi): Promise<string | undefined> {
  const account = await orDenial(api.accountInfo());
  if (isBackupError(account) || account.tiers === undefined || tierNameOf(1) in account.tiers) return undefined;
  return 'the account allows no stream with one replica, in which its consumers would be restored first';
}

/** Returns why the consumers of a replicated stream are not protected from a client that declares them. */
export async function findConsumerObstacle(api: JetStreamApi): Promise<string | undefined> {
  return api.rules.scalesDeclaredConsumers
    ? await findSingleReplicaObstacle(api)
    : `nats-server ${api.rules.version} can reset a consumer that is declared during the restore, which then starts again and repeats deliveries`;
}

/** Returns how many more streams like `config` the account allows at least. */
export function countFreeStreams({ limits, tiers, streams }: AccountInfo, config: StreamConfig): number {
  const maxStreams = Number((tiers?.[tierNameOf(config.num_replicas || 1)] ?? limits).maxStreams);
  return maxStreams > 0 ? maxStreams - streams : Infinity;
}
