import type { ClusterInfo, ConsumerInfo, JsonObject, ReplicaInfo, StreamInfo } from '../../../engine';
import { formatBytes, formatDuration, groupDigits } from '../../../engine/helpers';
import { describeTimestamp, joinWithDots } from '../format';
import { t } from '../l10n';

/** A stream and its consumers as reported by the server. */
export interface LiveStream {
  info: StreamInfo;
  consumers: ConsumerInfo[];
}

/** A label and its value, which form one line of a stream or consumer details document. */
export type LabeledLine = readonly [label: string, value: string];

/** Renders a stream's configuration, state and consumers in the format of `nats stream info`. */
export function renderStreamInformation({ info, consumers }: LiveStream): string[] {
  return [
    t('Configuration:'),
    '',
    ...alignLabels(buildConfigurationLines(info)),
    '',
    t('State:'),
    '',
    ...alignLabels(buildStateLines(info)),
    ...renderReplicaLines(info.cluster),
    '',
    consumers.length === 0 ? t('Consumers: none') : t('Consumers: {0}', consumers.length),
    ...consumers.flatMap((consumer) => ['', ...alignLabels(buildPositionLines(consumer))]),
  ];
}

/** Renders a consumer's configuration and state in the format of `nats consumer info`. */
export function renderConsumerInformation(consumer: ConsumerInfo): string[] {
  const { config, created, cluster, position } = consumer;
  return [
    t('Configuration:'),
    '',
    ...alignLabels([
      ...optionalLine(t('Description'), config['description']),
      [
        t('Delivery'),
        typeof config['deliver_subject'] === 'string' ? t('push to {0}', config['deliver_subject']) : t('pull'),
      ],
      [t('Deliver policy'), stringOrFallback(config['deliver_policy'], 'all')],
      [t('Ack policy'), stringOrFallback(config['ack_policy'], 'none')],
      [t('Filter'), filtersOf(config).join(', ') || t('none')],
      [t('Ack wait'), formatOptionalDuration(config['ack_wait'], t('none'))],
      [t('Maximum ack pending'), formatLimit(config['max_ack_pending'])],
      [t('Maximum deliveries'), formatLimit(config['max_deliver'])],
      [t('Created'), describeTimestamp(created)],
    ]),
    '',
    t('State:'),
    '',
    ...alignLabels([...buildPositionLines(consumer), [t('Redelivered'), groupDigits(position.redelivered)]]),
    ...renderReplicaLines(cluster),
  ];
}

/** Renders lines with right-aligned labels, as the NATS CLI does. */
export function alignLabels(lines: readonly LabeledLine[]): string[] {
  const width = Math.max(22, ...lines.map(([label]) => label.length));
  return lines.map(([label, value]) => `${label.padStart(width)}: ${value}`);
}

function buildConfigurationLines({ config, created, cluster }: StreamInfo): LabeledLine[] {
  const sources = (config.sources ?? []).map(describeOrigin);
  return [
    ...optionalLine(t('Description'), config['description']),
    [t('Subjects'), (config.subjects ?? []).join(', ') || t('none')],
    ...(config.mirror ? [[t('Mirror of'), describeOrigin(config.mirror)] as const] : []),
    ...(sources.length > 0 ? [[t('Sources'), sources.join(', ')] as const] : []),
    [t('Storage'), config.storage ?? 'file'],
    [t('Retention'), config.retention ?? 'limits'],
    [t('Replicas'), String(config.num_replicas ?? 1)],
    [t('Discard'), config.discard ?? 'old'],
    [t('Maximum messages'), formatLimit(config.max_msgs)],
    [t('Maximum per subject'), formatLimit(config.max_msgs_per_subject)],
    [t('Maximum bytes'), formatLimit(config.max_bytes)],
    [t('Maximum age'), formatOptionalDuration(config.max_age)],
    ...(cluster === undefined ? [] : [[t('Leader'), cluster.leader ?? t('none')] as const]),
    [t('Created'), describeTimestamp(created)],
  ];
}

function buildStateLines({
  state: { messages, bytes, firstSeq, firstTime, lastSeq, lastTime, numDeleted },
}: StreamInfo) {
  return [
    [t('Messages'), groupDigits(messages)],
    [t('Bytes'), formatBytes(bytes)],
    [t('First sequence'), messages > 0 ? t('{0} at {1}', firstSeq, describeTimestamp(firstTime)) : String(firstSeq)],
    [t('Last sequence'), messages > 0 ? t('{0} at {1}', lastSeq, describeTimestamp(lastTime)) : String(lastSeq)],
    [t('Deleted messages'), groupDigits(numDeleted)],
  ] as const;
}

function buildPositionLines({ name, position, config }: ConsumerInfo): LabeledLine[] {
  const { ackFloor, delivered, ackPending, pending } = position;
  return [
    [t('Consumer'), config.durable_name === undefined ? t('{0} (ephemeral)', name) : name],
    [t('Delivered'), t('consumer sequence {0}, stream sequence {1}', delivered.consumer, delivered.stream)],
    [t('Ack floor'), t('consumer sequence {0}, stream sequence {1}', ackFloor.consumer, ackFloor.stream)],
    [t('Ack pending'), groupDigits(ackPending)],
    [t('Unprocessed'), groupDigits(pending ?? 0)],
  ];
}

/** Renders the replica status. Returns no lines for a standalone server or a group with a single member. */
function renderReplicaLines(cluster: ClusterInfo | undefined): string[] {
  if (cluster === undefined || cluster.replicas.length === 0) return [];
  const lines = cluster.replicas.map((replica): LabeledLine => [replica.name, describeReplica(replica)]);
  const heading =
    cluster.leader === undefined
      ? t('Replicas in {0}, with no leader:', cluster.name)
      : t('Replicas in {0}, led by {1}:', cluster.name, cluster.leader);
  return ['', heading, '', ...alignLabels(lines)];
}

function describeReplica({ offline, current, lag }: ReplicaInfo): string {
  if (offline) return t('offline');
  return joinWithDots(current ? t('current') : t('not current'), lag > 0 ? t('{0} behind', groupDigits(lag)) : '');
}

function optionalLine(label: string, value: unknown): LabeledLine[] {
  return typeof value === 'string' && value !== '' ? [[label, value]] : [];
}

function describeOrigin({ name, external }: JsonObject): string {
  const origin = stringOrFallback(name, t('a stream'));
  return typeof external === 'object' && external !== null ? t('{0} in another account or domain', origin) : origin;
}

function filtersOf({ filter_subject: filterSubject, filter_subjects: filterSubjects }: JsonObject): string[] {
  return [filterSubject, ...(Array.isArray(filterSubjects) ? filterSubjects : [])].filter((each): each is string =>
    Boolean(each),
  );
}

function stringOrFallback(value: unknown, fallback: string): string {
  return typeof value === 'string' && value !== '' ? value : fallback;
}

function formatLimit(value: unknown): string {
  return isPositive(value) ? groupDigits(value) : t('unlimited');
}

/** Formats nanoseconds as a human-readable duration. Returns `fallback` unless the value is a positive number. */
function formatOptionalDuration(value: unknown, fallback = t('unlimited')): string {
  return isPositive(value) ? formatDuration(value) : fallback;
}

function isPositive(value: unknown): value is number | bigint {
  return (typeof value === 'number' || typeof value === 'bigint') && value > 0;
}
