import { formatChangedValues } from '../../../config/fields/describeField';
import { withoutTemporaryReaders } from '../../../config/names/isTemporaryReader';
import { originStreamNamesOf } from '../../../config/names/origins';
import { findEffectiveChanges, type ServerDefaults } from '../../../config/verdict/formatToMatch';
import { BackupError } from '../../../errors';
import type { ConsumerListing, JsonObject, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ConfigurationKind } from '../../../results/configurationResults';
import { countOf } from '../../../util/text/format';
import { canStopIntake } from '../../safety/intakeWarnings';
import { toFingerprint } from '../../safety/streamFingerprint';
import type { PlannedStream, PlannedUpload } from './restorePlan';
import { toDetail, type PlanWarning } from '../../run/planNotes';

/** Returns the error for an existing stream that `replace-empty` does not replace. */
export function streamNotEmptyError({ config, state }: StreamInfo): BackupError {
  const reason =
    state.messages > 0
      ? `has ${countOf(state.messages, 'message')}`
      : `has held messages up to sequence ${state.lastSeq}`;
  const text = `Stream ${config.name} was not replaced, because it ${reason}. Merge the backup into it, replace it with a safety backup, or restore it under a new name.`;
  return new BackupError('streamNotEmpty', text, { option: 'existing' });
}

/**
 * Returns whether a stream mirrors or sources a stream that the run restores. It then copies the restored messages, and
 * is no longer empty when its own replacement starts.
 */
export function isFilledByRun({ config }: StreamInfo, run: readonly PlannedStream[]): boolean {
  return originStreamNamesOf(config).some((origin) =>
    run.some(
      ({ name, action, expected }) =>
        name === origin && /^(restore|replace|merge)$/.test(action) && expected.messages > 0,
    ),
  );
}

/**
 * Plans the deletion of a stream that has never held a message. No safety backup keeps its settings and consumers, so
 * the warnings list all of those that the backup does not have.
 *
 * @param isFresh Whether a repair names the stream's own settings instead.
 */
export async function planEmptyReplacement(
  api: JetStreamApi,
  live: StreamInfo,
  listing: ConsumerListing,
  { config, summary, source }: PlannedUpload,
  isFresh: boolean,
): Promise<Required<Pick<PlannedStream, 'replaces' | 'emptyOriginal'>> & { warnings: PlanWarning[] }> {
  const server = { version: api.rules.version, clustered: api.clustered };
  const saved = new Map([...summary.consumers, ...source.missingConsumers].map((each) => [each.name, each.config]));
  const { consumers, missing } = withoutTemporaryReaders(listing, live.config);
  const deleted = [...consumers.map(({ name }) => name), ...missing].filter((name) => !saved.has(name));
  const consumerChanges = consumers.flatMap(({ name, config: current }) => {
    const backedUp = saved.get(name);
    if (backedUp === undefined) return [];
    return describeSettings(`Settings of consumer ${name}`, 'consumer', current, backedUp, {
      ...server,
      related: config,
    });
  });
  return {
    replaces: {
      state: live.state,
      created: live.created,
      lostMessages: 0,
      changedConsumers: deleted.length + consumerChanges.length,
      rewoundConsumers: 0,
      deletedConsumers: deleted.length,
      consumers: listing.consumers.map(({ name }) => name),
    },
    emptyOriginal: {
      fingerprint: toFingerprint(live, listing),
      consumers: listing.consumers.flatMap((each) => (each.config.durable_name === undefined ? [] : [each.config])),
      needsConfirmation: !(await canStopIntake(api, live.config)),
    },
    warnings: [
      toDetail('The existing stream has never held a message. It will be deleted without a safety backup.'),
      ...(isFresh ? [] : describeSettings('Settings of the existing stream', 'stream', live.config, config, server)),
      ...consumerChanges,
      ...(deleted.length === 0
        ? []
        : [
            {
              kind: 'consumersDeleted' as const,
              text: `Consumers that are not in the backup will be deleted: ${deleted.join(', ')}.`,
            },
          ]),
    ],
  };
}

function describeSettings(
  subject: string,
  kind: ConfigurationKind,
  current: JsonObject,
  restored: JsonObject,
  server: ServerDefaults,
): string[] {
  const changes = findEffectiveChanges(kind, current, restored, server).map(
    (change) => `${change.field}: ${formatChangedValues(kind, change)}`,
  );
  return changes.length === 0 ? [] : [`${subject} will be lost (${changes.join('; ')}).`];
}
