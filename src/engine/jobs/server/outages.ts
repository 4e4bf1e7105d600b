/** Defines which errors are an outage, and how long each kind of work waits for its end. */
import type { ErrorCode, PlainError } from '../../errors';
import { serverCodes } from '../../nats/api/apiRequest';

/** The times for which the server may be unreachable, in milliseconds. */
export const outageTimeoutsMs = {
  /** For a single request, whose run can report its failure and continue. */
  request: 5_000,
  /** For the next stream of a restore. The stream that has failed may already have waited for the connection. */
  nextStream: 10_000,
  /** For a run's connection and its transfers. This allows for a restart, or for a reconnect after a dead connection. */
  connection: 20_000,
  /** For a step without which a stream stays deleted or closed. This allows for a server that has much data to recover. */
  essentialStep: 60_000,
} as const;

/** Maximum number of times that one stream's transfer is repeated after an outage. */
export const maxOutageRetries = 3;

const outageCodes = new Set<ErrorCode>([
  'connectionRefused',
  'connectionLost',
  'timeout',
  'stalled',
  'jetStreamNotEnabled',
]);

/** Returns whether an unreachable or restarting server can cause an error. */
export function isOutage({ code, serverCode }: Pick<PlainError, 'code' | 'serverCode'>): boolean {
  return outageCodes.has(code) || serverCode === serverCodes.noMetaLeader;
}

/** Returns whether a step did not start, because it could not connect. */
export function isFailedDial(error: PlainError): boolean {
  return isOutage(error) && error.context !== undefined;
}
