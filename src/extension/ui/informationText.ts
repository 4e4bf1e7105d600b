import type { ClusterInfo, ConsumerInfo, JsonObject, ReplicaInfo, StreamInfo } from '../../engine';
import { formatBytes, formatDuration, groupDigits } from '../../engine/helpers';
import { describeTimestamp, phrase } from './format';
import { t } from './l10n';

/** A stream and its consumers as reported by the server. */
export interface LiveStream {
  info: StreamInfo;
  consumers: ConsumerInfo[];
}

/** One label and value line of an information text. */
export type LabeledLine = readonly [label: string, value: string];

/** Renders a stream's configuration, state and consumers in the format of `nats stream info`. */
export function streamInformation({ info, consumers }: LiveStream): string[] {
  return [
    t('Configuration:'),
    '',
    ...alignLabels(configuration(info)),
    '',
    t('State:'),
    '',
    ...alignLabels(state(info)),
    ...replicaLines(info.cluster),
    '',
    consumers.length === 0 ? t('Consumers: none') : t('Consumers: {0}', consumers.length),
    ...consumers.flatMap((consumer) => ['', ...alignLabels(positionOf(consumer))]),
  ];
}

/** Renders a consumer's configuration and state in the format of `nats consumer info`. */
export function consumerInformation(consumer: ConsumerInfo): string[] {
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
      [t('Deliver policy'), textOr(config['deliver_policy'], 'all')],
      [t('Ack policy'), textOr(config['ack_policy'], 'none')],
      [t('Filter'), filtersOf(config).join(', ') || t('none')],
      [t('Ack wait'), duration(config['ack_wait'], t('none'))],
      [t('Maximum ack pending'), limit(config['max_ack_pending'])],
      [t('Maximum deliver'), limit(config['max_deliver'])],
      [t('Created'), describeTimestamp(created)],
    ]),
    '',
    t('State:'),
    '',
    ...alignLabels([...positionOf(consumer), [t('Redelivered'), groupDigits(position.redelivered)]]),
    ...replicaLines(cluster),
  ];
}

/** Renders lines with right-aligned labels, as the NATS CLI does. */
export function alignLabels(lines: readonly LabeledLine[]): string[] {
  const width = Math.max(22, ...lines.map(([label]) => label.length));
  return lines.map(([label, value]) => `${label.padStart(width)}: ${value}`);
}

function configuration({ config, created, cluster }: StreamInfo): LabeledLine[] {
  const sources = (config.sources ?? []).map(originOf);
  return [
    ...optionalLine(t('Description'), config['description']),
    [t('Subjects'), (config.subjects ?? []).join(', ') || t('none')],
    ...(config.mirror ? [[t('Mirror of'), originOf(config.mirror)] as const] : []),
    ...(sources.length > 0 ? [[t('Sources'), sources.join(', ')] as const] : []),
    [t('Storage'), config.storage ?? 'file'],
    [t('Retention'), config.retention ?? 'limits'],
    [t('Replicas'), String(config.num_replicas ?? 1)],
    [t('Discard'), config.discard ?? 'old'],
    [t('Maximum messages'), limit(config.max_msgs)],
    [t('Maximum per subject'), limit(config.max_msgs_per_subject)],
    [t('Maximum bytes'), limit(config.max_bytes)],
    [t('Maximum age'), duration(config.max_age)],
    ...(cluster === undefined ? [] : [[t('Leader'), cluster.leader ?? t('none')] as const]),
    [t('Created'), describeTimestamp(created)],
  ];
}

function state({ state: { messages, bytes, firstSeq, firstTime, lastSeq, lastTime, numDeleted } }: StreamInfo) {
  return [
    [t('Messages'), groupDigits(messages)],
    [t('Bytes'), formatBytes(bytes)],
    [t('First sequence'), messages > 0 ? t('{0} at {1}', firstSeq, describeTimestamp(firstTime)) : String(firstSeq)],
    [t('Last sequence'), messages > 0 ? t('{0} at {1}', lastSeq, describeTimestamp(lastTime)) : String(lastSeq)],
    [t('Deleted messages'), groupDigits(numDeleted)],
  ] as const;
}

function positionOf({ name, position, config }: ConsumerInfo): LabeledLine[] {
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
function replicaLines(cluster: ClusterInfo | undefined): string[] {
  if (cluster === undefined || cluster.replicas.length === 0) return [];
  const lines = cluster.replicas.map((replica): LabeledLine => [replica.name, describeReplica(replica)]);
  return ['', t('Replicas in {0}, led by {1}:', cluster.name, cluster.leader ?? t('none')), '', ...alignLabels(lines)];
}

function describeReplica({ offline, current, lag }: ReplicaInfo): string {
  if (offline) return t('offline');
  return phrase(current ? t('current') : t('not current'), lag > 0 ? t('{0} behind', groupDigits(lag)) : '');
}

function optionalLine(label: string, value: unknown): LabeledLine[] {
  return typeof value === 'string' && value !== '' ? [[label, value]] : [];
}

function originOf({ name, external }: JsonObject): string {
  const origin = textOr(name, t('a stream'));
  return typeof external === 'object' && external !== null ? t('{0} in another account or domain', origin) : origin;
}

function filtersOf({ filter_subject: one, filter_subjects: several }: JsonObject): string[] {
  return [one, ...(Array.isArray(several) ? several : [])].filter((each): each is string => Boolean(each));
}

function textOr(value: unknown, fallback: string): string {
  return typeof value === 'string' && value !== '' ? value : fallback;
}

function limit(value: unknown): string {
  return isPositive(value) ? groupDigits(value) : t('unlimited');
}

/** Formats nanoseconds as a human-readable duration. */
function duration(value: unknown, fallback = t('unlimited')): string {
  return isPositive(value) ? formatDuration(value) : fallback;
}

function isPositive(value: unknown): value is number | bigint {
  return (typeof value === 'number' || typeof value === 'bigint') && value > 0;
}
