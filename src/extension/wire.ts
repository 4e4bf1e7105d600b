import './ui/displayLanguage';
import type { ExtensionContext } from 'vscode';
import type { JetStreamBackupApi } from './api';
import { registerTools } from './agents/registerTools';
import { createCommands } from './commands';
import { OperationPrompts } from './commands/operations/operationPrompts';
import { createApi, registerCommands } from './commands/register';
import { createServices } from './createServices';
import { registerDraftLenses } from './editors/draftLenses';
import { registerConfigurationDocuments } from './editors/configurationDocuments';
import { registerConfigurationHovers } from './editors/configurationHovers';
import { registerConfigurationLenses } from './editors/configurationLenses';
import { registerMessagePages } from './editors/messagesPage';
import { registerPlanPages } from './editors/planPage';
import { registerResultPages } from './editors/resultPage';
import { registerRunbookPages } from './editors/runbookPage';
import { protectBackupFiles } from './editors/protectBackupFiles';
import { registerTasks } from './tasks/registerTasks';
import { createBackupsView } from './views/backups/backupsView';
import { createRecoveryView } from './views/recovery/recoveryView';
import { createContextsView } from './views/contexts/contextsView';

/** The running extension. */
export interface Wired {
  api: JetStreamBackupApi;
  /** Cancels all running operations and saves the drafts. */
  end: () => Promise<unknown>;
}

/** Creates and registers all services, commands and views, and adds them to the extension context's subscriptions. */
export function wire(context: ExtensionContext): Wired {
  const services = createServices(context);
  const { table, rows } = createCommands(services);
  const verbs = createApi(table, services.log);
  const operations = new OperationPrompts(services);
  context.subscriptions.push(
    registerCommands(table, { ...rows, resolveOperation: (selection) => operations.choose(selection) }, services),
    operations.announce(),

    createContextsView(services.contexts, services, services.requests),
    createBackupsView(services.backupSets),
    createRecoveryView(services),

    registerConfigurationDocuments(services.liveDocuments, services.backupDocuments),
    protectBackupFiles(services.fileContexts),
    registerConfigurationLenses(services.fileContexts),
    registerConfigurationHovers(),
    registerDraftLenses(services.drafts),
    registerPlanPages(services.plans),
    registerResultPages(services.pages),
    registerMessagePages(services.messages),
    registerRunbookPages(services.runbooks),
    registerTools(verbs, services),
    registerTasks(verbs, services),
  );
  return { api: verbs, end: () => Promise.all([services.runner.cancelAllAndWait(), services.drafts.kept()]) };
}
