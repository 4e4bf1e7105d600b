import { basename } from 'node:path';
import { isBackupError, isCancelled, toBackupError, type LocationTestResult } from '../../../engine';
import { escapeInvisible, parseMessagePosition, withAsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { signalOf } from '../../services/runs/cancellation';
import { readSchedules } from '../../services/schedules/scheduleSetting';
import { findLocation, readLocations, type RemoteLocation } from '../../services/storage/locationSetting';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type NotificationAction } from '../../ui/notify';
import { withCancelableIndicator } from '../../ui/progress';
import { confirm, pickIfSeveral, pickOne, runPromptSteps } from '../../ui/questions/ask';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import { chooseFolder, showModal } from '../../ui/questions/dialogs';
import type { Selection } from '../options/selection';
import { canReceiveBackups } from './folderLocations';
import { LocationForm } from './locationForm';

export type LocationServices = Pick<Services, 'locations' | 'backupSets' | 'notifier' | 'log'>;

/** Prompts that add backup locations, and that change and remove remote ones. */
export class LocationPrompts {
  constructor(private readonly services: LocationServices) {}

  async add(): Promise<void> {
    const add = await pickOne(t('Add Backup Location'), t('Where are the backups kept?'), [
      { label: t('Folder…'), detail: t('On this computer, an external disk or a network share.'), value: 'folder' },
      { label: t('Bucket…'), detail: t('In Amazon S3 or a compatible service.'), value: 'bucket' },
    ]);
    if (add === 'folder') await this.addFolder();
    else if (add === 'bucket') await this.addBucket();
  }

  async updateCredentials(selection: Selection): Promise<void> {
    if (readLocations().length === 0) return await this.addBucket();
    const location = await chooseRemoteLocation(selection, t('Update the credentials of which location?'));
    if (location !== undefined) await this.testAndSave(location.url, new LocationForm(location));
  }

  async remove(selection: Selection): Promise<void> {
    if (readLocations().length === 0) return this.reportNoBuckets();
    const { url } = (await chooseRemoteLocation(selection, t('Remove which location?'))) ?? {};
    if (url === undefined) return;
    const scheduled = readSchedules().schedules.filter(({ directory }) => findLocation(directory)?.url === url);
    const contexts = joinNames(scheduled.map(({ context }) => escapeInvisible(context)));
    const detail = [
      t('No backups are deleted. VS Code forgets the location and its access keys.'),
      ...(contexts === '' ? [] : [t('Scheduled backups of {0} will fail until you change their location.', contexts)]),
    ];
    if (await confirm(t('Remove the backup location {0}?', url), detail.join('\n\n'), t('Remove')))
      await this.services.locations.remove(url);
  }

  /** Adds a read-only row with the object versions that were current at a time, until the window is closed. */
  async showAsOf(selection: Selection): Promise<void> {
    if (readLocations().length === 0) return this.reportNoBuckets();
    const { url } = (await chooseRemoteLocation(selection, t('Show which location?'))) ?? {};
    if (url === undefined) return;
    let time: number | undefined;
    await runPromptSteps(t('Show {0} as of a Time', url), () => [
      {
        kind: 'text',
        prompt: t('Choose a time before the backups were deleted or overwritten. The bucket must have versioning.'),
        placeholder: t('A local time such as 10:00 or 2026-12-23 10:00:30'),
        validate: (text) =>
          parsePastTime(text) === undefined ? t('Enter a past time such as 2026-12-23 10:00.') : undefined,
        apply: (text) => (time = parsePastTime(text)),
      },
    ]);
    if (time === undefined) return;
    this.services.backupSets.show(await this.services.backupSets.openFolder(withAsOf(url, time)));
  }

