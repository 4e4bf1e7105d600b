import { AsyncLocalStorage } from 'node:async_hooks';
import { t } from '../l10n';

const storage = new AsyncLocalStorage<{ isExplained: boolean } | undefined>();

/** Runs a command, and records for its prompts whether VS Code has lost the row on which the user ran it. */
export function trackLostRow<T>(isLost: boolean, run: () => T): T {
  return storage.run(isLost ? { isExplained: false } : undefined, run);
}

/**
 * Returns whether the user ran the current command on a row that VS Code did not pass. The command must then prompt for
 * its target, and assume neither the only choice nor the active editor.
 */
export function isRowLost(): boolean {
  return storage.getStore() !== undefined;
}

/** Returns the text of a quick pick. The first one after a lost row also explains why it is shown. */
export function explainLostRow(prompt: string): string {
  const state = storage.getStore();
  if (state === undefined || state.isExplained) return prompt;
  state.isExplained = true;
  return t('VS Code lost the selection. {0}', prompt);
}
