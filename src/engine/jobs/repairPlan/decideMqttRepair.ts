import { isDataRestorePoint } from '../../catalog/restorePoint';
import { isStreamSelected } from '../../util/streamSelection';
import { chooseRemedy, replacement, type Decision, type Remedy, type RepairOptions } from './decideRepair';

/** The streams in which a server keeps the state of its MQTT clients. */
export const mqttStreams = '$MQTT_*';

export function isMqttStream(stream: string): boolean {
  return stream.startsWith('$MQTT_');
}

const leftAlone: Remedy = {
  action: 'none',
  reason: 'mqtt',
  why: 'The MQTT streams lost data, and have been used since. They refer to each other, so they can only be replaced together.',
};

const split: Remedy = {
  ...leftAlone,
  why: 'The MQTT streams lost data. They can only be repaired together, but one is excluded or has an unfinished operation.',
};

const incomplete: Remedy = {
  action: 'none',
  reason: 'noBackup',
  why: 'The MQTT streams lost data. They can only be repaired together, but one has no good backup.',
};

/**
 * Repairs all MQTT streams from one backup, or none of them. A session names its consumers in the other streams, and a
 * device whose session and consumers do not match receives nothing, even if it subscribes again.
 *
 * @param members The decisions for each stream on its own.
 */
export function decideMqttRepair(
  members: readonly Decision[],
  { streams = [], exclude, existing }: RepairOptions,
): Decision[] {
  const isNamed = streams.some(isMqttStream);
  const repairable = members.filter(({ remedy }) => remedy.action !== 'none');
  const lost = repairable.filter(({ restraint }) => restraint === undefined);
  const [oldest] = (lost.length === 0 && isNamed ? repairable : lost)
    .flatMap(({ choice }) => choice.base ?? [])
    .sort((a, b) => a.time - b.time);
  if (oldest === undefined) return [...members];
  const unresponsive = members.find(({ presence }) => presence.kind === 'unresponsive');
  const isUsed = members.some(({ presence }) => presence.kind === 'used');
  const isSplit = members.some(({ name }) => !isStreamSelected(name, { exclude }));
  const isDamaged = members.some(
    ({ history, choice }) =>
      choice.point === undefined &&
      history.points.some((point) => isDataRestorePoint(point) && point.set === oldest.set),
  );
  const obstacle = isDamaged ? incomplete : isSplit ? split : undefined;
  const common = unresponsive?.remedy ?? obstacle ?? (isUsed && existing !== 'replace' ? leftAlone : undefined);
  return members.map(({ name, history, presence, loss, evidence, choice }) => {
    const point = history.points.filter(isDataRestorePoint).find(({ set }) => set === oldest.set) ?? choice.point;
    const isReplaced = isUsed && point !== undefined && presence.kind !== 'missing';
    const remedy = common ?? (isReplaced ? replacement : chooseRemedy(presence, point !== undefined));
    return { name, history, presence, loss, remedy, choice: { point, base: point }, ...(!common && { evidence }) };
  });
}
