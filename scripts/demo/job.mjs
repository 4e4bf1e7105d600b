// The demo scenario, run by the extension in VS Code: back up the account, verify, delete ORDERS, restore it and
// compare.
import { formatArchiveLine, formatBackupLine, formatFingerprintLine, formatRestoreLine } from './figures.mjs';
import { readStreamFingerprint } from './fingerprint.mjs';

/**
 * @typedef {import('../../src/engine/results/runResults.js').BackupResult} BackupResult
 * @typedef {import('../../src/engine/results/runResults.js').VerifyResult} VerifyResult
 * @typedef {import('../../src/engine/results/runResults.js').RestoreResult} RestoreResult
 */

/**
 * @param {import('./link.mjs').Vscode} vscode
 * @param {import('nats').NatsConnection} nc
 * @param {string} context Name of the NATS context.
 * @returns {Promise<boolean>} Whether the restored stream is identical to the original.
 */
export async function runDemoScenario(vscode, nc, context) {
  const before = await readStreamFingerprint(nc, 'ORDERS');

  printStepHeading(1, `Back up the account of the context "${context}" with its data (jetstream.backupAccount)`);
  const backup = /** @type {BackupResult} */ (await vscode.run('jetstream.backupAccount', { context, data: true }));
  backup.streams.forEach((stream) => print(formatBackupLine(stream)));
  print(`backed up ${backup.streams.length} streams in ${backup.seconds.toFixed(2)} s to ${backup.directory}`);
  const source = backup.directory;
  if (source === undefined || !backup.streams.every(({ outcome }) => outcome === 'backedUp')) return false;

  printStepHeading(2, 'Verify the backup without the server (jetstream.verifyBackup)');
  const verified = /** @type {VerifyResult} */ (await vscode.run('jetstream.verifyBackup', { source }));
  verified.archives.forEach((archive) => print(formatArchiveLine(archive)));
  print(verified.whole ? 'the backup is intact' : 'the backup is DAMAGED');
  if (!verified.whole) return false;

  printStepHeading(3, 'Delete the stream ORDERS');
  const manager = await nc.jetstreamManager();
  await manager.streams.delete('ORDERS');
  print(`the server now has ${(await manager.streams.list().next()).map(({ config }) => config.name).join(', ')}`);

  printStepHeading(4, 'Restore ORDERS from the backup (jetstream.restoreStream)');
  const options = { context, source, streams: ['ORDERS'] };
  const restore = /** @type {RestoreResult} */ (await vscode.run('jetstream.restoreStream', options));
  restore.streams.forEach((stream) => print(formatRestoreLine(stream)));
  print(`finished in ${restore.seconds.toFixed(2)} s`);
  if (!restore.streams.every(({ outcome }) => outcome === 'restored')) return false;

  printStepHeading(5, 'Read every message of ORDERS and compare it with the original');
  return compareFingerprints(before, await readStreamFingerprint(nc, 'ORDERS'));
}

/**
 * @param {import('./fingerprint.mjs').Fingerprint} before
 * @param {import('./fingerprint.mjs').Fingerprint} after
 */
function compareFingerprints(before, after) {
  for (const [when, stream] of /** @type {const} */ ([
    ['before', before],
    ['after', after],
  ])) {
    print(`${when}: ${formatFingerprintLine(stream)}`);
    stream.consumers.forEach((consumer) => print(`        ${consumer}`));
  }
  const isIdentical = JSON.stringify(before) === JSON.stringify(after);
  print(isIdentical ? 'identical: messages, headers, sequences, times, consumers and their positions' : 'DIFFERENT');
  return isIdentical;
}

/**
 * @param {number} number
 * @param {string} text
 */
function printStepHeading(number, text) {
  console.log(`\n${number}. ${text}`);
}

/** @param {string} text */
function print(text) {
  console.log(`   ${text}`);
}
