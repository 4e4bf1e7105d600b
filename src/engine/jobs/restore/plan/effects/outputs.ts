import { mirrorAndSourcesOf } from '../../../../config/names/origins';
import { republishSubjectOf } from '../../../../config/verdict/server/publishedCommands';
import type { ConsumerSnapshot, JsonObject, StreamConfig } from '../../../../model';
import { inactiveDeliverSubjectOf } from '../../../../util/inactiveDeliverSubject';
import { isObject } from '../../../../util/isObject';
import { foldName } from '../../../../util/json/repeatedName';
import type { TargetServer } from '../../checks/targetServer';
import type { PlannedStream, PlannedUpload, RestoreRequest } from '../restorePlan';

/** How a plan handles the outputs of a stream: its push consumers, `republish` and message schedules. */
interface PlannedOutputs extends Pick<PlannedStream, 'outputs' | 'warnings'> {
  upload: PlannedUpload;
}

/** Maximum number of push consumers that the warning about an inactive copy names. */
const maxListedConsumers = 5;

/**
 * Disables a stream's push consumers, `republish` and message schedules if the request specifies an inactive restore.
 * Otherwise warns about each of these in a renamed copy, because they would affect the applications of the original
 * stream.
 *
 * @param isFromTargetContext Whether the backup was created from the context that it is restored into.
 */
export function planOutputs(
  upload: PlannedUpload,
  { inactive = false }: Pick<RestoreRequest, 'inactive'>,
  server: Pick<TargetServer, 'present' | 'streams'>,
  isFromTargetContext: boolean,
): PlannedOutputs {
  const { config, source } = upload;
  const isCopy = config.name !== source.name;
  const isSameAccount = isFromTargetContext || server.present.has(source.name);
  const isInactive = inactive === 'copiesInSameAccount' ? isCopy && isSameAccount : inactive;
  if (!isCopy && !isInactive) return { upload, warnings: describeDueSchedules(upload) };
  const consumingSources = findConsumingSources(config, server);
  const active = [
    ...describeActiveOutputs(upload),
    ...consumingSources.map((mirrorOrSource) => describeConsumingSource(config, mirrorOrSource)),
  ];
  if (active.length === 0) return { upload, warnings: [] };
  if (!isInactive) return { upload, outputs: 'active', warnings: active };
  const inactiveUpload = disableOutputs({ ...upload, config: omitMirrorOrSources(config, consumingSources) });
  return { upload: inactiveUpload, outputs: 'inactive', warnings: [describeDisabledOutputs(upload, consumingSources)] };
}

/**
 * Disables `republish` and schedules, and redirects push consumers. Redirecting instead of omitting the consumers keeps
 * their positions, and keeps an interest stream from dropping messages that no other consumer needs.
 */
function disableOutputs(upload: PlannedUpload): PlannedUpload {
  const { config, summary, source } = upload;
  const redirect = (consumer: ConsumerSnapshot): ConsumerSnapshot => {
    const subject = inactiveDeliverSubjectOf(config.name, consumer.config);
    return subject === undefined ? consumer : { ...consumer, config: { ...consumer.config, deliver_subject: subject } };
  };
  const keptFields = Object.entries(config).filter(
    ([field]) => !['republish', 'allow_msg_schedules'].includes(foldName(field)),
  );
  return {
    ...upload,
    config: { ...Object.fromEntries(keptFields), name: config.name },
    summary: { ...summary, consumers: summary.consumers.map(redirect) },
    source: { ...source, missingConsumers: source.missingConsumers.map(redirect) },
    ...(pushConsumersOf(summary.consumers).length > 0 ? { redirectsConsumers: true } : {}),
  };
}

function describeDueSchedules({ config, summary }: PlannedUpload): string[] {
  if (!hasSchedules(config) || summary.messages === 0) return [];
  return [
    `Any message schedule in ${config.name} that is past due fires right after the restore, even if it already fired after the backup.`,
  ];
}

