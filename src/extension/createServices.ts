import { join } from 'node:path';
import { workspace, type ExtensionContext } from 'vscode';
import { ContextStore, WorkerThreads } from '../engine';
import { BackupSets } from './services/backups/backupSets';
import { DataLosses } from './services/backups/dataLosses';
import { Drills } from './services/backups/drills';
import { BackupVerifier } from './services/backups/verifier';
import { BackupSetManager } from './services/backups/backupSetManager';
import { LastBackups } from './services/backups/lastBackups';
import { OpenedFolders } from './services/backups/openedFolders';
import { Buckets } from './services/buckets/buckets';
import { BucketViewState } from './services/buckets/bucketViewState';
import { EntryDocuments } from './services/buckets/entryDocuments';
import { EntryLists } from './services/buckets/entryList';
import { Comparisons } from './services/configuration/comparisons';
import { ConfigurationFolders } from './services/configuration/configurationFolders';
import { FileContexts } from './services/configuration/fileContexts';
import { Configurations } from './services/configuration/configurations';
import { Peers } from './services/recovery/peers';
import { Recoveries } from './services/recovery/recoveries';
import { Resets } from './services/recovery/resets';
import { Runbooks } from './services/recovery/runbooks';
import { DriftTracker } from './services/configuration/drift';
import { Connections } from './services/contexts/connections';
import { ContextGuard } from './services/contexts/contextGuard';
import { Contexts } from './services/contexts/contexts';
import { LiveUpdates } from './services/contexts/liveUpdates';
import { ContextSecrets } from './services/contexts/secrets';
import { ProgramConsent } from './services/contexts/programConsent';
import { BackupDocuments } from './services/documents/backupDocuments';
import { Drafts } from './services/documents/drafts';
import { PersistentText } from './services/documents/persistentText';
import { LiveDocuments } from './services/documents/liveDocuments';
import { MessagePages } from './services/documents/messagePages';
import { PlanPages } from './services/documents/planPages';
import { ResultPages } from './services/documents/resultPages';
import { RefreshRequests } from './services/refreshRequests';
import { RecoveryRefresher } from './services/recovery/recoveryRefresher';
import { RestoreCleanUps } from './services/recovery/restoreCleanUps';
import { ContextAccess } from './services/runs/contextAccess';
import { createPlaintextPolicy } from './services/runs/createPlaintextPolicy';
import { FailedRestores } from './services/runs/failedRestores';
import { MessagePageReader } from './services/runs/messagePageReader';
import { Operations } from './services/runs/operations';
import { Promotions } from './services/runs/promotions';
import { Runner } from './services/runs/runner';
import { RunningRestores } from './services/runs/runningRestores';
import { Transfers } from './services/runs/transfers';
import { BackupDestinations } from './services/runs/undoFolders';
import { Schedules } from './services/schedules/schedules';
import { Settings } from './services/settings';
import { CachedSecrets } from './services/storage/cachedSecrets';
import { EncryptionKeys } from './services/storage/encryptionKeys';
import { RemoteLocations } from './services/storage/remoteLocations';
import { t } from './ui/l10n';
import { Log } from './ui/log';
import { MarkdownReports } from './ui/markdownReports';
import { Notifier } from './ui/notify';

/** All services that live as long as the window. Each command, view and editor picks those that it needs. */
export interface Services {
  runningRestores: RunningRestores;
  backupSets: BackupSets;
  buckets: Buckets;
  bucketView: BucketViewState;
  entryDocuments: EntryDocuments;
  verifier: BackupVerifier;
  drills: Drills;
  setManager: BackupSetManager;
  log: Log;
  notifier: Notifier;
  requests: RefreshRequests;
  runner: Runner;
  transfers: Transfers;
  undoFolders: BackupDestinations;
  promotions: Promotions;
  recoveries: Recoveries;
  followedRecovery: RecoveryRefresher;
  reports: MarkdownReports;
  runbooks: Runbooks;
  resets: Resets;
  losses: DataLosses;
  schedules: Schedules;
  restoreCleanUps: RestoreCleanUps;
  peers: Peers;
  settings: Settings;
  pages: ResultPages;
  messages: MessagePages;
  access: ContextAccess;
  guard: ContextGuard;
  contexts: Contexts;
  connections: Connections;
  comparisons: Comparisons;
  configurationFolders: ConfigurationFolders;
  fileContexts: FileContexts;
  configurations: Configurations;
  plans: PlanPages;
  drafts: Drafts;
  locations: RemoteLocations;
  keys: EncryptionKeys;
  backupDocuments: BackupDocuments;
  drift: DriftTracker;
  entryLists: EntryLists;
  lastBackups: LastBackups;
  live: LiveUpdates;
  liveDocuments: LiveDocuments;
  operations: Operations;
}

/**
 * Creates all services and injects their dependencies. Services that hold resources are added to the extension
 * context's subscriptions.
 */
