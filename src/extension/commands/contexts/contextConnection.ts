import {
  connectServer,
  listCredentialCommands,
  isCancelled,
  JetStreamApi,
  messageOf,
  resolveContext,
  type ContextFile,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { viewIds } from '../../ids';
import type { Connections } from '../../services/contexts/connections';
import type { Contexts } from '../../services/contexts/contexts';
import { confirm } from '../../ui/questions/ask';
import { describeAccount } from '../../ui/describeAccount';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { withViewProgress } from '../../ui/progress';

/** Matches a server's public key. An unnamed server reports the key as its name, which is not useful to show. */
const serverPublicKeyPattern = /^N[A-Z2-7]{55}$/;

/** Prompts and notifications for connecting to a context. */
export class ContextConnectionPrompts {
  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
    private readonly notifier: Notifier,
  ) {}

  /**
   * Asks the user whether a context may run its credential programs, unless it has none or they are already allowed.
   *
   * @returns Whether the context may connect.
   */
  async allowPrograms(context: string): Promise<boolean> {
    return await this.confirmPrograms(context, await this.contexts.programsToAllow(context));
  }

  private async confirmPrograms(context: string, programs: readonly string[]): Promise<boolean> {
    if (programs.length === 0) return true;
    const question =
      programs.length === 1
        ? t('Allow context "{0}" to run a program to read its credentials?', context)
        : t('Allow context "{0}" to run programs to read its credentials?', context);
    const consentNote = t('You will be asked again only if the programs or their arguments change.');
    const detail = `${programs.map(escapeInvisible).join('\n')}\n\n${consentNote}`;
    if (!(await confirm(question, detail, t('Allow')))) return false;
    await this.contexts.consent.allow(this.contexts.store.path(context), programs);
    return true;
  }

  /**
   * Connects to a context if the user allows its credential programs.
   *
   * @returns Whether the user allowed them.
   * @throws BackupError if the connection fails.
   */
  async open(context: string): Promise<boolean> {
    if (!(await this.allowPrograms(context))) return false;
    await this.connections.use(context, () => Promise.resolve());
    return true;
  }

  /** Connects to a context and shows the server and account details, or the reason for the failure. */
  async test(context: string): Promise<void> {
    try {
      if (!(await this.allowPrograms(context))) return;
      const serverDescription = await withViewProgress(viewIds.contexts, () =>
        this.connections.use(context, describeServer),
      );
      this.notifier.info(t('Context "{0}" works: {1}.', context, serverDescription));
    } catch (error) {
      this.notifier.error(t('testing context {0}', context), error, {
        title: t('Retry'),
        run: () => this.test(context),
      });
    }
  }

  /** Tests the connection with context settings that are not saved yet, and shows the result. */
  async testUnsaved(context: string, file: ContextFile): Promise<void> {
    try {
      const programs = listCredentialCommands(file);
      const isAllowed = this.contexts.consent.isAllowed(this.contexts.store.path(context), programs);
      if (!isAllowed && !(await this.confirmPrograms(context, programs))) return;
      const settings = await resolveContext(context, file, { allowPrograms: programs.length > 0 });
      const connection = await connectServer(settings, { purpose: 'transfer' });
      const serverDescription = await JetStreamApi.open(connection)
        .then(describeServer)
        .finally(() => connection.close());
      this.notifier.info(t('Context "{0}" connected successfully: {1}.', context, serverDescription));
    } catch (error) {
      // Show a plain warning without an action to edit the context, because the context form is still open.
      if (!isCancelled(error)) this.notifier.warn(messageOf(error), this.notifier.showLogAction());
    }
  }
}

async function describeServer(api: JetStreamApi): Promise<string> {
  const { version, serverName } = api.connection.info;
  const name = serverPublicKeyPattern.test(serverName) ? '' : ` (${serverName})`;
  return `${t('nats-server {0}', version)}${name}, ${describeAccount(await api.accountInfo())}`;
}
