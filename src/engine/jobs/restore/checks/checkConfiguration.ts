import { adaptConsumer } from '../../../config/fields/consumerSettings';
import { originStreamNamesOf } from '../../../config/names/origins';
import { isSourcingConsumer } from '../../../config/names/serverOwned';
import { evaluateRestore, splitConfigurationToSend } from '../../../config/verdict/evaluateConfiguration';
import { checkMaxWaitingCrash } from '../../../config/verdict/server/serverCrashRules';
import { BackupError } from '../../../errors';
import type { ConsumerConfig, StreamConfig } from '../../../model';
import type { FieldChange } from '../../../results/configurationResults';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { countOf } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import { findRelaxedLimits, withRelaxedLimits } from './findRelaxedLimits';
import type { StreamToRestore, TargetServer } from './targetServer';
import { isTemporaryReader } from '../../../config/names/isTemporaryReader';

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
  const { version } = validationContext;
  const uploaded = withRelaxedLimits(stream.config, findRelaxedLimits(stream, server), server.rules);
  const namesByChange = new Map<string, string[]>();
  for (const { name, config: saved } of stream.summary.consumers) {
    await yielder.yieldIfDue();
    // The server restores an ephemeral consumer as a durable one, and converts it back afterward.
    const config = { durable_name: name, ...saved, ...adaptConsumer(saved, stream.config, version) };
    const findings = evaluateRestore('consumer', config, { ...validationContext, stream: uploaded, consumers });
    const label = `Consumer ${name} of stream ${stream.config.name}`;
    const rejected = findings.find(({ verdict }) => verdict === 'refused');
    if (rejected !== undefined) throw consumerRejectedError(label, rejected);
    warnings.push(...describeLikelyRejections(label, findings));
    consumers.push(config);
    if (isTemporaryReader(saved, stream.config)) continue;
    for (const change of describeConsumerChanges(saved, stream.config, version)) {
      if (!namesByChange.has(change)) namesByChange.set(change, []);
      namesByChange.get(change)?.push(name);
    }
  }
  for (const [change, [first, ...others]] of namesByChange) {
    const subject = others.length === 0 ? `${first} is` : `${first} and ${countOf(others.length, 'other')} are`;
    warnings.push(`Consumer ${subject} restored ${change}.`);
  }
  // Consumers that are created after the restore are checked only for a server crash, because any other problem fails
  // just that consumer.
  for (const { name, config } of stream.missingConsumers) {
    const crashRisk = checkMaxWaitingCrash(config, version);
    if (crashRisk === undefined) continue;
    const label = `Consumer ${name} of stream ${stream.config.name}`;
    throw consumerRejectedError(label, { field: 'max_waiting', reason: crashRisk.reason });
  }
  return warnings;
}

/** Describes how a restored consumer differs from the saved one. Each text continues "is restored". */
function describeConsumerChanges(saved: ConsumerConfig, stream: StreamConfig, version: string): string[] {
  const adapted = isSourcingConsumer(saved) ? '' : Object.keys(adaptConsumer(saved, stream, version) ?? {}).join(', ');
  const { unknown } = splitConfigurationToSend('consumer', saved, version);
  const dropped = unknown.map(({ field }) => field).join(', ');
  return [
    ...(adapted === '' ? [] : [`without ${adapted}, because the server would otherwise reject the stream`]),
    ...(dropped === '' ? [] : [`without settings that nats-server ${version} does not support: ${dropped}`]),
  ];
}

function consumerRejectedError(label: string, { field, reason }: Pick<FieldChange, 'field' | 'reason'>): BackupError {
  // A limit on the number of consumers is reported for `durable_name`. Its remedy needs no change to a consumer.
  const advice =
    field === 'durable_name'
      ? ''
      : ' A restore cannot make this change. Change the consumer on a server that accepts it and back it up again, or ' +
        'restore with another stream configuration or to another account.';
  return new BackupError('serverError', `${label}: ${reason ?? field}${advice}`, { option: 'config' });
}

function checkStream({ config }: StreamToRestore, server: TargetServer & { version: string }): string[] {
  const label = `Stream ${config.name}`;
  const validation = server.validations.get(config.name);
  const findings = evaluateRestore('stream', config, {
    ...server,
    ...(validation === undefined ? {} : { answer: validation }),
  });
  const rejected = findings.find(({ verdict }) => verdict === 'refused');
  const advice = `Use the restore option ${optionName('config')} to set different values.`;
  if (rejected !== undefined) {
    // The limit on the number of streams is reported for `name`, and no configuration avoids it.
    const text = `${label}: ${rejected.reason ?? rejected.field}${rejected.field === 'name' ? '' : ` ${advice}`}`;
    throw new BackupError('serverError', text, { option: 'config' });
  }
  const warnings = describeLikelyRejections(label, findings);
  if (validation?.valid !== false) return warnings;
  const rejectionText = `${label}: nats-server ${server.version} rejects its configuration: ${validation.text} (${validation.code}).`;
  // The server may accept the configuration once an origin that this plan restores first exists.
  const hasPendingOrigin = originStreamNamesOf(config).some(
    (name) => server.streams.find(name) !== undefined && !server.present.has(name),
  );
  if (hasPendingOrigin) return [...warnings, rejectionText];
  throw new BackupError('serverError', `${rejectionText} ${advice}`, {
    option: 'config',
    serverCode: validation.code,
    serverText: validation.text,
  });
}

/**
 * Returns warnings about likely rejections by a server that is newer than the versions the rules were verified against.
 */
function describeLikelyRejections(label: string, findings: readonly FieldChange[]): string[] {
  return findings.flatMap(({ verdict, reason }) =>
    verdict === 'probablyRefused' && reason !== undefined ? [`${label} will probably be rejected. ${reason}`] : [],
  );
}
