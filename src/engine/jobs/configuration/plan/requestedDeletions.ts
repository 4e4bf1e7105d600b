import type { ConfigurationSource } from '../../../backupSet/configuration/configurationSource';
import { isExcludedConsumer } from '../../../config/names/consumerExclusion';
import { entityKey, type EntityName } from '../../../config/names/entityKey';
import { BackupError } from '../../../errors';
import { describeInvalidName } from '../../../util/existingName';
import { isFenceName } from '../../../util/fenceName';
import { isStreamSelected } from '../../../util/streamSelection';
import { optionName } from '../../../util/userTerms';
import type { LiveAccount } from '../read/liveAccount';
import { requestedStreams } from '../read/readSource';
import type { ConfigurationRequest, DeletionItem } from './plan';

/**
 * Returns the streams and consumers that a request names for deletion. Omits the consumers of a named stream.
 *
 * @param isWholeFolder Whether the source is meant to have all files. No other source shows that an item has none.
 * @throws BackupError `invalidOption` if an item may have a file, or is excluded.
 */
export function readRequestedDeletions(
  request: ConfigurationRequest,
  source: ConfigurationSource,
  isWholeFolder: boolean,
): EntityName[] {
  const names = new Map((request.delete ?? []).map(parseName).map((name) => [entityKey(name), name]));
  const selection = request.selection ?? { streams: requestedStreams(request) };
  for (const name of names.values()) {
    const { stream, consumer } = name;
    const [problem] = source.problems;
    const defined = source.configurations.find((each) =>
      consumer === undefined ? each.stream === stream : entityKey(each) === entityKey(name),
    );
    if (!isWholeFolder)
      throw deletionRefusal(
        name,
        `${request.file ?? source.path} is not a whole configuration folder. Apply the folder instead`,
      );
    if (problem !== undefined)
      throw deletionRefusal(
        name,
        `${problem.file} cannot be read, and may define it. Correct or remove that file first`,
      );
    if (defined !== undefined) throw deletionRefusal(name, `${defined.file} still needs it. Remove that file first`);
    if (isExcludedConsumer(name, request))
      throw deletionRefusal(
        name,
        `it matches a pattern of ${optionName('excludeConsumers')}. Remove that pattern first`,
      );
    if (!isStreamSelected(stream, selection))
      throw deletionRefusal(name, `the selection of streams omits ${stream}. Select it too`);
    if (stream.startsWith('$MQTT_')) throw deletionRefusal(name, 'the server manages it for MQTT');
    if (isFenceName(stream))
      throw deletionRefusal(name, 'it belongs to an unfinished operation. Finish or roll back that operation');
  }
  return [...names.values()].filter(({ stream, consumer }) => consumer === undefined || !names.has(stream));
}

/**
 * Finds a named stream or consumer on the server.
 *
 * @throws BackupError `invalidOption` if the server manages it, or the error that prevented reading it.
 */
export function findDeletionItem(name: EntityName, account: LiveAccount): DeletionItem {
  const { stream, consumer } = name;
  const { readErrors } = account;
  const error =
    readErrors.streams.get(stream) ??
    (consumer === undefined
      ? undefined
      : (readErrors.consumers.get(stream) ?? readErrors.consumer.get(entityKey(name))));
  if (error !== undefined)
    throw new BackupError(
      error.code,
      `Nothing was changed, because ${describeName(name)} cannot be deleted. ${error.message}`,
      { cause: error },
    );
  // Servers before 2.10 accept a slash in a name.
  if (account.streams.has(`${stream}/${consumer}`))
    throw deletionRefusal(name, 'its name also identifies a stream. Use VS Code or the NATS CLI instead');
  if (account.ephemeral.get(stream)?.some((each) => each.name === consumer))
    throw deletionRefusal(name, 'the server manages it, and removes it when it is no longer used');
  const liveStream = account.streams.get(stream)?.config;
  const live = consumer === undefined ? liveStream : account.consumers.get(stream)?.get(consumer);
  return { deletion: { ...name, action: live === undefined ? 'absent' : 'delete', warnings: [] }, live, liveStream };
}

/** Returns the name of a stream or consumer for the middle of a sentence. */
export function describeName({ stream, consumer }: EntityName): string {
  return consumer === undefined ? `stream ${stream}` : `consumer ${consumer} of ${stream}`;
}

function parseName(text: string): EntityName {
  const [stream = '', consumer, ...rest] = text.split('/');
  const problem =
    rest.length > 0 || stream === '' || consumer === ''
      ? `must be STREAM or STREAM/CONSUMER, not "${text}"`
      : (describeInvalidName('stream', stream) ?? (consumer && describeInvalidName('consumer', consumer)));
  if (problem)
    throw new BackupError('invalidOption', `The option ${optionName('delete')} ${problem}.`, { option: 'delete' });
  return { stream, ...(consumer !== undefined && { consumer }) };
}

/** Creates the error that refuses a whole apply because of one of its deletions. */
export function deletionRefusal(name: EntityName, reason: string): BackupError {
  const text = `Nothing was changed. Cannot delete ${describeName(name)}, because ${reason}.`;
  return new BackupError('invalidOption', text, { option: 'delete' });
}
