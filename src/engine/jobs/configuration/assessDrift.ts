import { describeValue, formatChangedValues } from '../../config/fields/describeField';
import { entityKey } from '../../config/names/entityKey';
import { listRejectedValues } from '../../config/verdict/rejectedValues';
import { stepsFieldOf } from '../../nextStep';
import type { ComparedConfiguration, CompareWithLiveResult, LiveState } from '../../results/configurationResults';
import { countOf } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { createAssessment, toFindings, type Assessment } from '../run/assessment';
import type { LiveComparison } from './compare/compareLive';

type Compared = ComparedConfiguration<LiveState>;

export function toDriftResult({ pairs, problems, source }: LiveComparison): CompareWithLiveResult {
  const compared = pairs.map((pair) => pair.compared);
  const drifted = new Set(compared.filter(({ state }) => state !== 'same').map(entityKey));
  // Without these, a mistake would look like a change that is waiting to be applied.
  const mistakes = source.configurations
    .filter((each) => each.sha256 !== undefined && source.kind !== 'set' && drifted.has(entityKey(each)))
    .flatMap(({ kind, config, file }) =>
      listRejectedValues(kind, config).map(({ field, reason }) => ({
        text: `${file} has a mistake in ${JSON.stringify(field)}: ${reason}`,
      })),
    );
  const warnings = [...(source.warnings ?? []), ...mistakes];
  return { compared, problems, ...(warnings.length > 0 && { warnings }) };
}

/**
 * Assesses a comparison with the server. `incomplete` takes precedence over `drifted`, so `drifted` means
 * that all drift was found.
 *
 * @param requested Streams that the comparison was limited to. A misspelled name must not be reported as free of drift.
 * @param source `canDelete` means that an apply of the same source can delete the items that it lacks.
 */
export function assessDrift(
  { compared, problems, warnings = [] }: CompareWithLiveResult,
  requested: readonly string[] = [],
  { canDelete = false, isBackup = false } = {},
): Assessment {
  const source = isBackup ? 'backup' : 'files';
  if (problems.some(({ code }) => code === 'cancelled')) {
    return createAssessment('cancelled', 'The drift check was canceled.', []);
  }
  const checkedStreams = new Set([...compared, ...problems].map(({ stream }) => stream));
  const gaps = [
    ...problems.map(({ message }) => message),
    ...requested
      .filter((name) => !checkedStreams.has(name))
      .map((name) => `${name}: found neither in the ${source} nor on the server.`),
  ];
  const drifted = compared.filter(({ state }) => state !== 'same');
  const findings = [
    ...toFindings(
      'warning',
      drifted.flatMap((item) => describeDrift(item, source)),
    ),
    ...toFindings('note', compared.flatMap(describeIgnoredValues)),
    ...toFindings('note', suggestExclusion(compared)),
    // A file that was not read may define the item.
    ...toFindings('note', canDelete && problems.length + warnings.length === 0 ? suggestDeletion(compared) : []),
    ...warnings.map((advice) => ({ severity: 'warning' as const, ...advice })),
    ...toFindings('error', gaps, stepsFieldOf(problems)),
  ];
  if (compared.length === 0) return createAssessment('failed', 'Nothing was compared.', findings);
  const totalText = countOf(compared.length, 'configuration');
  const driftSummary =
    drifted.length === 0 ? `No drift in ${totalText}.` : `Drift in ${drifted.length} of ${totalText}.`;
  if (gaps.length > 0)
    return createAssessment('incomplete', `The drift check is incomplete. ${driftSummary}`, findings);
  return createAssessment(drifted.length === 0 ? 'ok' : 'drifted', driftSummary, findings);
}

/** Returns the names of the consumers without a file if they are the only drift, and otherwise none. */
export function listUnsavedConsumers(compared: readonly Compared[]): string[] {
  const isOnlyDrift = compared.every(
    ({ kind, state }) => state === 'same' || (kind === 'consumer' && state === 'onlyLive'),
  );
  return isOnlyDrift ? compared.flatMap(({ state, consumer = '' }) => (state === 'same' ? [] : consumer)) : [];
}

function suggestExclusion(compared: readonly Compared[]): string[] {
  if (listUnsavedConsumers(compared).length === 0) return [];
  return [
    `If an application creates these consumers, specify their names in the option ${optionName('excludeConsumers')}. In a name, * matches any text.`,
  ];
}

function suggestDeletion(compared: readonly Compared[]): string[] {
  const item = compared.find(({ state }) => state === 'onlyLive');
  if (item === undefined) return [];
  const name = item.consumer === undefined ? item.stream : `${item.stream}/${item.consumer}`;
  return [
    `To delete an item that has no file, apply the folder and name the item, as in ${optionName('delete')} ${name}.`,
  ];
}

function labelOf({ stream, consumer }: Compared): string {
  return consumer === undefined ? `Stream ${stream}` : `Consumer ${consumer} of ${stream}`;
}

function describeDrift(item: Compared, source: string): string[] {
  const { kind, state, changes } = item;
  if (state === 'onlyInBackup') return [`${labelOf(item)} is only in the ${source}.`];
  if (state === 'onlyLive') return [`${labelOf(item)} is only on the server.`];
  return [
    `${labelOf(item)} differs (server → ${source}):`,
    ...changes.map(({ field, from, to }) => `  ${field}: ${formatChangedValues(kind, { field, from: to, to: from })}`),
  ];
}

function describeIgnoredValues(item: Compared): string[] {
  return (item.ignored ?? []).map(
    (each) => `${labelOf(item)}: ${each.field} ${describeValue(item.kind, each)} has no effect. ${each.reason}`,
  );
}
