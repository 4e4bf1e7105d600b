import { originsOf } from '../../../config/names/feeds';
import { judgeRestore } from '../../../config/verdict/judge';
import { endsByWaiting } from '../../../config/verdict/server/endingServers';
import type { FieldChange } from '../../../configurationResults';
import { BackupError } from '../../../errors';
import type { ConsumerConfig } from '../../../model';
import { Turns } from '../../../util/turns';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Validates the configuration of a stream and its consumers against the server's validation reply, the account and the
 * other streams. Each consumer is validated as if the preceding ones already existed.
 *
 * @returns Warnings for the user.
 * @throws BackupError `serverError` if the server would reject the configuration.
 */
export async function checkConfiguration(stream: StreamToRestore, server: TargetServer): Promise<string[]> {
  const judged = { ...server, version: server.rules.version };
  const warnings = checkStream(stream, judged);
  const turns = new Turns();
  const consumers: ConsumerConfig[] = [];
  for (const { name, config } of stream.summary.consumers) {
    await turns.next();
    const found = judgeRestore('consumer', config, { ...judged, stream: stream.config, consumers });
    const what = `Consumer ${name} of stream ${stream.config.name}`;
    const refused = found.find(({ verdict }) => verdict === 'refused');
    if (refused !== undefined) throw consumerRefused(what, refused.reason ?? refused.field);
    warnings.push(...probableRefusals(what, found));
    consumers.push(config);
  }
  // Consumers that are created separately need only this check, because any other problem fails just that consumer.
  for (const { name, config } of stream.missingConsumers) {
    const ends = endsByWaiting(config, judged.version);
    if (ends !== undefined) throw consumerRefused(`Consumer ${name} of stream ${stream.config.name}`, ends.reason);
  }
  return warnings;
}

function consumerRefused(what: string, reason: string): BackupError {
  const next = 'A restore cannot change consumers. Try a different stream configuration or another server.';
  return new BackupError('serverError', `${what}: ${reason} ${next}`, { option: 'config' });
}

function checkStream({ config }: StreamToRestore, server: TargetServer & { version: string }): string[] {
  const what = `Stream ${config.name}`;
  const answer = server.answers.get(config.name);
  const found = judgeRestore('stream', config, { ...server, ...(answer === undefined ? {} : { answer }) });
  const refused = found.find(({ verdict }) => verdict === 'refused');
  const next = 'Use the restore option "config" to set different values.';
  if (refused !== undefined) {
    throw new BackupError('serverError', `${what}: ${refused.reason ?? refused.field} ${next}`, { option: 'config' });
  }
  const warnings = probableRefusals(what, found);
  if (answer?.valid !== false) return warnings;
  const said = `${what}: nats-server ${server.version} rejects its configuration: ${answer.text} (${answer.code}).`;
  // The server may accept the configuration once an origin that this plan restores first exists.
  const restoredBefore = originsOf(config).some(
    (name) => server.streams.find(name) !== undefined && !server.present.has(name),
  );
  if (restoredBefore) return [...warnings, said];
  throw new BackupError('serverError', `${said} ${next}`, { option: 'config', serverCode: answer.code });
}

/**
 * Returns warnings about likely rejections by a server that is newer than the versions the rules were verified against.
 */
function probableRefusals(what: string, found: readonly FieldChange[]): string[] {
  return found.flatMap(({ verdict, reason }) =>
    verdict === 'probablyRefused' && reason !== undefined ? [`${what} will probably be rejected. ${reason}`] : [],
  );
}
