import { viewIds } from '../../ids';
import type { Peers } from '../../services/recovery/peers';
import type { ContextAccess } from '../../services/runs/contextAccess';
import type { Settings } from '../../services/settings';
import { runPromptSteps } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import { withViewProgress } from '../../ui/progress';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import type { ContextPrompts } from '../contexts/contextPrompts';

/** Determines a cluster's system account context, and which other contexts have streams in that cluster. */
export class SystemContexts {
  constructor(
    private readonly settings: Settings,
    private readonly access: ContextAccess,
    private readonly contexts: ContextPrompts,
    private readonly peers: Peers,
  ) {}

  /** Returns the verified system context of a context, and prompts for one if none is saved. */
  async find(context: string): Promise<string | undefined> {
    const saved = this.settings.systemContextOf(context);
    if (saved === undefined) return await this.choose(context);
    await this.verify(context, saved);
    return saved;
  }

  /** Prompts for a system context, and saves it only if it reaches the same servers. */
  async choose(context: string): Promise<string | undefined> {
    const title = t('Choose the system context for {0}', context);
    const system = await this.contexts.chooseContextToConnect(undefined, title);
    if (system === undefined) return undefined;
    await this.verify(context, system);
    await this.settings.setSystemContext(context, system);
    // End back navigation, because the system context is saved and a rerun of the prompts would skip this one.
    endBackNavigation();
    return system;
  }

  /** Prompts for the contexts of other accounts on the same servers. Returns undefined if the user cancels. */
  async chooseOtherAccountContexts(context: string, system: string): Promise<string[] | undefined> {
    const names = (await this.access.listNames()).filter((name) => name !== context && name !== system);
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
    await withViewProgress(viewIds.recovery, () => this.peers.verifySystemContext(context, system));
  }
}
