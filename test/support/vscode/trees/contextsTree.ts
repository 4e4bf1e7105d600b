import { ContextStore } from '../../../../src/engine';
import { BackupSets } from '../../../../src/extension/services/backups/backupSets';
import { LastBackups } from '../../../../src/extension/services/backups/lastBackups';
import { OpenedFolders } from '../../../../src/extension/services/backups/openedFolders';
import { ConfigurationFolders } from '../../../../src/extension/services/configuration/configurationFolders';
import { DriftTracker } from '../../../../src/extension/services/configuration/drift';
import { Connections } from '../../../../src/extension/services/contexts/connections';
import { ContextGuard } from '../../../../src/extension/services/contexts/contextGuard';
import { Contexts } from '../../../../src/extension/services/contexts/contexts';
import { LiveUpdates } from '../../../../src/extension/services/contexts/liveUpdates';
import { ProgramConsent } from '../../../../src/extension/services/contexts/programConsent';
import { ContextSecrets } from '../../../../src/extension/services/contexts/secrets';
import type { Disposables } from '../../../../src/extension/services/disposables';
import { RefreshRequests } from '../../../../src/extension/services/refreshRequests';
import type { Schedules } from '../../../../src/extension/services/schedules/schedules';
import { Settings } from '../../../../src/extension/services/settings';
import { Log } from '../../../../src/extension/ui/log';
import { ContextsTree } from '../../../../src/extension/views/contexts/contextsView';
import { ExpandedRowTracker } from '../../../../src/extension/views/contexts/expandedRowTracker';
import { createInMemoryMemento, createSecretStorage } from '../extensionState';

/** The Contexts tree and the services that it depends on. */
export interface ContextsTreeFixture {
  tree: ContextsTree;
  drift: DriftTracker;
  lastBackups: LastBackups;
  /** Tracker that the test must notify of expanded and visible rows, as VS Code does. */
  openRows: ExpandedRowTracker;
}

/** Creates a Contexts tree with its own services, which are disposed with `disposables`. */
export function createContextsTree(disposables: Disposables, schedules?: Schedules): ContextsTreeFixture {
  // Do not dispose the log. Disposing one output channel closes all channels with the same name.
  const log = new Log();
  const settings = new Settings();
  const requests = disposables.add(new RefreshRequests());
  const guard = disposables.add(new ContextGuard(settings));
  const secrets = new ContextSecrets(createSecretStorage());
  const contexts = disposables.add(
    new Contexts(new ContextStore(), secrets, new ProgramConsent(createInMemoryMemento()), guard, log),
  );
  const connections = disposables.add(new Connections(contexts, guard, log));
  const sets = disposables.add(
    new BackupSets(settings, disposables.add(new OpenedFolders(createInMemoryMemento())), requests),
  );
  const drift = disposables.add(
    new DriftTracker(disposables.add(new ConfigurationFolders(sets, createInMemoryMemento())), requests, log),
  );
  const lastBackups = disposables.add(new LastBackups(sets, settings, log));
  const tree = disposables.add(
    new ContextsTree(contexts, { connections, drift, lastBackups, ...(schedules && { schedules }) }, requests),
  );
  const live = disposables.add(new LiveUpdates(contexts, connections, settings, log));
  const openRows = disposables.add(new ExpandedRowTracker(contexts, connections, live, tree.update));
  return { tree, drift, lastBackups, openRows };
}
