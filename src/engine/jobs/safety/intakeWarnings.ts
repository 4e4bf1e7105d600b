import {
  createPlaceholderSubject,
  hasPlaceholderSubject,
  createPlaceholderSubjectError,
} from '../../config/names/pausedSubject';
import { toBackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import { requestExpectingRejection, serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { generateUnusedName } from '../../nats/connection/readOnly';
import { storesAdvisories } from './ownAdvisories';
import type { PlanWarning } from '../run/planNotes';

/**
 * Returns the plan's warnings about messages that arrive while a stream is replaced or deleted. Changes nothing.
 *
 * @param config The stream's configuration on the server.
 */
export async function planIntakeWarnings(
  api: JetStreamApi,
  config: StreamConfig,
  operation: 'replace' | 'delete' = 'replace',
): Promise<PlanWarning[]> {
  if (hasPlaceholderSubject(config)) return [createPlaceholderSubjectError(config.name).message];
  const copyWarnings = buildCopiedMessageWarnings(config);
  if (!acceptsPublishes(config)) return copyWarnings;
  const rejection = await probeSubjectSwap(api, config);
  const period =
    operation === 'replace'
      ? 'while the stream is being replaced and must retry'
      : 'as soon as the safety backup is complete, or earlier if the stream is in use';
  const publisherWarning: PlanWarning = {
    kind: 'pause',
    text: `Publishers get errors ${period}. Messages that are published without JetStream in that time are dropped.`,
  };
  if (rejection !== undefined)
    return [
      describeSubjectSwapRejection(config.name, rejection),
      ...(operation === 'replace' ? [publisherWarning] : []),
    ];
  const advisoryWarning = `The safety backup of ${config.name} may lack the advisories that the backup itself causes.`;
  return [...copyWarnings, publisherWarning, ...(storesAdvisories(config) ? [advisoryWarning] : [])];
}

/** Returns whether replacing its subjects would stop a stream from receiving any message. Changes nothing. */
export async function canStopIntake(api: JetStreamApi, config: StreamConfig): Promise<boolean> {
  if (copiesMessages(config)) return false;
  return !acceptsPublishes(config) || (await canBlockPublishers(api, config));
}

/** Returns whether clients can publish to a stream, and replacing its subjects would stop them. Changes nothing. */
export async function canBlockPublishers(api: JetStreamApi, config: StreamConfig): Promise<boolean> {
  return acceptsPublishes(config) && (await canUpdateStream(api, config));
}

/** Returns whether the user may update a stream that is not a mirror. Changes nothing. */
export async function canUpdateStream(api: JetStreamApi, config: StreamConfig): Promise<boolean> {
  return (await probeSubjectSwap(api, config)) === undefined;
}

/** Returns whether clients can publish to the stream. Mirrors have no subjects, and sealed streams reject messages. */
export function acceptsPublishes({ subjects = [], sealed }: StreamConfig): boolean {
  return subjects.length > 0 && sealed !== true;
}

export function copiesMessages({ mirror, sources = [], sealed }: StreamConfig): boolean {
  return sealed !== true && (mirror !== undefined || sources.length > 0);
}

/**
 * Returns a warning for a mirror or sourcing stream, which keeps copying messages even after publishers are blocked.
 * Returns no warning for other streams.
 */
export function buildCopiedMessageWarnings(config: StreamConfig): string[] {
  const reason = `the stream keeps copying from ${config.mirror === undefined ? 'its sources' : 'its origin'} until then`;
  return copiesMessages(config) ? [describeLateMessageRisk(config.name, reason)] : [];
}

/**
 * Returns the warning that late messages may be lost because the server rejects the update that would block publishers.
 */
export function describeSubjectSwapRejection(stream: string, rejection: { code: string | number }): string {
  const reason =
    rejection.code === 'permissionDenied'
      ? 'this user may not update the stream to stop publishers'
      : `the server rejects the update that would stop publishers (${rejection.code})`;
  return describeLateMessageRisk(stream, reason);
}

function describeLateMessageRisk(stream: string, reason: string): string {
  return `A message that reaches ${stream} just before it is deleted may be lost, because ${reason}.`;
}

/**
 * Tests whether the stream's subjects can be replaced with a placeholder subject, and returns the rejection if they
 * cannot. The update has another stream name in its body, so that it cannot take effect. This tests both the user's
 * permission and the configuration: 2.9 rejects the update for most streams with `republish`.
 */
export async function probeSubjectSwap(
  api: JetStreamApi,
  config: StreamConfig,
): Promise<{ code: string | number } | undefined> {
  const body = { ...config, name: generateUnusedName(), subjects: [createPlaceholderSubject()] };
  const description = `Checking whether stream ${config.name} can be updated`;
  try {
    const rejection = await requestExpectingRejection(
      api.connection,
      ['STREAM', 'UPDATE', config.name],
      description,
      body,
    );
    return rejection?.code === serverCodes.streamMismatch ? undefined : rejection;
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code === 'permissionDenied') return error;
    // A read-only context can show a plan, but never runs it.
    if (error.code === 'readOnlyContext') return undefined;
    throw error;
  }
}
