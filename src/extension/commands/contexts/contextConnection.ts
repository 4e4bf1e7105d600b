import {
  BackupError,
  connectServer,
  listCredentialCommands,
  JetStreamApi,
  resolveContext,
  serverLabelOf,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { viewIds } from '../../ids';
import { signalOf } from '../../services/runs/cancellation';
import { confirm } from '../../ui/questions/ask';
import { describeAccount } from '../../ui/texts/describeAccount';
import { t } from '../../ui/l10n';
import { withCancelableIndicator, withViewProgress } from '../../ui/progress';
import type { ContextDraft } from './contextDraft';

/** Prompts and notifications for connecting to a context. */
export class ContextConnectionPrompts {
  constructor(private readonly services: Pick<Services, 'contexts' | 'connections' | 'notifier'>) {}

  /**
   * Asks the user whether a context may run its credential programs, unless it has none or they are already allowed.
   *
   * @returns Whether the context may connect.
   */
  async allowPrograms(context: string): Promise<boolean> {
    const programs = await this.services.contexts.programsToAllow(context);
    if (programs.length === 0) return true;
    if (!(await confirmPrograms(context, programs))) return false;
    await this.services.contexts.consent.allow(this.services.contexts.store.path(context), programs);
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
    await this.services.connections.use(context, () => Promise.resolve());
    return true;
  }

  /** Connects to a context and shows the server and account details, or the reason for the failure. */
  async test(context: string): Promise<void> {
    try {
      if (!(await this.allowPrograms(context))) return;
      const serverDescription = await withViewProgress(viewIds.contexts, () =>
        this.services.connections.use(context, describeServer),
      );
      this.services.notifier.info(t('Context "{0}" works: {1}.', context, serverDescription));
    } catch (error) {
      this.services.notifier.error(t('testing context {0}', context), error, {
        title: t('Retry'),
        run: () => this.test(context),
      });
    }
  }

  /**
   * Connects with the settings of a draft, and returns a description of the server and the account. Stores nothing:
   * consent for credential programs is recorded in the draft.
   *
   * @throws BackupError if the test fails, and `cancelled` if the user cancels it or does not allow a program.
   */
  async testDraft(draft: ContextDraft): Promise<string> {
    const { name, allowedPrograms } = draft;
    const { file, kept: storedSecrets } = draft.buildFileAndSecrets();
    const fields = { ...file, ...storedSecrets };
    const programs = listCredentialCommands(fields);
    const newPrograms = programs.filter((program) => !allowedPrograms.has(program));
    if (!this.services.contexts.consent.isAllowed(this.services.contexts.store.path(name), newPrograms)) {
      if (!(await confirmPrograms(name, programs)))
        throw new BackupError('cancelled', t('The credentials cannot be read unless you allow the program.'));
      for (const program of programs) allowedPrograms.add(program);
    }
    return await withCancelableIndicator(t('Testing the connection to {0}', name), async (token) => {
      const signal = signalOf(token);
      const settings = await resolveContext(name, fields, { allowPrograms: programs.length > 0, signal });
      const connection = await connectServer(settings, { purpose: 'transfer', signal });
      return await JetStreamApi.open(connection)
        .then(describeServer)
        .finally(() => connection.close());
    });
  }
}

async function confirmPrograms(context: string, programs: readonly string[]): Promise<boolean> {
  const question =
    programs.length === 1
      ? t('Allow context "{0}" to run a program to read its credentials?', context)
      : t('Allow context "{0}" to run programs to read its credentials?', context);
  const consentNote = t('You will be asked again only if the programs or their arguments change.');
  const detail = `${programs.map(escapeInvisible).join('\n')}\n\n${consentNote}`;
  return await confirm(question, detail, t('Allow'));
}

async function describeServer(api: JetStreamApi): Promise<string> {
  const { version, serverName } = api.connection.info;
  const name = serverLabelOf(serverName, '') && ` (${serverName})`;
  return `${t('nats-server {0}', version)}${name}, ${describeAccount(await api.accountInfo())}`;
}
