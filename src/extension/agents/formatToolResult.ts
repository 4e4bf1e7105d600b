import {
  assessRisks,
  assessVerification,
  riskOf,
  type RecoveryReport,
  type RunStatus,
  type StreamRecovery,
  type VerifyResult,
} from '../../engine';
import { stringifyRedacted } from '../../engine/helpers';

/** Maximum number of items returned per list. An agent can request the others by name. */
const maxItems = 50;

/**
 * Formats a result for an agent as JSON. Redacts secrets and the values of metadata, and truncates long lists with a count of the omitted items.
 */
export function formatToolResult(result: unknown): string {
  return stringifyRedacted(result, (value, name) =>
    Array.isArray(value) ? truncateList(value) : withoutMetadataValues(value, name),
  );
}

export function presentVerification(result: VerifyResult): VerifyResult & { status: RunStatus } {
  const archives = sortProblemsFirst(
    result.archives,
    (each) => each.problems.length > 0 || 'notRestorable' in each || 'omitted' in each,
  );
  return { status: assessVerification(result).status, ...result, archives };
}

interface PresentedRecovery extends Omit<RecoveryReport, 'streams'> {
  status: RunStatus;
  /** Number of streams at risk, including lost streams that exist only in backups. */
  atRisk: number;
  healthy: number;
  notHealthy: StreamRecovery[];
}

/** Returns a recovery report in which the healthy streams are only counted. */
export function presentRecovery(report: RecoveryReport, hasSystemContext: boolean): PresentedRecovery {
  const { status, findings } = assessRisks(report, hasSystemContext);
  const { streams, ...others } = report;
  const notHealthy = streams.filter(riskOf);
  return { status, atRisk: findings.length, ...others, healthy: streams.length - notHealthy.length, notHealthy };
}

/** Moves the items that have problems to the front of a list, so that truncation drops the other items first. */
export function sortProblemsFirst<T>(items: readonly T[], hasProblem: (item: T) => boolean): T[] {
  return [...items.filter(hasProblem), ...items.filter((item) => !hasProblem(item))];
}

function truncateList(list: unknown[]): unknown[] {
  return list.length <= maxItems ? list : [...list.slice(0, maxItems), { leftOut: list.length - maxItems }];
}

/** Teams keep anything in metadata, under any name. It occurs as an object, and as the `field` of a change or of an ignored value. */
function withoutMetadataValues(object: object, property: string): object {
  const isChange = 'field' in object && /^metadata(\.|$)/.test(String(object.field));
  if (!isChange && property !== 'metadata') return object;
  const hide = (value: unknown): unknown =>
    typeof value === 'object' ? value && withoutMetadataValues(value, 'metadata') : value === undefined ? value : '…';
  const isValue = (name: string) => !isChange || ['from', 'to', 'value'].includes(name);
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, isValue(name) ? hide(value) : value]));
}
