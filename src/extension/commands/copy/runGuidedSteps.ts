import { window, workspace } from 'vscode';
import type { GuidedStep } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { pickOne, type Choice } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';

/**
 * Lists the guided steps in a quick pick, runs the chosen step and offers the next one. After a step that runs a
 * command, which can take a long time, a notification offers the next step, because reopening the quick pick could
 * steal keyboard focus.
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