function describeActiveOutputs({ config, summary, source }: PlannedUpload): string[] {
  const destination = republishSubjectOf(config);
  const consumers = pushConsumersOf([...summary.consumers, ...source.missingConsumers]).map(
    ({ name, subject }) =>
      `Push consumer ${name} of ${config.name} still delivers to ${subject}. Subscribers will receive messages that they ` +
      `may have processed already, and their acknowledgments apply to ${config.name}.`,
  );
  return [
    ...consumers,
    ...(destination === undefined ? [] : [`${config.name} still republishes new messages to ${destination}.`]),
    ...(hasSchedules(config)
      ? [`Message schedules in ${config.name} will fire, even if they fired after the backup.`]
      : []),
  ];
}

function describeDisabledOutputs(
  { config, summary, source }: PlannedUpload,
  consumingSources: readonly JsonObject[],
): string {
  const consumers = pushConsumersOf([...summary.consumers, ...source.missingConsumers]);
  const consumerTexts = consumers
    .slice(0, maxListedConsumers)
    .map(({ name, subject }) => `push consumer ${name} does not deliver to ${subject}`);
  const disabled = [
    ...consumerTexts,
    ...(consumers.length > maxListedConsumers
      ? [`the other push consumers (${consumers.length - maxListedConsumers}) do not deliver`]
      : []),
    ...(republishSubjectOf(config) === undefined ? [] : ['republish is removed']),
    ...(hasSchedules(config) ? ['message schedules are off'] : []),
    ...consumingSources.map((mirrorOrSource) => `it no longer reads from ${originNameOf(mirrorOrSource)}`),
  ];
  return `${config.name} is restored as an inactive stream: ${disabled.join(', ')}.`;
}

function pushConsumersOf(consumers: readonly ConsumerSnapshot[]): { name: string; subject: string }[] {
  return consumers.flatMap(({ name, config: { deliver_subject: subject } }) =>
    typeof subject === 'string' && subject !== '' ? [{ name, subject }] : [],
  );
}

function hasSchedules(config: StreamConfig): boolean {
  return config['allow_msg_schedules'] === true;
}

/**
 * Returns the mirror and the sources through which a copy would take messages away from the live application. Reading a work
 * queue removes its messages, and a named consumer would be shared with the original stream.
 */
function findConsumingSources(config: StreamConfig, { streams }: Pick<TargetServer, 'streams'>): JsonObject[] {
  const isWorkQueue = (mirrorOrSource: JsonObject): boolean =>
    mirrorOrSource['external'] === undefined && streams.find(originNameOf(mirrorOrSource))?.retention === 'workqueue';
  return mirrorAndSourcesOf(config).filter(
    (mirrorOrSource) => isObject(mirrorOrSource['consumer']) || isWorkQueue(mirrorOrSource),
  );
}

function describeConsumingSource({ name }: StreamConfig, mirrorOrSource: JsonObject): string {
  return isObject(mirrorOrSource['consumer'])
    ? `${name} still reads ${originNameOf(mirrorOrSource)} through the consumer of the original stream, which may then miss messages.`
    : `${name} still reads the work queue ${originNameOf(mirrorOrSource)} and may remove messages from it.`;
}

/**
 * Returns the configuration without the given mirror or sources.
 *
 * @param sourcesToOmit Objects taken from `config`, because they are compared by identity.
 */
function omitMirrorOrSources(config: StreamConfig, sourcesToOmit: readonly JsonObject[]): StreamConfig {
  if (sourcesToOmit.length === 0) return config;
  const kept = mirrorAndSourcesOf(config).filter((mirrorOrSource) => !sourcesToOmit.includes(mirrorOrSource));
  const fields = Object.entries(config).filter(([field]) => !['mirror', 'mirror_direct', 'sources'].includes(field));
  // A stream has either a mirror or sources, so any entry that is left is a source.
  return { ...Object.fromEntries(fields), name: config.name, ...(kept.length > 0 && { sources: kept }) };
}

function originNameOf({ name }: JsonObject): string {
  return typeof name === 'string' ? name : '';
}