  private async addFolder(): Promise<void> {
    const { backupSets, notifier } = this.services;
    const chosen = await chooseFolder(t('Select a folder for backups, or one that has backups'), t('Add Location'));
    if (chosen === undefined) return;
    const folder = await backupSets.openFolder(chosen);
    backupSets.show(folder);
    if (await canReceiveBackups(backupSets, folder))
      notifier.info(t('Added {0} as a backup location of this workspace.', basename(folder)), createScheduleAction());
    else
      notifier.info(
        t(
          'Added {0} to the Backups view. It cannot receive backups, because it is read-only, a backup, or the folder of a context.',
          basename(folder),
        ),
      );
  }

  private async addBucket(): Promise<void> {
    await this.testAndSave(t('Add Backup Location'), new LocationForm());
  }

  private reportNoBuckets(): void {
    const add = createCommandAction(t('Add Backup Location…'), 'addBackupLocation');
    this.services.notifier.info(t('You have no remote backup locations.'), add);
  }

  /** Shows the form until the connection test passes or the user cancels. Saves only a location that passed. */
  private async testAndSave(title: string, form: LocationForm): Promise<void> {
    const changeCredentials = t('Change Credentials…');
    const changeSettings = t('Change Settings…');
    let steps = () => form.steps(false);
    while (await runPromptSteps(title, steps)) {
      endBackNavigation();
      const { location, credentials } = form;
      const result = await this.test(form).catch(toBackupError);
      if (!isBackupError(result)) {
        await this.services.locations.save(location, credentials);
        return this.reportSaved(location.url, result);
      }
      if (isCancelled(result)) return;
      this.services.log.error(location.url, result);
      const question = t('The connection test of {0} failed. Nothing was saved.', location.url);
      const buttons = result.code === 'storageDenied' ? [changeCredentials, changeSettings] : [changeSettings];
      const answer = await showModal('warning', question, escapeInvisible(result.message), ...buttons);
      if (answer === undefined) return;
      steps = () => (answer === changeCredentials ? form.credentialSteps() : form.steps(true));
    }
  }

  private async test({ location, credentials }: LocationForm): Promise<LocationTestResult> {
    const approve = (command: string) => confirmProgram(location.url, command);
    return await withCancelableIndicator(t('Testing the connection to {0}', location.url), (token) =>
      this.services.locations.test(location, credentials, approve, signalOf(token)),
    );
  }

  private reportSaved(url: string, { writeError, deleteError }: LocationTestResult): void {
    const { backupSets, notifier } = this.services;
    backupSets.show(url);
    const update = createCommandAction(t('Update Credentials…'), 'updateLocationCredentials', { path: url });
    if (writeError !== undefined)
      notifier.warn(
        t('Saved {0}, but the write test failed, so backups there will fail. {1}', url, writeError.message),
        update,
      );
    else if (deleteError !== undefined)
      notifier.warn(
        t('Saved {0} for backups, but the delete test failed, so pruning will fail. {1}', url, deleteError.message),
        update,
      );
    else notifier.info(t('Connected to {0} and saved the location.', url), createScheduleAction());
  }
}

function createScheduleAction(): NotificationAction {
  return createCommandAction(t('Schedule Backups…'), 'scheduleBackups');
}

/** Returns a time that the user typed in milliseconds since 1970, or undefined if it is invalid or in the future. */
function parsePastTime(text: string): number | undefined {
  const position = parseMessagePosition(text.trim());
  const time = position !== undefined && 'time' in position ? Date.parse(position.time) : Infinity;
  return time <= Date.now() ? time : undefined;
}

async function confirmProgram(url: string, command: string): Promise<boolean> {
  const question = t('Allow {0} to run a program to read its credentials?', url);
  const consentNote = t('You will be asked again only if the programs or their arguments change.');
  return await confirm(question, `${escapeInvisible(command)}\n\n${consentNote}`, t('Allow'));
}

/** Returns the location of the selected row, or the only location, or prompts for one. */
async function chooseRemoteLocation({ paths }: Selection, question: string): Promise<RemoteLocation | undefined> {
  const selected = findLocation(paths[0] ?? '');
  const choices = readLocations().map((location) => ({ label: location.url, value: location }));
  return selected ?? (await pickIfSeveral(t('Backup Location'), question, choices));
}
