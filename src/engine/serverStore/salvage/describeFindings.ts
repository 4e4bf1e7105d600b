import type { SequenceBounds } from '../../archive/messages/messageSource';
import type { LostRange, SalvageFindings } from '../../results/salvageResults';
import { countOf, joinNames } from '../../util/text/format';

const maxDamagedFiles = 100;
/** Number of files or ranges that the sentences name. */
const maxNamed = 10;

const configurationTexts: Record<SalvageFindings['configurationFrom'], string | undefined> = {
  store: undefined,
  file: 'The stored configuration is unreadable, so the one from the specified file is used.',
  backup: 'The stored configuration is unreadable, so the one from the latest backup is used.',
  unverified: 'The stored configuration may be damaged. Check it before you restore the stream.',
  derived:
    'The stored configuration is unreadable. The substitute has only the subjects of the stored messages, and no limits. Check it before you restore the stream.',
};

/** Everything that reading a stream has shown. */
export interface SalvageFacts extends Pick<SalvageFindings, 'configurationFrom' | 'mayHaveDeletedMessages'> {
  lost: readonly SequenceBounds[];
  /** Sequences whose messages were either deleted or lost. */
  unexplained: readonly SequenceBounds[];
  /** Set if messages after the last known sequence may be lost. */
  lostAfter: bigint | undefined;
  damage: ReadonlyMap<string, string>;
  liftedLimits: readonly string[];
  consumerProblems: readonly string[];
}

export function describeFindings(facts: SalvageFacts): SalvageFindings {
  const {
    lost,
    unexplained,
    lostAfter,
    damage,
    mayHaveDeletedMessages,
    configurationFrom,
    liftedLimits,
    consumerProblems,
  } = facts;
  const damagedFiles = [...damage].slice(0, maxDamagedFiles).map(([file, problem]) => ({ file, problem }));
  const problems = [
    lost.length > 0 && `Lost ${describeRanges(lost)}.`,
    unexplained.length > 0 &&
      `No block exists for ${describeRanges(unexplained)}. Their messages are lost, unless a client had deleted or purged them.`,
    lostAfter !== undefined && `Any messages after sequence ${lostAfter} are lost.`,
    ...damagedFiles.slice(0, maxNamed).map(({ file, problem }) => `${file} ${problem}.`),
    damage.size > maxNamed && `Further damaged files: ${damage.size - maxNamed}.`,
    mayHaveDeletedMessages &&
      'Deleted messages may have returned, because the store has no current index, as after a crash.',
    configurationTexts[configurationFrom],
    liftedLimits.length > 0 && `It no longer has ${joinNames(liftedLimits)}, which would remove salvaged messages.`,
    ...consumerProblems,
  ];
  return {
    lostSequences: lost.map(toLostRange),
    ...(unexplained.length > 0 && { unexplainedSequences: unexplained.map(toLostRange) }),
    damagedFiles,
    mayHaveDeletedMessages,
    configurationFrom,
    problems: problems.filter((text) => typeof text === 'string'),
  };
}

function toLostRange({ firstSeq, lastSeq }: SequenceBounds): LostRange {
  return { first: String(firstSeq), last: String(lastSeq) };
}

function describeRanges(lost: readonly SequenceBounds[]): string {
  const count = Number(lost.reduce((sum, { firstSeq, lastSeq }) => sum + lastSeq - firstSeq + 1n, 0n));
  const named = lost
    .slice(0, maxNamed)
    .map(({ firstSeq, lastSeq }) => (firstSeq === lastSeq ? `${firstSeq}` : `${firstSeq}–${lastSeq}`));
  const others = lost.length > maxNamed ? [countOf(lost.length - maxNamed, 'other range')] : [];
  return `${countOf(count, 'sequence')}: ${joinNames([...named, ...others])}`;
}