export function createServices(context: ExtensionContext): Services {
  const log = new Log();
  const notifier = new Notifier(log);
  const requests = new RefreshRequests();
  const settings = new Settings();
  const workerFile = join(context.extensionPath, 'dist', 'worker.js');
  const { version } = context.extension.packageJSON as { version: string };
  const threads = new WorkerThreads(workerFile);

  const consent = new ProgramConsent(context.globalState);
  const cachedSecrets = new CachedSecrets(context.secrets);
  const locations = new RemoteLocations(workerFile, cachedSecrets, consent, requests);
  const keys = new EncryptionKeys(threads, cachedSecrets, requests, log);
  const runner = new Runner(settings, log, { threads, keyring: keys }, () => createPlaintextPolicy(undoFolders));
  context.subscriptions.push(cachedSecrets);

  const secrets = new ContextSecrets(context.secrets);
  const guard = new ContextGuard(settings);
  const contexts = new Contexts(new ContextStore(), secrets, consent, guard, log);
  const settingsOf = (name: string) => contexts.settingsOf(name);
  const connections = new Connections(contexts, guard, log);
  const live = new LiveUpdates(contexts, connections, settings, log);
  const access = new ContextAccess(contexts, connections);

  // Use the global state in a window without a folder, because its workspace state is lost when the window closes.
  const isEmptyWindow = workspace.workspaceFolders === undefined;
  const openedFolders = new OpenedFolders(isEmptyWindow ? context.globalState : context.workspaceState);
  const backupSets = new BackupSets(settings, openedFolders, requests);
  const undoFolders = new BackupDestinations(settings, backupSets, context.globalStorageUri.fsPath);
  const failedRestores = new FailedRestores(context.globalState);
  const runningRestores = new RunningRestores(
    context.workspaceState,
    join(context.globalStorageUri.fsPath, 'restore-progress'),
  );
  const transfers = new Transfers(
    settings,
    runner,
    requests,
    settingsOf,
    version,
    undoFolders,
    failedRestores,
    runningRestores,
  );
  const operations = new Operations(transfers, runner, requests, settingsOf, undoFolders, connections);
  const verifier = new BackupVerifier(settings, runner, backupSets);

  const recoveries = new Recoveries(runner, settingsOf, backupSets, settings, failedRestores, transfers, undoFolders);
  const runbooks = new Runbooks(recoveries, requests);
  const recoveryLiveUpdates = new LiveUpdates(contexts, connections, settings, log);
  const followedRecovery = new RecoveryRefresher(recoveries, contexts, recoveryLiveUpdates);
  const restoreCleanUps = new RestoreCleanUps(runner, requests, settingsOf, failedRestores, settings);
  const peers = new Peers(runner, requests, settingsOf, recoveries, settings);
  const setManager = new BackupSetManager(backupSets, runner, undoFolders);

  const pages = new ResultPages((name, stream) => access.readRestoredStream(name, stream));
  const messageReading = new MessagePageReader(access, runner);
  const messages = new MessagePages((of, query, token) => messageReading.read(of, query, token), requests);
  const plans = new PlanPages();
  const liveDocuments = new LiveDocuments(connections, requests);
  const backupDocuments = new BackupDocuments();

  const buckets = new Buckets({ runner, requests, contexts, connections, backupSets, undoFolders });
  const entryLists = new EntryLists(buckets, requests);
  const bucketView = new BucketViewState(buckets, requests);
  const entryDocuments = new EntryDocuments(buckets, requests);

  const configurationFolders = new ConfigurationFolders(backupSets, context.workspaceState);
  const configurations = new Configurations(
    runner,
    requests,
    settingsOf,
    transfers,
    undoFolders,
    settings,
    backupSets,
    configurationFolders,
  );
  const promotions = new Promotions(runner, transfers, settingsOf, context.globalState, (name) =>
    configurations.folderOf(name),
  );
  // Fall back to the global storage folder, which all windows without a workspace folder share.
  const { fsPath: storagePath } = context.storageUri ?? context.globalStorageUri;
  const drafts = new Drafts(
    new PersistentText(join(storagePath, 'drafts.json'), (error) => log.error(t('Could not save drafts'), error)),
  );
  const comparisons = new Comparisons(runner, settingsOf, liveDocuments, backupDocuments, configurationFolders);
  const fileContexts = new FileContexts(contexts, backupSets, configurationFolders);
  const drift = new DriftTracker(configurationFolders, requests, log);
  const lastBackups = new LastBackups(backupSets, settings, log);
  const losses = new DataLosses({
    contexts,
    connections,
    backupSets,
    lastBackups,
    transfers,
    operations,
    requests,
    notifier,
    log,
  });
  const scheduleFolder = join(context.globalStorageUri.fsPath, 'schedules');
  const schedules = new Schedules(
    { contexts, transfers, undoFolders, runner, notifier, log },
    requests,
    scheduleFolder,
  );

  context.subscriptions.push(liveDocuments, log, requests, runner, contexts, connections, pages, plans, drafts, live);
  context.subscriptions.push(followedRecovery, recoveryLiveUpdates, messages, messageReading, schedules, operations);
  context.subscriptions.push(recoveries, runbooks, guard, fileContexts, drift, lastBackups, openedFolders, backupSets);
  context.subscriptions.push(buckets, entryLists, bucketView, entryDocuments, comparisons, losses);
  context.subscriptions.push(configurationFolders);
  return {
    runningRestores,
    buckets,
    entryLists,
    bucketView,
    entryDocuments,
    locations,
    keys,
    log,
    messages,
    operations,
    notifier,
    requests,
    runner,
    guard,
    contexts,
    connections,
    access,
    pages,
    plans,
    liveDocuments,
    backupDocuments,
    settings,
    recoveries,
    followedRecovery,
    runbooks,
    reports: new MarkdownReports(),
    resets: new Resets(recoveries, backupSets, requests),
    restoreCleanUps,
    peers,
    transfers,
    undoFolders,
    promotions,
    backupSets,
    setManager,
    verifier,
    drills: new Drills(settings, runner, requests, version),
    configurations,
    configurationFolders,
    drafts,
    comparisons,
    fileContexts,
    drift,
    lastBackups,
    losses,
    live,
    schedules,
  };
}
