import { BackupError } from '../../errors';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { generateUnusedName } from '../connection/readOnly';
import { requestExpectingRejection, serverCodes, type ApiRejection } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { listOf, objectOf } from './replies';

/** The server's validation result for a configuration that is not applied. */
export type DryRunResult = { valid: true } | ({ valid: false } & ApiRejection);

/**
 * Checks whether the server accepts a stream configuration, without creating or changing anything. The request is an
 * update of a nonexistent stream, so it has no effect regardless of its body. Servers 2.9 to 2.15 validate the body as
 * for a create or update, and only then compare the names. Each dry run counts as an API error of the account.
 *
 * Not checked: immutable fields, conflicts with other streams, account limits and placement.
 *
 * @throws BackupError as `apiRequest`: `permissionDenied`, `timeout`, `connectionLost`
 */
export async function dryRunStream(api: JetStreamApi, config: StreamConfig): Promise<DryRunResult> {
  const result = await sendDryRunUpdate(api, config);
  return result.valid && api.rules.minor === 10 ? await dryRunTransforms(api, config) : result;
}

async function sendDryRunUpdate(api: JetStreamApi, config: StreamConfig): Promise<DryRunResult> {
  const tokens = ['STREAM', 'UPDATE', generateUnusedName()];
  const operation = `Validating the configuration of stream ${config.name}`;
  return toDryRunResult(
    await requestExpectingRejection(api.connection, tokens, operation, config),
    serverCodes.streamMismatch,
    operation,
  );
}

/**
 * Validates subject transforms on 2.10, which checks them only in the middle of an update. An invalid transform leaves
 * the update half applied: the stream then listens on subjects that it does not report. A dry run does check the
 * transform of `republish`, so each transform is sent in that field on a mirror, where no other check applies to it.
 */
async function dryRunTransforms(api: JetStreamApi, { name, ...config }: StreamConfig): Promise<DryRunResult> {
  const upstreams = [config.mirror, ...listOf(config.sources)].map(objectOf);
  const transforms = [
    config['subject_transform'],
    ...upstreams.flatMap((upstream) => listOf(upstream['subject_transforms'])),
  ];
  for (const { src = '', dest = '' } of transforms.map(objectOf)) {
    if (dest === '') continue;
    const result = await sendDryRunUpdate(api, {
      name,
      mirror: { name: generateUnusedName() },
      republish: { src, dest },
    });
    if (!result.valid) return { ...result, text: result.text.replace('republish with', 'subject') };
  }
  return { valid: true };
}

/**
 * Checks whether the server accepts a consumer configuration for an existing stream, without creating anything.
 * Requires a server that supports the `action` field (2.10+), because an older one would create the consumer.
 *
 * @throws BackupError as {@link dryRunStream}, or `notSupported` if an older server may handle the request
 */
export async function dryRunConsumer(api: JetStreamApi, stream: string, config: ConsumerConfig): Promise<DryRunResult> {
  const operation = `Validating a consumer configuration for stream ${stream}`;
  if (!api.rules.supportsConsumerActions)
    throw new BackupError(
      'notSupported',
      `${operation}: a server older than 2.10 would create the consumer instead of only validating it.`,
    );
  const name = generateUnusedName();
  // Servers before 2.12 reject a consumer whose name differs from its durable name, so preserve any mismatch.
  const doNamesMatch = !config.name || !config.durable_name || config.name === config.durable_name;
  const durableNames = { name: doNamesMatch ? name : generateUnusedName(), durable_name: name };
  const renamedConfig = { ...config, ...(config.durable_name === undefined ? { name } : durableNames) };
  const tokens =
    config.durable_name === undefined
      ? ['CONSUMER', 'CREATE', stream, name]
      : ['CONSUMER', 'DURABLE', 'CREATE', stream, name];
  const body = { stream_name: stream, config: renamedConfig, action: 'update' };
  return toDryRunResult(
    await requestExpectingRejection(api.connection, tokens, operation, body),
    serverCodes.consumerDoesNotExist,
    operation,
  );
}

