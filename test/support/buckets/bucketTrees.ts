import { ContextStore } from '../../../src/engine';
import { BackupSets } from '../../../src/extension/services/backups/backupSets';
import { LastBackups } from '../../../src/extension/services/backups/lastBackups';
import { OpenedFolders } from '../../../src/extension/services/backups/openedFolders';
import { Buckets } from '../../../src/extension/services/buckets/buckets';
import { BucketViewState } from '../../../src/extension/services/buckets/bucketViewState';
import { EntryLists } from '../../../src/extension/services/buckets/entryList';
import { ConfigurationFolders } from '../../../src/extension/services/configuration/configurationFolders';
import { DriftTracker } from '../../../src/extension/services/configuration/drift';
import { Connections } from '../../../src/extension/services/contexts/connections';
import { ContextGuard } from '../../../src/extension/services/contexts/contextGuard';
import { Contexts } from '../../../src/extension/services/contexts/contexts';
import { ProgramConsent } from '../../../src/extension/services/contexts/programConsent';
import { ContextSecrets } from '../../../src/extension/services/contexts/secrets';
import type { Disposables } from '../../../src/extension/services/disposables';
import { RefreshRequests } from '../../../src/extension/services/refreshRequests';
import { Runner } from '../../../src/extension/services/runs/runner';
import { BackupDestinations } from '../../../src/extension/services/runs/undoFolders';
import { Settings } from '../../../src/extension/services/settings';
import { Log } from '../../../src/extension/ui/log';
import { createBackupsTree } from '../../../src/extension/views/backups/backupsView';
import { createBucketTree } from '../../../src/extension/views/buckets/bucketView';
import { ContextsTree } from '../../../src/extension/views/contexts/contextsView';
import { runtime } from '../engine/engineRun';
import { createInMemoryMemento, createSecretStorage } from '../vscode/extensionState';

/** Creates the three trees that show keys and objects, with their own services. */
export function createBucketTrees(disposables: Disposables, storage: string) {
  // Do not dispose the log. Disposing one output channel closes all channels with the same name.
  const log = new Log();
  const settings = new Settings();
  const requests = disposables.add(new RefreshRequests());
  const guard = disposables.add(new ContextGuard(settings));
  const secrets = new ContextSecrets(createSecretStorage());
  const consent = new ProgramConsent(createInMemoryMemento());
  const contexts = disposables.add(new Contexts(new ContextStore(), secrets, consent, guard, log));
  const connections = disposables.add(new Connections(contexts, guard, log));
  const openedFolders = disposables.add(new OpenedFolders(createInMemoryMemento()));
  const backupSets = disposables.add(new BackupSets(settings, openedFolders, requests));
  const runner = disposables.add(new Runner(settings, log, runtime));
  const undoFolders = new BackupDestinations(settings, backupSets, storage);
  const services = { runner, requests, contexts, connections, backupSets, undoFolders };
  const buckets = disposables.add(new Buckets(services));
  const entryLists = disposables.add(new EntryLists(buckets, requests));
  const bucketView = disposables.add(new BucketViewState(buckets, requests));
  const drift = disposables.add(
    new DriftTracker(disposables.add(new ConfigurationFolders(backupSets, createInMemoryMemento())), requests, log),
  );
  const lastBackups = disposables.add(new LastBackups(backupSets, settings, log));
  return {
    connections,
    bucketView,
    contextsTree: disposables.add(
      new ContextsTree(contexts, { connections, drift, lastBackups, entryLists }, requests),
    ),
    backupsTree: disposables.add(createBackupsTree(backupSets, entryLists)),
    bucketTree: disposables.add(createBucketTree(bucketView)),
  };
}
