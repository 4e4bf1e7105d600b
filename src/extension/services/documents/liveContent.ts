import { isBackupError, type JetStreamApi, type NamedConfiguration } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { renderConsumerInformation, renderStreamInformation } from '../../ui/texts/informationText';
import { t } from '../../ui/l10n';
import type { LiveConfiguration } from './uris';

/** Reads the live configuration of a stream or consumer. Returns undefined if it does not exist. */
export async function readLiveConfiguration(
  api: JetStreamApi,
  { stream, consumer }: LiveConfiguration,
): Promise<NamedConfiguration | undefined> {
  if (consumer === undefined) {
    const found = await api.findStream(stream);
    return found && { kind: 'stream', stream, config: found.config };
  }
  try {
    const found = await api.findConsumer(stream, consumer);
    return found && { kind: 'consumer', stream, consumer, config: found.config };
  } catch (error) {
    if (isBackupError(error) && error.code === 'streamNotFound') return undefined;
    throw error;
  }
}

/** Returns everything the server reports about a stream or consumer as human-readable text. */
export async function readInformationText(api: JetStreamApi, { stream, consumer }: LiveConfiguration): Promise<string> {
  if (consumer === undefined) {
    const [info, consumers] = await Promise.all([api.streamInfo(stream), api.listConsumers(stream)]);
    return joinEscapedLines([
      t('Information for Stream {0}', stream),
      '',
      ...renderStreamInformation({ info, consumers }),
    ]);
  }
  const info = await api.findConsumer(stream, consumer);
  const title = t('Information for Consumer {0} of Stream {1}', consumer, stream);
  return joinEscapedLines(
    info === undefined
      ? [t('Stream {0} has no consumer {1}.', stream, consumer)]
      : [title, '', ...renderConsumerInformation(info)],
  );
}

/** Joins lines after escaping them, because a name in a line can contain line breaks. */
function joinEscapedLines(lines: readonly string[]): string {
  return [...lines.map(escapeInvisible), ''].join('\n');
}

/** Returns the text of a JSON document whose stream or consumer has been deleted, as a comment. */
export function missingConfigurationText({ context, stream, consumer }: LiveConfiguration): string {
  const text =
    consumer === undefined
      ? t('Stream {0} no longer exists in context {1}.', stream, context)
      : t('Consumer {0} of stream {1} no longer exists in context {2}.', consumer, stream, context);
  return `// ${escapeInvisible(text)}\n`;
}

/**
 * Returns the error text for a document whose configuration could not be read. In a JSON document, the text is a
 * comment.
 */
export function unreadableConfigurationText(
  { context, stream, consumer, inWords }: LiveConfiguration,
  problem: string,
): string {
  const targetLabel =
    consumer === undefined ? t('stream {0}', stream) : t('consumer {0} of stream {1}', consumer, stream);
  const lines = [
    t('The configuration of {0} in context {1} cannot be read.', escapeInvisible(targetLabel), context),
    escapeInvisible(problem),
  ];
  return lines.map((line) => `${inWords ? '' : '// '}${line}\n`).join('');
}