/**
 * Checks whether a standalone server and the account could reserve `max_bytes` for a new stream, without creating it.
 * Servers 2.9 to 2.15 check their limits before they validate the configuration, which is invalid on purpose. A cluster
 * validates first, so its result is always `valid`.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function dryRunReservation(
  api: JetStreamApi,
  config: Pick<StreamConfig, 'name' | 'storage' | 'max_bytes'>,
): Promise<DryRunResult> {
  const operation = "Checking the server's free storage";
  const body = { ...config, duplicate_window: -1 };
  const rejection = await requestExpectingRejection(api.connection, ['STREAM', 'CREATE', config.name], operation, body);
  return toDryRunResult(rejection, serverCodes.invalidStreamConfig, operation);
}

/** Returns whether the body of a request to create a stream comes from {@link dryRunReservation}. */
export function isReservationDryRun(body: Uint8Array): boolean {
  return Buffer.from(body).includes('"duplicate_window":-1');
}

/**
 * Tests the permission to delete a stream. Deletes the stream if it exists, so `unusedName` must be unused.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function assertMayDelete(api: JetStreamApi, unusedName: string): Promise<void> {
  const operation = 'Checking the permission to delete a temporary stream';
  await requestExpectingRejection(api.connection, ['STREAM', 'DELETE', unusedName], operation, {});
}

/**
 * Tests the permission to delete a stream that may exist. The server rejects a deletion that has a body.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function assertMayDeleteExisting(api: JetStreamApi, stream: string): Promise<void> {
  const operation = `Checking the permission to delete stream ${stream}`;
  await requestExpectingRejection(api.connection, ['STREAM', 'DELETE', stream], operation, { dry_run: true });
}

/**
 * Tests the permission to delete any stream, or any consumer of `stream`. The request names one that does not exist.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function assertMayDeleteAny(api: JetStreamApi, stream?: string): Promise<void> {
  const tokens = stream === undefined ? ['STREAM', 'DELETE'] : ['CONSUMER', 'DELETE', stream];
  const operation = `Checking the permission to delete ${stream === undefined ? 'streams' : `consumers of ${stream}`}`;
  await requestExpectingRejection(api.connection, [...tokens, generateUnusedName()], operation, {});
}

/**
 * Tests the permission to create a stream. The server rejects the body, which has no name and is invalid.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function assertMayCreate(api: JetStreamApi, stream: string): Promise<void> {
  const operation = `Checking the permission to create stream ${stream}`;
  await requestExpectingRejection(api.connection, ['STREAM', 'CREATE', stream], operation, { duplicate_window: -1 });
}

/**
 * Tests the permission to take a snapshot of a stream. The server rejects a request without a deliver subject.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function assertMaySnapshot(api: JetStreamApi, stream: string): Promise<void> {
  const operation = `Checking the permission to back up stream ${stream}`;
  await requestExpectingRejection(api.connection, ['STREAM', 'SNAPSHOT', stream], operation, {});
}

/**
 * Tests the permission to update a stream, or one of its durable consumers. The server rejects the empty body.
 *
 * @throws BackupError as {@link dryRunStream}
 */
export async function assertMayUpdate(api: JetStreamApi, stream: string, consumer?: string): Promise<void> {
  const tokens =
    consumer === undefined ? ['STREAM', 'UPDATE', stream] : ['CONSUMER', 'DURABLE', 'CREATE', stream, consumer];
  const label = consumer === undefined ? `stream ${stream}` : `consumer ${consumer} of ${stream}`;
  await requestExpectingRejection(api.connection, tokens, `Checking the permission to update ${label}`, {});
}

function toDryRunResult(rejection: ApiRejection | undefined, expectedCode: number, operation: string): DryRunResult {
  if (rejection === undefined) {
    throw new BackupError('serverError', `${operation}: the reply is not a valid JetStream reply.`);
  }
  return rejection.code === expectedCode ? { valid: true } : { valid: false, ...rejection };
}
