import { isSameValue } from '../../../config/fields/differences';
import { entityKey } from '../../../config/names/entityKey';
import {
  configurationToSend,
  isDecodableByServer,
  type ServerValidation,
} from '../../../config/verdict/evaluateConfiguration';
import { toNormalForm } from '../../../config/verdict/server/normalForm';
import { isBackupError, messageOf } from '../../../errors';
import type { JsonObject, StreamConfig } from '../../../model';
import { dryRunConsumer, dryRunStream, type DryRunResult } from '../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ConfigurationKind } from '../../../results/configurationResults';
import { throwIfAborted } from '../../../util/async/abort';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import type { ValidationSummary, PlannedConfiguration } from './plan';

/**
 * Maximum number of concurrent validation requests. With 10,000 pending requests, a server drops the requests of all
 * its accounts.
 */
const maxConcurrentValidations = 64;

/**
 * The server's validation results by {@link entityKey}. There is no entry if no request was sent or no response
 * arrived.
 */
export type ServerValidations = ReadonlyMap<string, ServerValidation>;

/** A configuration for the server to validate. */
export interface ValidationRequest {
  kind: ConfigurationKind;
  stream: string;
  consumer?: string;
  /** Configuration to send. */
  wanted: JsonObject;
  /** Current configuration on the server. Undefined if the stream or consumer is to be created. */
  live?: JsonObject;
  /** Names of the fields among which the cause of a rejection is searched. */
  changed: readonly string[];
}

/**
 * Has the server validate a plan's creations and updates without applying them.
 *
 * @param items Plan items evaluated with local rules only.
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function validatePlanOnServer(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  signal: AbortSignal,
): Promise<{ answers: ServerValidations; asked: ValidationSummary }> {
  const yielder = new EventLoopYielder();
  const requests: ValidationRequest[] = [];
  for (const item of items) {
    await yielder.yieldIfDue();
    if (!shouldValidate(api, item)) continue;
    const { wanted, live } = item;
    const { kind, stream, consumer, changes } = item.change;
    const fields = live === undefined ? Object.keys(wanted) : changes.map(({ field }) => field.split('.')[0] ?? field);
    const changed = [...new Set(fields)];
    const entity = { kind, stream, ...(consumer === undefined ? {} : { consumer }) };
    requests.push({ ...entity, wanted, changed, ...(live === undefined ? {} : { live }) });
  }
  return await validateAllOnServer(api, requests, signal);
}

/**
 * Sends validation requests concurrently. The first request of each kind is sent alone, because if the user lacks
 * permission for it, the others would get no response either.
 *
 * @throws BackupError `cancelled`, `connectionLost`
 */
export async function validateAllOnServer(
  api: JetStreamApi,
  requests: readonly ValidationRequest[],
  signal: AbortSignal,
): Promise<{ answers: ServerValidations; asked: ValidationSummary }> {
  const validations = new Map<string, ServerValidation>();
  const skipReasons = new Set<string>();
  const validator = new ServerValidator(api);
  const validateOne = async (request: ValidationRequest) => {
    throwIfAborted(signal, 'Server validation');
    try {
      validations.set(entityKey(request), await validator.validate(request));
      return true;
    } catch (error) {
      if (isBackupError(error) && error.code === 'connectionLost') throw error;
      skipReasons.add(messageOf(error));
      return false;
    }
  };
  for (const kind of ['stream', 'consumer'] as const) {
    const [first, ...others] = requests.filter((request) => request.kind === kind);
    if (first !== undefined && (await validateOne(first)))
      await inParallel(others, maxConcurrentValidations, validateOne);
  }
  return { answers: validations, asked: { questions: validator.requestCount, unasked: [...skipReasons] } };
}

/** Returns whether an item is a creation or update that the server can validate. */
function shouldValidate(api: JetStreamApi, { change, wanted, liveStream }: PlannedConfiguration): boolean {
  const { kind, action, error } = change;
  if (action === 'unchanged' || error !== undefined) return false;
  return canValidateOnServer(api, kind, wanted) && (kind === 'stream' || liveStream !== undefined);
}

/**
 * Returns whether the server can validate a configuration without applying it. Returns false if the server cannot
 * decode the configuration or might actually create the consumer. Also returns false for a consumer with `direct`: no
 * server accepts it on a durable consumer, and a cluster does not respond to the request.
 */
export function canValidateOnServer({ rules }: JetStreamApi, kind: ConfigurationKind, wanted: JsonObject): boolean {
  if (!isDecodableByServer(kind, wanted, rules.version)) return false;
  return kind === 'stream' || (rules.supportsConsumerActions && wanted['direct'] !== true);
}

/** Validates a configuration on the server and, if it is rejected, finds the changed fields that cause the error. */
export class ServerValidator {
  /** Number of requests sent. */
  requestCount = 0;

  constructor(private readonly api: JetStreamApi) {}

  /**
   * Sends a validation request. If the server rejects the configuration, also identifies the fields that cause the
   * error.
   *
   * @throws BackupError The same errors as `dryRunStream`.
   */
  async validate(request: ValidationRequest): Promise<ServerValidation> {
    const validation = await this.send(request, request.wanted);
    if (validation.valid) return validation;
    return { ...validation, fields: await this.findRejectedFields(request, validation) };
  }

  /**
   * Returns the fields that cause the same error when changed on their own. Returns none if the server rejects the
   * current configuration with that error too. A creation starts from the fields that others depend on.
   */
  private async findRejectedFields(
    request: ValidationRequest,
    { text, code }: DryRunResult & { valid: false },
  ): Promise<readonly string[]> {
    const { kind, live, wanted, changed } = request;
    if (changed.length === 0) return [];
    const basicFields = Object.entries(wanted).filter(([field]) =>
      /^((durable_)?name|ack_policy|deliver_subject)$/.test(field),
    );
    const currentConfig = configurationToSend(kind, live ?? Object.fromEntries(basicFields), this.api.rules.version);
    const current = toNormalForm(kind, currentConfig);
    const desired = toNormalForm(kind, wanted);
    const causesSameError = async (config: JsonObject) => {
      const validation = await this.send(request, config);
      return !validation.valid && validation.code === code && validation.text === text;
    };
    if (await causesSameError(currentConfig)) return [];
    const rejected: string[] = [];
    for (const field of changed) {
      if (live === undefined && isSameValue(field, current[field], desired[field])) continue;
      // A field set to undefined is omitted from the request.
      if (await causesSameError({ ...currentConfig, [field]: wanted[field] })) rejected.push(field);
    }
    return rejected;
  }

  private async send({ kind, stream }: ValidationRequest, config: JsonObject): Promise<DryRunResult> {
    this.requestCount += 1;
    if (kind === 'stream') return await dryRunStream(this.api, config as StreamConfig);
    return await dryRunConsumer(this.api, stream, config);
  }
}
