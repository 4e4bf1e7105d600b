import type { ContextGuard, WritePermit } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import { runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';

/** Prompts that precede a write to a context. */
export class WritePrompts {
  constructor(private readonly guard: ContextGuard) {}

  /**
   * Rejects a read-only context immediately, before the user answers any other prompt.
   *
   * @throws BackupError `readOnlyContext`
   */
  assertWritable(context: string): void {
    if (this.guard.protectionOf(context) === 'readOnly') this.guard.permit(context);
  }

  /**
   * Obtains a permit to write to a context. For a protected context, the user must type its name.
   *
   * @param operationTitle Description of the operation, such as `Restore 3 streams`.
   * @param prompt If present, the user must type the name of any context.
   * @returns Undefined if the user cancels.
   * @throws BackupError `readOnlyContext`
   */
  async requestPermit(context: string, operationTitle: string, prompt?: string): Promise<WritePermit | undefined> {
    const isProtected = this.guard.protectionOf(context) === 'protected';
    if (!isProtected && prompt === undefined) return this.guard.permit(context);
    const isConfirmed = await runPromptSteps(t('{0} in {1}', operationTitle, context), () => [
      createTypedConfirmationStep(
        context,
        isProtected || prompt === undefined
          ? t('Context {0} is protected. Type its name to confirm.', context)
          : prompt,
      ),
    ]);
    return isConfirmed ? this.guard.permit(context, context) : undefined;
  }
}
