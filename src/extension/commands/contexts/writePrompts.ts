import type { ContextGuard, WritePermit } from '../../services/contexts/contextGuard';
import { askSteps } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import { typedName } from '../../ui/questions/typedName';

/** What a person is asked before something is written to a context. */
export class WritePrompts {
  constructor(private readonly guard: ContextGuard) {}

  /** Says at once, before a person answers anything else, that a context is never written to. @throws BackupError `readOnlyContext` */
  assertWritable(context: string): void {
    if (this.guard.protectionOf(context) === 'readOnly') this.guard.permit(context);
  }

  /**
   * The permit to write to a context; for a protected one its name is typed.
   *
   * @param what is about to be done there: `Restore 3 streams`
   * @returns undefined where the person gave up
   * @throws BackupError `readOnlyContext`
   */
  async permit(context: string, what: string): Promise<WritePermit | undefined> {
    if (this.guard.protectionOf(context) !== 'protected') return this.guard.permit(context);
    const prompt = t('Context {0} is protected. Type its name to confirm.', context);
    const typed = await askSteps(t('{0} in {1}', what, context), () => [typedName(context, prompt)]);
    return typed ? this.guard.permit(context, context) : undefined;
  }
}
