import { window, workspace } from 'vscode';
import type { GuidedStep } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { pickOne, type Choice } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';

/**
 * Lists all steps in order, runs the chosen step and offers the next one. A step with a command can take a long time,
 * so a notification offers the next step. Reopening the list automatically could steal keyboard focus from whatever the
 * user is doing by then.
 */
export async function runGuidedSteps(
  title: string,
  steps: readonly GuidedStep[],
  run: (step: GuidedStep) => Promise<boolean>,
  notifier: Notifier,
): Promise<void> {
  const completedSteps = new Set<number>();
  const promptForStep = async (next: number): Promise<void> => {
    const choices = steps.map(({ text, why = '' }, index): Choice<number> => {
      return { label: `${completedSteps.has(index) ? '✓' : `${index + 1}.`} ${text}`, detail: why, value: index };
    });
    const openInEditor = { label: t('Open all steps in an editor'), value: steps.length };
    const chosen = await pickOne(title, t('Select the next step'), [...choices, openInEditor], next);
    const step = chosen === undefined ? undefined : steps[chosen];
    if (chosen === openInEditor.value) return await openSteps(title, steps);
    if (chosen === undefined || step === undefined) return;
    if (!(await run(step))) return await promptForStep(chosen);
    completedSteps.add(chosen);
    const followingIndex = chosen + 1;
    if (followingIndex === steps.length) return;
    if (step.command === undefined) return await promptForStep(followingIndex);
    const text = t('{0}: step {1} of {2} is done.', title, followingIndex, steps.length);
    notifier.info(text, { title: t('Next Step…'), run: () => promptForStep(followingIndex) });
  };
  await promptForStep(0);
}

/**
 * Opens the steps in an editor, so that the user can keep them with other notes. A quick pick has no room for the
 * explanations.
 */
async function openSteps(title: string, steps: readonly GuidedStep[]): Promise<void> {
  const lines = steps.flatMap(({ text, why }, index) => [
    `${index + 1}. ${text}`,
    ...(why === undefined ? [] : [`   ${why}`]),
  ]);
  const content = [title, '', ...lines, ''].map(escapeInvisible).join('\n');
  await window.showTextDocument(await workspace.openTextDocument({ content }), { preview: false });
}
