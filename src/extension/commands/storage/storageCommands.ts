import type { CommandNameIn } from '../../commandSpecs';
import type { EncryptionKeys } from '../../services/storage/encryptionKeys';
import { t } from '../../ui/l10n';
import type { RowCommand } from '../options/command';
import { forgetPrivateKeys, promptForPrivateKey, setUpEncryption } from './encryptionPrompts';
import { LocationPrompts, type LocationServices } from './locationPrompts';

/** Creates the commands that manage remote locations and encryption keys. */
export function createStorageCommands(
  services: LocationServices & { keys: EncryptionKeys },
): Readonly<Record<CommandNameIn<'storage'>, RowCommand>> {
  const { keys, backupSets, notifier } = services;
  const locations = new LocationPrompts(services);
  return {
    addBackupLocation: () => locations.add(),
    updateLocationCredentials: (selection) => locations.updateCredentials(selection),
    removeBackupLocation: (selection) => locations.remove(selection),
    showLocationAsOf: (selection) => locations.showAsOf(selection),
    setUpEncryption: () => setUpEncryption(keys, backupSets, notifier),
    addPrivateKey: async () => {
      if (await promptForPrivateKey(keys)) notifier.info(t("The private key is saved in VS Code's secret storage."));
    },
    forgetPrivateKeys: () => forgetPrivateKeys(keys, notifier),
  };
}
