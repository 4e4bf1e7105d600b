import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { newestServerDefaults } from '../../../config/verdict/formatToMatch';
import type { BackupState, ComparisonProblem } from '../../../results/configurationResults';
import type { OperationContext } from '../../run/operationContext';
import { compareSides, comparePair, type ComparedPair, type StateNames } from './comparison';
import { createCoverageCheck, createDamageCheck } from './coverage';
import { readConfigurationSource, toSourceProblems, type SourceSelection } from '../read/readSource';

export interface CompareBackupsRequest {
  left: SourceSelection;
  right: SourceSelection;
}

/** The result of comparing two backups. */
export interface BackupComparison {
  left: ConfigurationSource;
  right: ConfigurationSource;
  pairs: ComparedPair<BackupState, SourceConfiguration>[];
  problems: ComparisonProblem[];
}

const backupStateNames: StateNames<BackupState> = {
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
export async function compareBackups(
  { left, right }: CompareBackupsRequest,
  ctx: OperationContext,
): Promise<BackupComparison> {
  const leftSide = await readConfigurationSource(left, ctx);
  const rightSide = await readConfigurationSource(right, ctx);
  const leftConfigurations = selectConfigurations(leftSide, left);
  const rightConfigurations = selectConfigurations(rightSide, right);
  const problems = [...toSourceProblems(leftSide), ...toSourceProblems(rightSide)];
  return {
    left: leftSide,
    right: rightSide,
    pairs: await markUncovered(await buildComparedPairs(leftConfigurations, rightConfigurations), leftSide, rightSide),
    problems,
  };
}

/**
 * Marks streams and consumers that were outside one backup's scope as `notInLeft` or `notInRight`, and drops those
 * whose file is damaged. In both cases, absence from the backup does not imply absence from the account.
 */
async function markUncovered(
  pairs: BackupComparison['pairs'],
  left: ConfigurationSource,
  right: ConfigurationSource,
): Promise<BackupComparison['pairs']> {
  const isCoveredByLeft = await createCoverageCheck(left);
  const isCoveredByRight = await createCoverageCheck(right);
  const isDamagedInLeft = createDamageCheck(left);
  const isDamagedInRight = createDamageCheck(right);
  const isKnown = ({ left: leftSide, right: rightSide }: BackupComparison['pairs'][number]) =>
    (leftSide !== undefined || rightSide === undefined || !isDamagedInLeft(rightSide)) &&
    (rightSide !== undefined || leftSide === undefined || !isDamagedInRight(leftSide));
  return pairs.filter(isKnown).map((pair) => {
    const { compared } = pair;
    const state =
      pair.left === undefined && pair.right !== undefined && !isCoveredByLeft(pair.right)
        ? 'notInLeft'
        : pair.right === undefined && pair.left !== undefined && !isCoveredByRight(pair.left)
          ? 'notInRight'
          : compared.state;
    return { ...pair, compared: { ...compared, state } };
  });
}

async function buildComparedPairs(
  left: SourceConfiguration[],
  right: SourceConfiguration[],
): Promise<ComparedPair<BackupState, SourceConfiguration>[]> {
  const [leftSide] = left;
  const [rightSide] = right;
  if (left.length === 1 && right.length === 1 && leftSide?.kind === rightSide?.kind) {
    return [comparePair(leftSide, rightSide, backupStateNames, newestServerDefaults) ?? []].flat();
  }
  return await compareSides(left, right, backupStateNames, newestServerDefaults);
}

function selectConfigurations(
  { configurations }: ConfigurationSource,
  { streams }: SourceSelection,
): SourceConfiguration[] {
  return streams === undefined ? configurations : configurations.filter(({ stream }) => streams.includes(stream));
}
