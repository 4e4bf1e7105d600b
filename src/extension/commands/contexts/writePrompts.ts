import type { ContextGuard, WritePermit } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';
import { runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';

export interface Confirmation {
  /** Sentences about the consequences. */
  effects: readonly string[];
  /** The only affected stream. It must be the subject of the last sentence. */
  stream?: string | undefined;
}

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
   * @param confirmation If present, the user types one name in any context: that of the stream if there is one and the context is
   * not protected, and otherwise that of the context.
   * @param caution A sentence that opens the prompt, but does not cause one.
   * @returns Undefined if the user cancels.
   * @throws BackupError `readOnlyContext`
   */
  async requestPermit(
    context: string,
    operationTitle: string,
    confirmation?: Confirmation,
    caution?: string,
  ): Promise<WritePermit | undefined> {
    const isProtected = this.guard.protectionOf(context) === 'protected';
    if (!isProtected && confirmation === undefined) return this.guard.permit(context);
    const stream = isProtected ? undefined : confirmation?.stream;
    const request = isProtected
      ? t('Context {0} is protected. Type its name to confirm.', context)
      : stream === undefined
        ? t('Type the name of the context to confirm.')
        : t('Type its name to confirm.');
    const isConfirmed = await runPromptSteps(t('{0} in {1}', operationTitle, context), () => [
      createTypedConfirmationStep(
        stream ?? context,
        [caution, ...(confirmation?.effects ?? []), request].filter(Boolean).join(' '),
      ),
    ]);
    if (!isConfirmed) return undefined;
    return stream === undefined ? this.guard.permit(context, context) : this.guard.permit(context);
  }
}
