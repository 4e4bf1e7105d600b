import { isDeepStrictEqual } from 'node:util';
import type { StreamRestoreResult } from '../../src/engine/results/runResults';
import { compareConsumers } from './compareConsumers';
import { mayHaveExpired, type ObservedMessage, type ObservedStream } from './observedStream';
import { listConfigs, wasIdleDuringBackup, type StreamBackupStates } from './streamBackupStates';

/** Checks a backup result against the server's state, and returns the problems. */
export function checkModelBackup(backedUp: StreamBackupStates): string[] {
  const { before, result } = backedUp;
  const { outcome, verified, compared, messages, error } = result;
  if (outcome !== 'backedUp') return [`backup ${outcome}: ${error?.message}`];
  if (!verified) return ['backup not verified'];
  if (!wasIdleDuringBackup(backedUp)) return [];
  const reported = { compared, messages };
  const expectedResult = { compared: 'equal', messages: before.messages.size };
  return isDeepStrictEqual(reported, expectedResult)
    ? []
    : [`backup is ${JSON.stringify(reported)}, and was ${JSON.stringify(expectedResult)}`];
}

/**
 * Returns the ways in which a restored stream differs from the backed-up one: extra, missing or changed data, and
 * changed configuration.
 *
 * @param overrides Configuration fields that the restore was requested to change.
 */
export function findRestoreDifferences(
  backedUp: StreamBackupStates,
  observed: ObservedStream,
  overrides: ObservedStream['config'] = {},
): string[] {
  const { config, differences } = listConfigs(backedUp)
    .map((each) => ({ config: each, differences: compareConfigs({ ...each, ...overrides }, observed.config) }))
    .reduce((closest, each) => (each.differences.length < closest.differences.length ? each : closest));
  // Only the original's max_age can justify a missing message.
  const restored = { ...withoutNewMarkers(observed, backedUp.after.at), config };
  return [
    ...differences,
    ...compareSequences(backedUp, restored),
    ...compareMessages(backedUp, restored),
    ...compareConsumers(backedUp, restored),
  ];
}

function compareConfigs(expected: ObservedStream['config'], actual: ObservedStream['config']): string[] {
  // Server versions differ in which unset fields they report.
  const format = (value: unknown) => {
    const text = JSON.stringify(value ?? false);
    return ['false', '0', '{}', '"none"'].includes(text) ? 'undefined' : text;
  };
  return Object.keys({ ...expected, ...actual })
    .filter((field) => format(actual[field]) !== format(expected[field]))
    .map((field) => `config ${field} is ${format(actual[field])}, was ${format(expected[field])}`);
}

/** Removes the delete markers that the restored stream has added for messages that expired after the backup. */
function withoutNewMarkers(stream: ObservedStream, backupEnd: number): ObservedStream {
  const isNewMarker = ({ time, hdrs = '' }: ObservedMessage) =>
    Date.parse(time) > backupEnd && Buffer.from(hdrs, 'base64').includes('Nats-Marker-Reason: MaxAge');
  const [first] = [...stream.messages.values()].filter(isNewMarker);
  if (first === undefined) return stream;
  const messages = new Map([...stream.messages].filter(([, message]) => !isNewMarker(message)));
  return { ...stream, messages, lastSeq: first.seq - 1 };
}

function compareSequences({ before, after }: StreamBackupStates, restored: ObservedStream): string[] {
  const isBetween = restored.lastSeq >= before.lastSeq && restored.lastSeq <= after.lastSeq;
  return isBetween ? [] : [`last sequence ${restored.lastSeq}, was ${before.lastSeq} to ${after.lastSeq}`];
}

function compareMessages({ before, after }: StreamBackupStates, restored: ObservedStream): string[] {
  const differences: string[] = [];
  for (const [seq, message] of restored.messages) {
    const original = before.messages.get(seq) ?? after.messages.get(seq);
    if (original === undefined) {
      // An unknown message is acceptable only if it was published and removed during the backup.
      if (seq <= before.lastSeq || seq > after.lastSeq) differences.push(`message ${seq} did not exist`);
    } else if (!isDeepStrictEqual(original, message)) {
      differences.push(`message ${seq} is ${describeMessage(message)}, was ${describeMessage(original)}`);
    }
  }
  for (const [seq, message] of before.messages) {
    if (restored.messages.has(seq) || !after.messages.has(seq)) continue;
    if (!mayHaveExpired(message, restored)) differences.push(`message ${seq} is missing: ${describeMessage(message)}`);
  }
  return differences;
}

function describeMessage({ subject, time, hdrs, data }: ObservedMessage): string {
  const text = hdrs === undefined ? '' : Buffer.from(hdrs, 'base64').toString().trim().replaceAll('\r\n', ' | ');
  return `${subject} of ${time} with ${data?.length ?? 0} characters of data; ${text}`;
}

/**
 * Checks a restore result against the server's current state, and returns the problems.
 *
 * @param found All observed differences, and the subset that no known limitation explains.
 */
export function checkModelRestore(
  { outcome, compared, error, differences, explained }: StreamRestoreResult,
  found: { all: readonly string[]; unknown: readonly string[] },
): string[] {
  if (outcome !== 'restored') return [`restore ${outcome}: ${error?.message}`];
  if (found.unknown.length > 0 && compared === 'equal' && explained.length === 0)
    return ['restore is reported as equal'];
  // The result compares only statistics and consumers, so a changed configuration does not justify `differs`.
  if (found.all.some((difference) => !difference.startsWith('config ')) || compared === 'equal') return [];
  return [`restore is reported as ${compared}: ${JSON.stringify({ differences, explained })}`];
}
