import type { Services } from '../../createServices';
import { viewIds } from '../../ids';
import { runPromptSteps } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import { withViewProgress } from '../../ui/progress';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import type { ContextPrompts } from '../contexts/contextPrompts';

/** Determines a cluster's system account context, and which other contexts have streams in that cluster. */
export class SystemContexts {
  constructor(
    private readonly services: Pick<Services, 'settings' | 'access' | 'peers'>,
    private readonly contexts: ContextPrompts,
  ) {}

  /** Returns the verified system context of a context, and prompts for one if none is saved. */
  async find(context: string): Promise<string | undefined> {
    const saved = this.services.settings.systemContextOf(context);
    if (saved === undefined) return await this.choose(context);
    await this.verify(context, saved);
    return saved;
  }

  /** Prompts for a system context, and saves it only if it reaches the same servers. */
  async choose(context: string): Promise<string | undefined> {
    const title = t('Choose the system context for {0}', context);
    const system = await this.contexts.chooseSystemContext(context, title);
    if (system === undefined) return undefined;
    await this.verify(context, system);
    await this.services.settings.setSystemContext(context, system);
    // End back navigation, because the system context is saved and a rerun of the prompts would skip this one.
    endBackNavigation();
    return system;
  }

  /** Prompts for the contexts of other accounts on the same servers. Returns undefined if the user cancels. */
  async chooseOtherAccountContexts(context: string, system: string): Promise<string[] | undefined> {
    const names = (await this.services.access.listNames()).filter((name) => name !== context && name !== system);
    if (names.length === 0) return [];
    let others: string[] = [];
    const isAnswered = await runPromptSteps(t('Which other contexts use these servers?'), () => [
      {
        kind: 'tick',
        prompt: t('Select the contexts that use the same servers as {0}. Their streams are also checked.', context),
        choices: names.map((name) => ({ label: name, value: name })),
        ticked: [],
        apply: (chosen: string[]) => (others = chosen),
      },
    ]);
    return isAnswered ? others : undefined;
  }

  private async verify(context: string, system: string): Promise<void> {
    await withViewProgress(viewIds.recovery, () => this.services.peers.verifySystemContext(context, system));
  }
}
