import { hostname } from 'node:os';
import { configureStorage } from '../engine';
import { setRemoteMachineName } from '../engine/helpers';
import './ui/displayLanguage';
import { env, ExtensionKind, type ExtensionContext } from 'vscode';
import type { JetStreamBackupApi } from './api';
import { registerTools } from './agents/registerTools';
import { OperationPrompts } from './commands/interrupted/operationPrompts';
import { createApi, registerCommands, type LoadCommands } from './commands/register';
import { trackPaletteConditions } from './commands/trackPaletteConditions';
import { createServices, type Services } from './createServices';
import { registerDraftLenses } from './editors/draftLenses';
import { registerConfigurationDocuments } from './editors/configuration/configurationDocuments';
import { registerConfigurationHovers } from './editors/configuration/configurationHovers';
import { registerConfigurationLenses } from './editors/configuration/configurationLenses';
import { registerLiveLenses } from './editors/configuration/liveLenses';
import { registerEntryPages } from './editors/entryPage';
import { registerQuantityHelp } from './editors/configuration/quantityHelp';
import { registerSchemaHelp } from './editors/configuration/schemaHelp';
import { registerPages } from './editors/registerPages';
import { protectBackupFiles } from './editors/protectBackupFiles';
import { watchStoreFolders } from './services/backups/watchStoreFolders';
import { trackMappedPaths } from './services/configuration/trackMappedPaths';
import { warnOfUnusableFolders } from './services/configuration/warnOfUnusableFolders';
import { registerRemoteFiles } from './services/documents/remoteFiles';
import { warnOfIgnoredSettings } from './services/storage/warnOfIgnoredSettings';
import { uriSchemes } from './ids';
import { registerTasks } from './tasks/registerTasks';
import { registerDocumentProvider } from './ui/documents';
import { createBackupsView } from './views/backups/backupsView';
import { createBucketView } from './views/buckets/bucketView';
import { createRecoveryView } from './views/recovery/recoveryView';
import { createContextsView } from './views/contexts/contextsView';

/** The running extension. */
export interface RunningExtension {
  api: JetStreamBackupApi;
  /** Cancels all running operations, saves the drafts, and ends the access to remote locations. */
  shutDown: () => Promise<unknown>;
}

/** Creates and registers all services, commands and views, and adds them to the extension context's subscriptions. */
export function wire(context: ExtensionContext): RunningExtension {
  if (env.remoteName !== undefined && context.extension.extensionKind === ExtensionKind.Workspace)
    setRemoteMachineName(`${hostname()} (${env.remoteName})`);
  const services = createServices(context);
  configureStorage(services.locations);
  const operations = new OperationPrompts(services);
  const loadCommands = createCommandLoader(services, operations);
  const api = createApi(loadCommands, services.log);
  const contextsView = createContextsView(services.contexts, services, services.requests);
  context.subscriptions.push(
    registerCommands(loadCommands, services, contextsView.handleStreamClick),
    trackPaletteConditions(services),
    trackMappedPaths(services.configurationFolders),
    operations.watchInterruptedOperations(),
    warnOfUnusableFolders(services.configurationFolders, services.notifier),
    warnOfIgnoredSettings(context.globalStorageUri, services.notifier),

    contextsView,
    createBackupsView(services.backupSets, services.entryLists, services.contexts),
    createBucketView(services.bucketView),
    createRecoveryView(services),

    registerConfigurationDocuments(services.liveDocuments, services.backupDocuments),
    registerRemoteFiles(),
    protectBackupFiles(services.fileContexts),
    watchStoreFolders(services.log),
    registerConfigurationLenses(services.fileContexts, services.configurationFolders),
    registerLiveLenses(services.drift),
    registerConfigurationHovers(services.configurationFolders),
    registerQuantityHelp(services.configurationFolders),
    registerSchemaHelp(services.configurationFolders, context.asAbsolutePath('media/schemas'), services.log),
    registerDraftLenses(services.drafts),
    registerPages(services),
    registerDocumentProvider(uriSchemes.report, services.reports),
    registerEntryPages(services.entryDocuments),
    registerTools(api, services),
    registerTasks(api, services),
  );
  return {
    api,
    shutDown: async () => {
      services.runningRestores.close();
      // VS Code disposes of the subscriptions without waiting, but a canceled run still needs its bucket.
      await Promise.all([services.runner.cancelAllAndWait(), services.drafts.waitUntilPersisted()]);
      configureStorage(undefined);
    },
  };
}

function createCommandLoader(services: Services, operations: OperationPrompts): LoadCommands {
  const create: LoadCommands = async () => {
    const { createCommands } = await import('./commands/index.js');
    return createCommands(services, (selection) => operations.chooseAndResolve(selection));
  };
  let loading: ReturnType<LoadCommands> | undefined;
  return () => (loading ??= create());
}
