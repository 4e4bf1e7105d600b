import { commands } from 'vscode';
import { stepDoneKey, type WalkthroughStep } from '../ids';

/**
 * Marks a walkthrough step as complete, which VS Code remembers. Call it after the action succeeds. By default, VS Code
 * would complete a step when its button is clicked, even if the command is then canceled or fails.
 */
export function completeWalkthroughStep(step: WalkthroughStep): void {
  void commands.executeCommand('setContext', stepDoneKey(step), true);
}
