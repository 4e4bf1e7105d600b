import type { ArchivedConsumer, ConsumerState } from '../../archive/bytes/consumerState';
import type { MessageRecord } from '../../archive/messages/messageSource';
import { createArchiveVerifier } from '../../archive/open';
import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import type { ConsumerConfig } from '../../model';
import { createSubjectMatcher } from '../../util/subjectFilter';
import type { OpenArchive } from '../entries/archivedBucket';
import type { DrillTask } from '../threads/drillTask';

/** The messages that one consumer of a backup is responsible for. */
interface ConsumerInterest {
  matches: (subject: string) => boolean;
  /** Returns whether a matching message is undelivered or unacknowledged. */
  needs: (seq: bigint) => boolean;
}

/**
 * Returns a function that tests whether a stream's retention policy allows a server to remove a message of the archive.
 * An archive can contain such messages because its consumers are saved last, and because servers remove some only when
 * they load the stream. A work queue removes a message that its consumer has acknowledged, and an interest stream
 * removes one that no consumer needs.
 *
 * @throws BackupError of the archive
 */
export async function createRetentionTest(
  { retention, recreatedConsumers }: DrillTask<unknown>,
  archive: OpenArchive,
): Promise<(message: MessageRecord) => boolean> {
  if (retention !== 'workqueue' && retention !== 'interest') return () => false;
  const recreated = recreatedConsumers.map(({ config, position }) => ({
    config,
    // The manifest does not record which delivered messages are unacknowledged.
    state: { delivered: position.delivered, pending: [] },
  }));
  const interests = [...(await readConsumers(archive)), ...recreated].map(({ config, state }) =>
    buildInterest(config, state),
  );
  return ({ seq, subject }) => {
    const subjectText = String(subject);
    const matching = interests.filter(({ matches }) => matches(subjectText));
    const needing = matching.filter(({ needs }) => needs(seq));
    return needing.length === 0 && (retention === 'interest' || matching.length > 0);
  };
}

function buildInterest(
  config: ConsumerConfig,
  { delivered, pending }: Pick<ConsumerState, 'delivered' | 'pending'>,
): ConsumerInterest {
  const matchers = filterSubjectsOf(config).map(createSubjectMatcher);
  const unacknowledged = new Set(pending.map(({ seq }) => seq));
  return {
    matches: (subject) => matchers.length === 0 || matchers.some((matches) => matches(subject)),
    needs: (seq) => seq > delivered.stream || unacknowledged.has(seq),
  };
}

/** Reads the whole archive, because its summary and index lack the sequences of the unacknowledged messages. */
async function readConsumers({ index, bytes }: OpenArchive): Promise<ArchivedConsumer[]> {
  const consumers: ArchivedConsumer[] = [];
  const ignore = () => undefined;
  const verifier = createArchiveVerifier({
    observer: {
      chunk: ignore,
      block: ignore,
      message: ignore,
      subject: ignore,
      kept: ignore,
      consumer: (consumer) => consumers.push(consumer),
    },
  });
  for await (const chunk of bytes.read(0, index.seekPoints.at(-1)?.compressed ?? 0)) verifier.write(chunk);
  verifier.end();
  return consumers;
}
