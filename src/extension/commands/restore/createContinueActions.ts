import type { RunStep } from '../../../engine';
import { createCommandAction, createStepActions, type NotificationAction } from '../../ui/notify';

/** Returns the button that opens one review with the backups and options of an interrupted run. */
export function createContinueActions(title: string, context: string, steps: RunStep[]): NotificationAction[] {
  const restores = steps.filter(({ kind }) => kind === 'restore');
  return [
    ...(restores.length === 0 ? [] : [createCommandAction(title, 'restoreStream', { context, runSteps: restores })]),
    ...createStepActions([{ steps: steps.filter(({ kind }) => kind === 'repair') }], context),
  ];
}
