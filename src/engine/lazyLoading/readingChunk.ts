/** The operations that back up, verify, compare and assess. Only `operations.ts` imports this file. */
export { backup } from '../jobs/backup/backup';
export { backupAccounts } from '../jobs/backup/backup';
export { backupConfiguration } from '../jobs/configuration/backupConfiguration';
export { compareBackups } from '../jobs/configuration/compare/compareBackups';
export { compareConfiguration } from '../jobs/configuration/compare/compareLive';
export { checkEarlierBackup } from '../jobs/messages/checkEarlierBackup';
export { exportMessages } from '../jobs/messages/exportMessages';
export { planServerRemoval } from '../jobs/recovery/peers/planServerRemoval';
export { assessRecovery } from '../jobs/recovery/risks/assessRecovery';
export { previewBackup } from '../jobs/unattended/schedule/previewBackup';
export { runBackupJob } from '../jobs/unattended/schedule/runBackupJob';
export { verifyBackup } from '../jobs/sets/verify/verify';
