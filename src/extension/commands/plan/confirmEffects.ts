import {
  listConfirmations,
  listLosingStreams,
  listNamesToConfirm,
  sumLossesByStream,
  type ApplyRequest,
  type ConfigurationPlan,
  type Confirmation,
  type StreamLoss,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { EncryptionKeys } from '../../services/storage/encryptionKeys';
import { countOf, formatFirstNames, formatItemName } from '../../ui/format';
import { t } from '../../ui/l10n';
import { runPromptSteps } from '../../ui/questions/ask';
import { showModal } from '../../ui/questions/dialogs';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import { confirmationTexts } from '../../ui/texts/confirmationTexts';
import { describeLoss, sumLosses } from '../../ui/texts/describeLoss';
import { ensureSafetyKey } from '../storage/encryptionPrompts';

/** Maximum number of streams listed in the dialog. The plan document shows all of them. */
const maxListedStreams = 10;

/** The facts that the dialog shows in addition to the effects of a plan. */
interface DialogNotes {
  /** Display name of the plan's source. */
  source: string;
  /** A warning about the whole plan. */
  warning: string | undefined;
  /** The reason why the safety backups are impossible. */
  backupObstacle: string | undefined;
}

/**
 * Shows the effects of a plan that need a confirmation, and has the user type the names of their streams, or their number.
 * Prompts for the key of the safety backups first. Returns undefined if the user cancels.
 */
export async function confirmEffects(
  plan: ConfigurationPlan,
  notes: DialogNotes,
  keys: EncryptionKeys,
): Promise<Pick<ApplyRequest, 'confirmed' | 'backUpFirst'> | undefined> {
  const effects = listConfirmations(plan);
  const confirmed = listNamesToConfirm(plan);
  const [gravest] = effects;
  if (gravest === undefined) return { confirmed };
  const backUpFirst = await showEffects(plan, effects, notes);
  if (backUpFirst === undefined) return undefined;
  const hasSafetyBackup =
    effects.some(({ kind }) => kind === 'recreates') || (backUpFirst && listLosingStreams(plan).length > 0);
  if (hasSafetyBackup && !(await ensureSafetyKey(keys))) return undefined;
  const formatPrompt = (stream: string) => {
    const own = effects.filter((each) => each.stream === stream);
    return t('{0} Type the name of the stream to confirm.', describeEffects(own).join(' '));
  };
  const steps = createTypedConfirmationSteps(confirmed, formatPrompt, describeEffects(effects).join(' '));
  const title = effects.every(({ kind }) => kind === gravest.kind)
    ? confirmationTexts[gravest.kind].title(plan.context)
    : t('Confirm changes in {0}', plan.context);
  return (await runPromptSteps(title, () => steps)) ? { confirmed, backUpFirst } : undefined;
}

/** Shows a dialog if the plan loses anything. Returns whether to take the safety backups, or undefined if the user cancels. */
async function showEffects(
  plan: ConfigurationPlan,
  effects: readonly Confirmation[],
  { source, warning, backupObstacle }: DialogNotes,
): Promise<boolean | undefined> {
  const losing = listLosingStreams(plan);
  // A recreated stream always gets a safety backup, so its messages need no choice.
  const shown = effects.filter(({ kind, stream }) =>
    kind === 'deletesMessages' ? losing.includes(stream) : confirmationTexts[kind].dialog,
  );
  const dialog = shown[0] && confirmationTexts[shown[0].kind].dialog;
  if (dialog === undefined) return true;
  const backupNote = backupObstacle ?? t('Without a backup, the deletion cannot be undone.');
  const detail = [
    ...(warning === undefined ? [] : [escapeInvisible(warning), '']),
    t('From {0}:', source),
    ...listLosses(sumLossesByStream(shown.filter(({ kind }) => kind === 'deletesMessages'))),
    ...describeEffects(shown.filter(({ kind }) => kind !== 'deletesMessages')),
    ...(losing.length > 0 ? ['', escapeInvisible(backupNote)] : []),
  ].join('\n');
  const withoutBackup = t('Delete Without Backup…');
  const buttons = [
    ...(backupObstacle === undefined ? [dialog.button] : []),
    ...(losing.length > 0 ? [withoutBackup] : []),
  ];
  const answer = await showModal('warning', dialog.question(plan.context), detail, ...buttons);
  return answer === undefined ? undefined : answer !== withoutBackup;
}

/** Returns one sentence for each kind of effect. */
function describeEffects(effects: readonly Confirmation[]): string[] {
  return [...Map.groupBy(effects, ({ kind }) => kind)].map(([kind, all]) => {
    // Messages belong to the stream, even if the change of a consumer deletes them.
    const names = [...new Set(all.map((each) => (kind === 'deletesMessages' ? each.stream : formatItemName(each))))];
    const losses = sumLossesByStream(all);
    const loss = losses.length === 0 ? '' : describeLoss(sumLosses(losses));
    return escapeInvisible(confirmationTexts[kind].describe(formatFirstNames(names, 3), loss));
  });
}

function listLosses(losses: readonly StreamLoss[]): string[] {
  const lines = losses
    .slice(0, maxListedStreams)
    .map((loss) => escapeInvisible(`${loss.stream}: ${describeLoss(loss)}. ${formatLossReasons(loss)}`));
  const others = losses.slice(maxListedStreams);
  if (others.length === 0) return lines;
  return [...lines, t('… and {0}: {1}', countOf(others.length, 'more stream'), describeLoss(sumLosses(others)))];
}

/**
 * Formats the first three reasons why a stream loses messages and counts the rest. A stream can have a reason for each
 * of a thousand consumers, which would not fit in a dialog. The plan document shows all reasons.
 */
function formatLossReasons({ reasons }: StreamLoss): string {
  const overflowNote = reasons.length > 3 ? [t('and {0}', countOf(reasons.length - 3, 'more change'))] : [];
  return [...reasons.slice(0, 3), ...overflowNote].join('; ');
}
