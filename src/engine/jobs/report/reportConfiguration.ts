import { formatChangedValues } from '../../config/fields/describeField';
import type {
  BackupConfigurationResult,
  PlannedChange,
  RestoreConfigurationResult,
} from '../../results/configurationResults';
import { countOf } from '../../util/countOf';
import type { RunReport } from './report';

type NamedItem = Pick<PlannedChange, 'stream' | 'consumer'>;

function labelOf({ stream, consumer }: NamedItem): string {
  return consumer === undefined ? `stream ${stream}` : `consumer ${consumer} of ${stream}`;
}

/** Returns the lines of a configuration plan. Omits the streams and consumers that are unchanged. */
export function describePlannedChanges(changes: readonly PlannedChange[]): string[] {
  const verbs = {
    create: 'create',
    update: 'update',
    differs: 'leave different',
    refused: 'cannot apply',
    unchanged: 'keep',
  };
  return changes
    .filter(({ action, warnings }) => action !== 'unchanged' || warnings.length > 0)
    .flatMap((change) => {
      const { kind, action, error, deletes, warnings } = change;
      const fields =
        action === 'create' ? change.changes.filter(({ verdict }) => verdict !== 'applies') : change.changes;
      const notes = [
        ...fields.map(
          (each) =>
            `${each.field}: ${formatChangedValues(kind, each)}${each.reason === undefined ? '' : ` (${each.reason})`}`,
        ),
        ...(deletes === undefined
          ? []
          : [`Deletes ${deletes.exact ? '' : 'about '}${countOf(deletes.messages, 'message')}: ${deletes.reason}`]),
        ...(error === undefined ? [] : [error.message]),
        ...warnings,
      ];
      return [`  ${verbs[action]} ${labelOf(change)}`, ...notes.map((note) => `    ${note}`)];
    });
}

/**
 * Builds the report for an applied configuration plan. The status is `drifted` if everything was applied, but existing
 * streams or consumers still differ because updates were not requested.
 */
export function reportApply({ plan, problems, applied, failed, saved }: RestoreConfigurationResult): RunReport {
  const altered = applied.flatMap((item) =>
    item.differences.map(
      ({ field, sent, returned }) =>
        `The server stored ${JSON.stringify(returned)} instead of ${JSON.stringify(sent)} for ${field} of ${labelOf(item)}.`,
    ),
  );
  const gaps = [...problems.map(({ message }) => message), ...failed.map(({ error }) => error.message), ...altered];
  const details = [...gaps, ...(saved === undefined ? [] : [`To undo the updates, apply ${saved}`])];
  const count = (items: readonly { action: string }[], action: string) =>
    items.filter((each) => each.action === action).length;
  const [unchanged, different] = [count(plan, 'unchanged'), count(plan, 'differs')];
  const totals = `Created ${count(applied, 'create')} and updated ${count(applied, 'update')} of ${countOf(plan.length, 'configuration')}; ${unchanged} unchanged.`;
  if (failed.some(({ error }) => error.code === 'cancelled'))
    return { status: 'cancelled', details, summary: `The run was canceled. ${totals}` };
  if (applied.length + unchanged + different === 0)
    return { status: 'failed', details, summary: 'Nothing was applied.' };
  if (gaps.length > 0) return { status: 'incomplete', details, summary: `Not everything was applied. ${totals}` };
  if (different === 0) return { status: 'ok', details, summary: totals };
  return {
    status: 'drifted',
    details,
    summary: `${totals} To update the ${different} that differ, use the option "updateStreams".`,
  };
}

/** Builds the report for writing configuration files. */
export function reportExport({
  directory,
  written,
  unchanged,
  gone,
  replaced,
  failed,
}: BackupConfigurationResult): RunReport {
  const details = [
    ...failed.map(({ error }) => error.message),
    ...gone.map(
      ({ name }) =>
        `${name} was kept, although its stream or consumer no longer exists. Delete the file if that is intended.`,
    ),
    ...(replaced === undefined ? [] : [`The previous contents of the changed files are in ${replaced}`]),
  ];
  const totals = `Wrote ${countOf(written.length, 'file')}, ${unchanged.length} unchanged: ${directory}`;
  if (failed.some(({ error }) => error.code === 'cancelled'))
    return { status: 'cancelled', details, summary: `The export was canceled. ${totals}` };
  if (written.length + unchanged.length === 0) {
    return {
      status: 'failed',
      details,
      summary: `${failed.length === 0 ? 'There are no streams to export.' : 'The export failed.'} No file was written.`,
    };
  }
  return failed.length === 0
    ? { status: 'ok', details, summary: totals }
    : { status: 'incomplete', details, summary: `The export is incomplete. ${totals}` };
}
