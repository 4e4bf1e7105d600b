import type { JsonObject } from '../../../model';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { mirrorAndSourcesOf } from '../../names/origins';
import { createViolation, type RuleViolation } from './ruleContext';
import { integerField, objectField, objectArrayField, stringField } from './normalForm';

/**
 * Maximum `max_waiting` considered safe for servers before 2.10.13, which preallocate 80 MB at this value. No consumer
 * needs more, and any server can allocate that much.
 */
const maxSafeWaiting = 10_000_000n;

/**
 * Detects a `max_waiting` that would crash the server with an out-of-memory error. Servers before 2.10.13 preallocate 8
 * bytes for each possible waiting request.
 */
export function checkMaxWaitingCrash(consumer: JsonObject, version: string): RuleViolation | undefined {
  const waiting = integerField(consumer, 'max_waiting');
  if (waiting <= maxSafeWaiting || isServerVersionAtLeast(version, 10, 13)) return undefined;
  const reason =
    `A max_waiting of ${waiting} would crash nats-server ${version}, which preallocates memory for that many ` +
    `requests. Set it to ${maxSafeWaiting} or less, or use server 2.10.14 or later.`;
  return createViolation('max_waiting', reason);
}

/**
 * Detects a subject mapping with 0 partitions. Servers before 2.12 crash on the first matching message (integer divide
 * by zero).
 */
export function checkZeroPartitionCrash(stream: JsonObject, version: string): RuleViolation | undefined {
  if (isServerVersionAtLeast(version, 12)) return undefined;
  const mappings = [
    ['republish', objectField(stream, 'republish')] as const,
    ['subject_transform', objectField(stream, 'subject_transform')] as const,
    ...mirrorAndSourcesOf(stream).flatMap((mirrorOrSource) =>
      objectArrayField(mirrorOrSource, 'subject_transforms').map((each) => ['sources mirror', each] as const),
    ),
  ];
  const found = mappings.find(([, mapping]) => hasZeroPartitions(stringField(mapping ?? {}, 'dest')));
  if (found === undefined) return undefined;
  const [fields, mapping] = found;
  const reason =
    `nats-server ${version} would crash on the first message mapped to ${stringField(mapping ?? {}, 'dest')}, ` +
    `which has 0 partitions. Use at least 1 partition.`;
  return createViolation(fields, reason);
}

/** Returns whether a mapping has 0 partitions. The server truncates the count to its lower 32 bits. */
function hasZeroPartitions(destination: string): boolean {
  const counts = [...destination.matchAll(/\{\{\s*partition\s*\(\s*[+-]?(\d+)/gi)];
  return counts.some(([, count = '1']) => BigInt.asUintN(32, BigInt(count)) === 0n);
}
