import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { entityKey, entityNameOf } from '../../../config/names/entityKey';
import { findEffectiveChanges, newestServerDefaults } from '../../../config/verdict/formatToMatch';
import { compareNames } from '../../../nats/api/jetstreamApi';
import type { BackupState, ComparedConfiguration, ComparisonProblem } from '../../../results/configurationResults';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import type { OperationContext } from '../../run/operationContext';
import { createCoverageCheck, createDamageCheck } from '../read/coverage';
import { readConfigurationSource, toSourceProblems, type SourceSelection } from '../read/readSource';

export interface CompareBackupsRequest {
  left: SourceSelection;
  right: SourceSelection;
}

/** The result of comparing two backups. */
export interface BackupComparison {
  left: ConfigurationSource;
  right: ConfigurationSource;
  pairs: ComparedPair[];
  problems: ComparisonProblem[];
}

/** A compared stream or consumer, with its configuration on each side. A side that lacks it is undefined. */
interface ComparedPair {
  compared: ComparedConfiguration<BackupState>;
  left: SourceConfiguration | undefined;
  right: SourceConfiguration | undefined;
}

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
    pairs: await markUncovered(await compareSides(leftConfigurations, rightConfigurations), leftSide, rightSide),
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

/** Pairs streams and consumers by name, and sorts each stream before its consumers. */
export async function compareSides(left: SourceConfiguration[], right: SourceConfiguration[]): Promise<ComparedPair[]> {
  if (left.length === 1 && right.length === 1 && left[0]?.kind === right[0]?.kind)
    return comparePair(left[0], right[0]);
  const leftByKey = new Map(left.map((each) => [entityKey(each), each]));
  const rightByKey = new Map(right.map((each) => [entityKey(each), each]));
  const keys = [...new Set([...leftByKey.keys(), ...rightByKey.keys()])].sort(compareNames);
  return (await mapYielding(keys, (key) => comparePair(leftByKey.get(key), rightByKey.get(key)))).flat();
}

function comparePair(left: ComparedPair['left'], right: ComparedPair['right']): ComparedPair[] {
  const entity = left ?? right;
  if (entity === undefined) return [];
  // Evaluate `left` as if it were restored over `right`, so that its unsupported fields are reported too.
  const differences =
    left && right ? findEffectiveChanges(left.kind, right.config, left.config, newestServerDefaults) : [];
  const changes = differences.map(({ field, from, to }) => ({ field, from: to, to: from }));
  const state = !left ? 'onlyRight' : !right ? 'onlyLeft' : changes.length > 0 ? 'differs' : 'same';
  return [{ compared: { kind: entity.kind, ...entityNameOf(entity), state, changes }, left, right }];
}

function selectConfigurations(
  { configurations }: ConfigurationSource,
  { streams }: SourceSelection,
): SourceConfiguration[] {
  return streams === undefined ? configurations : configurations.filter(({ stream }) => streams.includes(stream));
}
