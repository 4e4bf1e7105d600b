import { formatChangedValues } from '../../config/fields/describeField';
import { stepsFieldOf } from '../../nextStep';
import type {
  BackupConfigurationResult,
  PlannedChange,
  RestoreConfigurationResult,
  StreamChoice,
} from '../../results/configurationResults';
import { countOf } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { createAssessment, toFindings, type Assessment } from '../run/assessment';

type NamedItem = Pick<PlannedChange, 'stream' | 'consumer'>;

const streamChoiceNotes: Readonly<Record<StreamChoice, string>> = {
  fileName: 'Its file is named after this stream.',
  folderName: 'Its folder is named after this stream.',
  onlyStream: 'The files around it define only this stream.',
  answer: 'You specified this stream for its file.',
  selected: 'Its file names no stream, so the selected stream is used.',
};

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
      const { kind, action, error, deletes, warnings, streamChosenBy } = change;
      const fields =
        action === 'create' ? change.changes.filter(({ verdict }) => verdict !== 'applies') : change.changes;
      const notes = [
        ...(streamChosenBy === undefined ? [] : [streamChoiceNotes[streamChosenBy]]),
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
 * Assesses an applied configuration plan. The status is `drifted` if everything was applied, but existing
 * streams or consumers still differ because updates were not requested.
 */
export function assessApply({ plan, problems, applied, failed, saved }: RestoreConfigurationResult): Assessment {
  const altered = applied.flatMap((item) =>
    item.differences.map(
      ({ field, sent, returned }) =>
        `The server stored ${JSON.stringify(returned)} instead of ${JSON.stringify(sent)} for ${field} of ${labelOf(item)}.`,
    ),
  );
  const gaps = [...problems.map(({ message }) => message), ...failed.map(({ error }) => error.message), ...altered];
  const findings = [
    ...toFindings('error', gaps, stepsFieldOf(problems)),
    ...toFindings('note', [saved && `To undo the updates, apply ${saved}`]),
  ];
  const count = (items: readonly { action: string }[], action: string) =>
    items.filter((each) => each.action === action).length;
  const unchanged = count(plan, 'unchanged');
  const different = count(plan, 'differs');
  const totals = `Created ${count(applied, 'create')} and updated ${count(applied, 'update')} of ${countOf(plan.length, 'configuration')}; ${unchanged} unchanged.`;
  if (failed.some(({ error }) => error.code === 'cancelled'))
    return createAssessment('cancelled', `The run was canceled. ${totals}`, findings);
  if (applied.length + unchanged + different === 0) return createAssessment('failed', 'Nothing was applied.', findings);
  if (gaps.length > 0) return createAssessment('incomplete', `Not everything was applied. ${totals}`, findings);
  if (different === 0) return createAssessment('ok', totals, findings);
  return createAssessment(
    'drifted',
    `${totals} To update the ${different} that differ, use the option ${optionName('updateStreams')}.`,
    findings,
  );
}

/** Assesses an export of configuration files. */
export function assessExport({
  directory,
  written,
  unchanged,
  gone,
  replaced,
  skipped = [],
  failed,
}: BackupConfigurationResult): Assessment {
  const errors = failed.map(({ error }) => error.message);
  const notes = [
    ...skipped.map(({ message }) => message).filter((message) => !errors.includes(message)),
    ...gone.map(
      ({ name }) =>
        `${name} was kept, although its stream or consumer no longer exists. Delete the file if that is intended.`,
    ),
    replaced && `The previous contents of the changed files are in ${replaced}`,
  ];
  const findings = [
    ...toFindings('error', errors, stepsFieldOf(failed.map(({ error }) => error))),
    ...toFindings('note', notes),
  ];
  const totals = `Wrote ${countOf(written.length, 'file')}, ${unchanged.length} unchanged: ${directory}`;
  if (failed.some(({ error }) => error.code === 'cancelled'))
    return createAssessment('cancelled', `The export was canceled. ${totals}`, findings);
  if (written.length + unchanged.length === 0) {
    return createAssessment(
      'failed',
      `${failed.length === 0 ? 'There are no streams to export.' : 'The export failed.'} No file was written.`,
      findings,
    );
  }
  return failed.length === 0
    ? createAssessment('ok', totals, findings)
    : createAssessment('incomplete', `The export is incomplete. ${totals}`, findings);
}
