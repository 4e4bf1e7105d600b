import type { ArchivedConsumer } from '../../archive/bytes/consumerState';
import { hashKeys } from '../../archive/bytes/highwayHash';
import { highestSequence } from '../../archive/bytes/limits';
import { streamFromMeta } from '../../archive/bytes/metaFile';
import type { MessageSource } from '../../archive/messages/messageSource';
import type { StreamContent } from '../../archive/write/streamContent';
import { BackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import type { SalvageFindings } from '../../results/salvageResults';
import { maxBigint } from '../../util/bigintBounds';
import { countOf } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { applyLimits, limitsOf, removeAcknowledged, type StreamLimits } from './applyLimits';
import { describeFindings } from './describeFindings';
import { findLostSequences, findUnexplainedSequences } from './findLostSequences';
import { readIndexes, type StoreIndexes } from './readIndexes';
import { readStoredConsumers, rewindImpossiblePositions } from './readStoredConsumers';
import { StoredBlocks, type BlockReadOptions } from './storedBlocks';
import { StreamFiles, type StreamAccess } from './streamFiles';
import { deriveConfiguration, liftExceededLimits } from './substituteConfiguration';
import { surveyBlocks, type BlockSurvey } from './surveyBlocks';

/** A configuration for a stream whose own is unreadable. */
export interface SubstituteConfiguration {
  config: StreamConfig;
  from: 'file' | 'backup';
}

export interface SalvageOptions extends BlockReadOptions {
  substitute: SubstituteConfiguration | undefined;
}

export interface SalvagedContent {
  content: StreamContent;
  /** Number of messages. A pass that yields another number has read other bytes than the first one. */
  count: number;
  findings: SalvageFindings;
}

/**
 * Finds out what a stream's folder still holds. The messages are read again on each pass over them.
 *
 * @throws BackupError `keyRequired`, `fileAccess`, `limitExceeded`, `cancelled`
 */
export async function salvageStream(access: StreamAccess, options: SalvageOptions): Promise<SalvagedContent> {
  const files = new StreamFiles(access);
  const stored = await readStoredConfiguration(files);
  const ownConfig = stored?.matchesChecksum === true ? stored.config : undefined;
  const limits = limitsOf(ownConfig);
  const indexes = await readIndexes(files, limits.max_msgs_per_subject);
  const blocks = new StoredBlocks(files, options);
  const salvaged = await readStoredConsumers(files, Number(stored?.config['num_replicas'] ?? 1));
  const { consumers, problems: consumerProblems } = salvaged;
  const survey = await surveyBlocks(blocks.scanAll(indexes.whole?.firstTime ?? 0n), indexes, files);
  const { kept } = survey;
  const messages: StreamContent['messages'] = (range) => blocks.readMessages(kept, range);

  const lastSeq = findLastSequence(survey, indexes, consumers);
  rewindImpossiblePositions(salvaged, lastSeq);
  const lost = findLostSequences(survey, indexes, lastSeq, ownConfig);
  const unexplained = findUnexplainedSequences(survey, indexes, lost, ownConfig);
  await noteMissingBlocks(files, survey, indexes, lost);
  const mayHaveDeletedMessages = kept.size > 0 && !(await areAllDeletionsIndexed(files, survey, indexes));
  const isFromServer29 = indexes.whole === undefined && indexes.ranges.size > 0;
  if (mayHaveDeletedMessages && ownConfig?.retention === 'workqueue' && isFromServer29) {
    const count = kept.size;
    await removeAcknowledged(messages, kept, consumers);
    if (kept.size < count)
      consumerProblems.push(`Left out ${countOf(count - kept.size, 'message')} that consumers had acknowledged.`);
  }
  if (mayHaveDeletedMessages || exceedsLimits(indexes, limits)) await applyLimits(messages, kept, limits);

  const { config, ...origin } = await chooseConfiguration(access.stream, stored, options.substitute, messages);
  const isEndOfConsumers = lastSeq > 0n && survey.last.seq === 0n && indexes.lastSeq === 0n;
  const isEndKnown = !isEndOfConsumers && (survey.damagedAfter === undefined || survey.areIndexesCurrent);
  const lostAfter = isEndKnown ? undefined : lastSeq;
  return {
    content: {
      config,
      created: stored?.created,
      messages,
      reusableBlocks: blocks.findReusableBlocks(kept),
      last: { seq: lastSeq, nanoseconds: survey.last.nanoseconds },
      consumers,
    },
    count: kept.size,
    findings: describeFindings({
      lost,
      unexplained,
      lostAfter,
      damage: files.damage,
      mayHaveDeletedMessages,
      consumerProblems,
      ...origin,
    }),
  };
}

/** Returns the highest sequence that is known to have been used, so that the restored stream uses none of them again. */
function findLastSequence(
  { last, areIndexesCurrent, damagedAfter }: BlockSurvey,
  indexes: StoreIndexes,
  consumers: readonly ArchivedConsumer[],
): bigint {
  // A consumer that has delivered nothing can start beyond the end. A position has no checksum, so an index overrules it.
  const isEndIndexed = indexes.whole !== undefined && areIndexesCurrent && damagedAfter === undefined;
  const positions = consumers.flatMap(({ state: { delivered } }) =>
    delivered.consumer > 0n && delivered.stream <= highestSequence && !isEndIndexed ? delivered.stream : [],
  );
  return [indexes.lastSeq, ...positions].reduce(maxBigint, last.seq);
}

/** Notes the blocks that an index lists with lost messages, but that have no file or too short a one. */
async function noteMissingBlocks(
  files: StreamFiles,
  { numbers, last }: BlockSurvey,
  { ranges, lastSeq: indexedSeq }: StoreIndexes,
  lost: readonly { firstSeq: bigint; lastSeq: bigint }[],
): Promise<void> {
  const { folder } = await files.listBlocks();
  // An unused stream has an empty first block.
  if (last.seq === 0n && indexedSeq === 0n && (numbers.size !== 1 || !numbers.has(1)))
    files.noteDamage(folder, 'has neither a record nor an index, so any messages are lost');
  for (const [number, { firstSeq, lastSeq }] of ranges) {
    if (firstSeq <= lastSeq && lost.some((range) => range.firstSeq <= lastSeq && range.lastSeq >= firstSeq))
      files.noteDamage(
        `${folder}/${number}.blk`,
        numbers.has(number) ? 'lacks messages that the index lists' : 'is missing',
      );
  }
}

async function areAllDeletionsIndexed(
  files: StreamFiles,
  survey: BlockSurvey,
  { whole }: StoreIndexes,
): Promise<boolean> {
  const { names } = await files.listBlocks();
  // Server 2.9 records a deletion only in an index, up to seconds later. It writes `N.fss` files when it stops.
  const hasStopped = whole !== undefined || names.includes(`${survey.lastUsedBlock}.fss`);
  return survey.areIndexesCurrent && hasStopped;
}

/** Returns whether the index was written before the stream's limits were lowered. */
function exceedsLimits({ whole }: StoreIndexes, limits: StreamLimits): boolean {
  if (whole === undefined) return false;
  return whole.messages > limits.max_msgs || whole.bytes > limits.max_bytes || whole.messagesAboveSubjectLimit > 0;
}

async function chooseConfiguration(
  name: string,
  stored: StoredConfiguration | undefined,
  substitute: SubstituteConfiguration | undefined,
  messages: MessageSource,
): Promise<{ config: StreamConfig; configurationFrom: SalvageFindings['configurationFrom']; liftedLimits: string[] }> {
  if (stored?.matchesChecksum === true) return { config: stored.config, configurationFrom: 'store', liftedLimits: [] };
  const other = substitute?.config ?? stored?.config;
  if (other === undefined)
    return { config: await deriveConfiguration(name, messages), configurationFrom: 'derived', liftedLimits: [] };
  const { config, lifted } = await liftExceededLimits({ ...other, name, storage: 'file' }, messages);
  return { config, configurationFrom: substitute?.from ?? 'unverified', liftedLimits: lifted };
}

/** Number of block keys that are tried if the key file of a stream cannot be opened. */
const maxTriedBlockKeys = 8;

/** A stream's own record of its configuration. */
interface StoredConfiguration {
  config: StreamConfig;
  created: string | undefined;
  matchesChecksum: boolean;
}

/**
 * Reads a stream's `meta.inf`. Returns undefined, and notes the damage, if it holds no configuration.
 *
 * @throws BackupError `keyRequired` if the stream is encrypted and the key is missing or wrong; `invalidOption`, `fileAccess`
 */
async function readStoredConfiguration(files: StreamFiles): Promise<StoredConfiguration | undefined> {
  const key = await files.openKey('meta.key');
  if (key === undefined) await assertKeyOpensBlock(files);
  const metadata = await files.readMetadata('', key, ({ name }) =>
    hashKeys.stream(typeof name === 'string' ? name : ''),
  );
  // Without `meta.key`, only the keys of the blocks show that the stream is encrypted.
  if (key === 'none' && metadata === undefined) await assertKeyOpensBlock(files, false);
  try {
    return metadata && { ...streamFromMeta(metadata.json), matchesChecksum: metadata.matchesChecksum };
  } catch {
    return files.noteDamage('meta.inf', 'has no valid name or creation time');
  }
}

/** Distinguishes a wrong key from a damaged key file. */
async function assertKeyOpensBlock(files: StreamFiles, isEncrypted = true): Promise<void> {
  const { folder, numbers } = await files.listBlocks();
  const probe = new StreamFiles(files.access);
  for (const number of numbers.slice(0, maxTriedBlockKeys)) {
    const key = await probe.openKey(`${folder}/${number}.key`, `:${number}`);
    if (typeof key === 'object') return;
    isEncrypted ||= key === undefined;
  }
  if (!isEncrypted) return;
  const { stream, encryption } = files.access;
  const text =
    encryption === undefined
      ? `Stream ${stream} is encrypted. Specify a file with the server's JetStream key with the option ${optionName('storeKeyFile')}.`
      : `The key does not decrypt stream ${stream} of account ${encryption.account}. Use the JetStream key from the server's ` +
        'configuration. The names of the account and of the stream must be the original ones too.';
  throw new BackupError('keyRequired', text, { option: 'storeKeyFile' });
}
