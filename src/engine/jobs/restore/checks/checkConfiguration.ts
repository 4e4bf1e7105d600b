import { originStreamNamesOf } from '../../../config/names/origins';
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
    const findings = evaluateRestore('consumer', config, { ...validationContext, stream: stream.config, consumers });
    const label = `Consumer ${name} of stream ${stream.config.name}`;
    const rejected = findings.find(({ verdict }) => verdict === 'refused');
    if (rejected !== undefined) throw consumerRejectedError(label, rejected.reason ?? rejected.field);
    warnings.push(...describeLikelyRejections(label, findings));
    consumers.push(config);
  }
  // Consumers that are created after the restore are checked only for a server crash, because any other problem fails
  // just that consumer.
  for (const { name, config } of stream.missingConsumers) {
    const crashRisk = checkMaxWaitingCrash(config, validationContext.version);
    if (crashRisk !== undefined)
      throw consumerRejectedError(`Consumer ${name} of stream ${stream.config.name}`, crashRisk.reason);
  }
  return warnings;
}

function consumerRejectedError(label: string, reason: string): BackupError {
  const advice = 'A restore cannot change consumers. Try a different stream configuration or another server.';
  return new BackupError('serverError', `${label}: ${reason} ${advice}`, { option: 'config' });
}

function checkStream({ config }: StreamToRestore, server: TargetServer & { version: string }): string[] {
  const label = `Stream ${config.name}`;
  const validation = server.validations.get(config.name);
  const findings = evaluateRestore('stream', config, {
    ...server,
    ...(validation === undefined ? {} : { answer: validation }),
  });
  const rejected = findings.find(({ verdict }) => verdict === 'refused');
  const advice = 'Use the restore option "config" to set different values.';
  if (rejected !== undefined) {
    throw new BackupError('serverError', `${label}: ${rejected.reason ?? rejected.field} ${advice}`, {
      option: 'config',
    });
  }
  const warnings = describeLikelyRejections(label, findings);
  if (validation?.valid !== false) return warnings;
  const rejectionText = `${label}: nats-server ${server.version} rejects its configuration: ${validation.text} (${validation.code}).`;
  // The server may accept the configuration once an origin that this plan restores first exists.
  const hasPendingOrigin = originStreamNamesOf(config).some(
    (name) => server.streams.find(name) !== undefined && !server.present.has(name),
  );
  if (hasPendingOrigin) return [...warnings, rejectionText];
  throw new BackupError('serverError', `${rejectionText} ${advice}`, { option: 'config', serverCode: validation.code });
}

/**
 * Returns warnings about likely rejections by a server that is newer than the versions the rules were verified against.
 */
function describeLikelyRejections(label: string, findings: readonly FieldChange[]): string[] {
  return findings.flatMap(({ verdict, reason }) =>
    verdict === 'probablyRefused' && reason !== undefined ? [`${label} will probably be rejected. ${reason}`] : [],
  );
}
