import { commands } from 'vscode';
import { stepDoneKey, type WalkthroughStep } from '../ids';

/**
 * Ticks a step of the walkthrough, which VS Code then remembers. It is called where the thing has succeeded: by itself VS Code
 * would tick a step at the click on its button, also when the command is then cancelled or fails.
 */
export function completeStep(step: WalkthroughStep): void {
  void commands.executeCommand('setContext', stepDoneKey(step), true);
}
