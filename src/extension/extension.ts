import './ui/displayLanguage';
import type { ExtensionContext } from 'vscode';
import type { JetStreamBackupApi } from './api';
import { registerTools } from './agents/registerTools';
import { createCommands } from './commands';
import { createVerbs, registerCommands } from './commands/register';
import { createServices, type Services } from './createServices';
import { registerDraftLenses } from './editors/draftLenses';
import { registerConfigurationDocuments } from './editors/configurationDocuments';
import { registerConfigurationHovers } from './editors/configurationHovers';
import { registerConfigurationLenses } from './editors/configurationLenses';
import { registerMessagePages } from './editors/messagesPage';
import { registerPlanPages } from './editors/planPage';
import { registerResultPages } from './editors/resultPage';
import { registerRunbookPages } from './editors/runbookPage';
import { keepSavedFiles } from './editors/savedFiles';
import { registerTasks } from './tasks/registerTasks';
import { createBackupsView } from './views/backups/backupsView';
import { createRecoveryView } from './views/recovery/recoveryView';
import { createContextsView } from './views/contexts/contextsView';

let ending: Pick<Services, 'runner' | 'drafts'> | undefined;

/** Builds and wires; everything that is built belongs to the context's subscriptions. */
export function activate(context: ExtensionContext): JetStreamBackupApi {
  const services = createServices(context);
  ending = services;
  const { table, rows } = createCommands(services);
  const verbs = createVerbs(table, services.log);
  context.subscriptions.push(
    registerCommands(table, rows, services),

    createContextsView(services.contexts, services, services.requests),
    createBackupsView(services.backupSets),
    createRecoveryView(services),

    registerConfigurationDocuments(services.liveDocuments, services.backupDocuments),
    keepSavedFiles(services.fileContexts),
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
  return verbs;
}

/** A window that closes or is loaded anew ends its runs as a cancel does. VS Code waits for that for 5 s. */
export async function deactivate(): Promise<void> {
  await Promise.all([ending?.runner.end(), ending?.drafts.kept()]);
}
