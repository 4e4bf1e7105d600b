import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { newestServer } from '../../../config/verdict/formatToMatch';
import type { BackupState, ComparisonProblem } from '../../../results/configurationResults';
import type { RunEvent } from '../../../progress';
import { compareSides, comparePair, type ComparedPair, type StateNames } from './comparison';
import { createCoverageCheck, createDamageCheck } from './coverage';
import { problemsOf, readConfigurationSource } from '../read/readSource';
import { runEvents } from '../../run/runEvents';

/** One side of a comparison of two backups. */
export interface ComparedBackup {
  /** Absolute path of any configuration source. */
  source: string;
  /** Streams to compare, with their consumers. Default: all streams. */
  streams?: string[];
}

export interface CompareBackupsRequest {
  left: ComparedBackup;
  right: ComparedBackup;
  workerFile: string;
}

/** The result of comparing two backups. */
export interface BackupComparison {
  left: ConfigurationSource;
  right: ConfigurationSource;
  pairs: ComparedPair<BackupState, SourceConfiguration>[];
  problems: ComparisonProblem[];
}

const states: StateNames<BackupState> = {
  same: 'same',
  differs: 'differs',
  onlyLeft: 'onlyLeft',
  onlyRight: 'onlyRight',
};

/**
 * Compares the configurations of two backups, using the defaults of the newest server. If both sides are a single
 * stream, or both are a single consumer, they are compared regardless of their names.
 *
 * @throws BackupError `notABackup`, `fileAccess`, `cancelled`
 */
export function compareBackups(
  request: CompareBackupsRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<BackupComparison>, void> {
  return runEvents((emit) => compare(request, emit, signal));
}

async function compare(
  { left, right, workerFile }: CompareBackupsRequest,
  emit: (event: RunEvent<BackupComparison>) => void,
  signal: AbortSignal,
): Promise<BackupComparison> {
  const read = (side: ComparedBackup) =>
    readConfigurationSource({ ...side, workerFile }, (progress) => emit({ kind: 'progress', progress }), signal);
  const [one, other] = [await read(left), await read(right)];
  const [ones, others] = [selectConfigurations(one, left), selectConfigurations(other, right)];
  const problems = [...problemsOf(one), ...problemsOf(other)];
  return { left: one, right: other, pairs: await markUncovered(await pairsOf(ones, others), one, other), problems };
}

/**
 * Marks entries that a backup did not cover, and drops those whose file is damaged. Neither means that the entry was
 * missing from the account.
 */
async function markUncovered(
  pairs: BackupComparison['pairs'],
  left: ConfigurationSource,
  right: ConfigurationSource,
): Promise<BackupComparison['pairs']> {
  const [inLeft, inRight] = [await createCoverageCheck(left), await createCoverageCheck(right)];
  const [lostInLeft, lostInRight] = [createDamageCheck(left), createDamageCheck(right)];
  const isKnown = ({ left: one, right: other }: BackupComparison['pairs'][number]) =>
    (one !== undefined || other === undefined || !lostInLeft(other)) &&
    (other !== undefined || one === undefined || !lostInRight(one));
  return pairs.filter(isKnown).map((pair) => {
    const { compared } = pair;
    const state =
      pair.left === undefined && pair.right !== undefined && !inLeft(pair.right)
        ? 'notInLeft'
        : pair.right === undefined && pair.left !== undefined && !inRight(pair.left)
          ? 'notInRight'
          : compared.state;
    return { ...pair, compared: { ...compared, state } };
  });
}

async function pairsOf(
  left: SourceConfiguration[],
  right: SourceConfiguration[],
): Promise<ComparedPair<BackupState, SourceConfiguration>[]> {
  const [[one], [other]] = [left, right];
  if (left.length === 1 && right.length === 1 && one?.kind === other?.kind) {
    return [comparePair(one, other, states, newestServer) ?? []].flat();
  }
  return await compareSides(left, right, states, newestServer);
}

function selectConfigurations(
  { configurations }: ConfigurationSource,
  { streams }: ComparedBackup,
): SourceConfiguration[] {
  return streams === undefined ? configurations : configurations.filter(({ stream }) => streams.includes(stream));
}
