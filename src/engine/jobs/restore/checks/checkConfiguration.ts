import { originsOf } from '../../../config/names/feeds';
import { evaluateRestore } from '../../../config/verdict/evaluateConfiguration';
import { checkMaxWaitingCrash } from '../../../config/verdict/server/serverCrashRules';
import type { FieldChange } from '../../../results/configurationResults';
import { BackupError } from '../../../errors';
import type { ConsumerConfig } from '../../../model';
import { EventLoopYielder } from '../../../util/eventLoopYielder';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Validates the configuration of a stream and its consumers against the server's validation reply, the account and the
 * other streams. Each consumer is validated as if the preceding ones already existed.
 *
 * @returns Warnings for the user.
 * @throws BackupError `serverError` if the server would reject the configuration.
 */
export async function checkConfiguration(stream: StreamToRestore, server: TargetServer): Promise<string[]> {
  const validationContext = { ...server, version: server.rules.version };
  const warnings = checkStream(stream, validationContext);
  const yielder = new EventLoopYielder();
  const consumers: ConsumerConfig[] = [];
  for (const { name, config } of stream.summary.consumers) {
    await yielder.yieldIfDue();
    const found = evaluateRestore('consumer', config, { ...validationContext, stream: stream.config, consumers });
    const what = `Consumer ${name} of stream ${stream.config.name}`;
    const rejected = found.find(({ verdict }) => verdict === 'refused');
    if (rejected !== undefined) throw consumerRejectedError(what, rejected.reason ?? rejected.field);
    warnings.push(...likelyRejectionWarnings(what, found));
    consumers.push(config);
  }
  // Consumers that are created separately need only this check, because any other problem fails just that consumer.
  for (const { name, config } of stream.missingConsumers) {
    const ends = checkMaxWaitingCrash(config, validationContext.version);
    if (ends !== undefined)
      throw consumerRejectedError(`Consumer ${name} of stream ${stream.config.name}`, ends.reason);
  }
  return warnings;
}

function consumerRejectedError(what: string, reason: string): BackupError {
  const next = 'A restore cannot change consumers. Try a different stream configuration or another server.';
  return new BackupError('serverError', `${what}: ${reason} ${next}`, { option: 'config' });
}

function checkStream({ config }: StreamToRestore, server: TargetServer & { version: string }): string[] {
  const what = `Stream ${config.name}`;
  const validation = server.validations.get(config.name);
  const found = evaluateRestore('stream', config, {
    ...server,
    ...(validation === undefined ? {} : { answer: validation }),
  });
  const rejected = found.find(({ verdict }) => verdict === 'refused');
  const next = 'Use the restore option "config" to set different values.';
  if (rejected !== undefined) {
    throw new BackupError('serverError', `${what}: ${rejected.reason ?? rejected.field} ${next}`, { option: 'config' });
  }
  const warnings = likelyRejectionWarnings(what, found);
  if (validation?.valid !== false) return warnings;
  const rejectionText = `${what}: nats-server ${server.version} rejects its configuration: ${validation.text} (${validation.code}).`;
  // The server may accept the configuration once an origin that this plan restores first exists.
  const hasPendingOrigin = originsOf(config).some(
    (name) => server.streams.find(name) !== undefined && !server.present.has(name),
  );
  if (hasPendingOrigin) return [...warnings, rejectionText];
  throw new BackupError('serverError', `${rejectionText} ${next}`, { option: 'config', serverCode: validation.code });
}

/**
 * Returns warnings about likely rejections by a server that is newer than the versions the rules were verified against.
 */
function likelyRejectionWarnings(what: string, found: readonly FieldChange[]): string[] {
  return found.flatMap(({ verdict, reason }) =>
    verdict === 'probablyRefused' && reason !== undefined ? [`${what} will probably be rejected. ${reason}`] : [],
  );
}
