// The demo scenario, run by the extension in VS Code: back up the account, verify, delete ORDERS, restore it and
// compare.
import { archiveLine, backupLine, fingerprintLine, restoreLine } from './figures.mjs';
import { fingerprintOf } from './fingerprint.mjs';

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
  const before = await fingerprintOf(nc, 'ORDERS');

  step(1, `Back up the account of the context "${context}" with its data (jetstream.backupAccount)`);
  const backup = /** @type {BackupResult} */ (await vscode.run('jetstream.backupAccount', { context, data: true }));
  backup.streams.forEach((stream) => print(backupLine(stream)));
  print(`backed up ${backup.streams.length} streams in ${backup.seconds.toFixed(2)} s to ${backup.directory}`);
  const source = backup.directory;
  if (source === undefined || !backup.streams.every(({ outcome }) => outcome === 'backedUp')) return false;

  step(2, 'Verify the backup without the server (jetstream.verifyBackup)');
  const verified = /** @type {VerifyResult} */ (await vscode.run('jetstream.verifyBackup', { source }));
  verified.archives.forEach((archive) => print(archiveLine(archive)));
  print(verified.whole ? 'the backup is intact' : 'the backup is DAMAGED');
  if (!verified.whole) return false;

  step(3, 'Delete the stream ORDERS');
  const manager = await nc.jetstreamManager();
  await manager.streams.delete('ORDERS');
  print(`the server now has ${(await manager.streams.list().next()).map(({ config }) => config.name).join(', ')}`);

  step(4, 'Restore ORDERS from the backup (jetstream.restoreStream)');
  const options = { context, source, streams: ['ORDERS'] };
  const restore = /** @type {RestoreResult} */ (await vscode.run('jetstream.restoreStream', options));
  restore.streams.forEach((stream) => print(restoreLine(stream)));
  print(`finished in ${restore.seconds.toFixed(2)} s`);
  if (!restore.streams.every(({ outcome }) => outcome === 'restored')) return false;

  step(5, 'Read every message of ORDERS and compare it with the original');
  return compare(before, await fingerprintOf(nc, 'ORDERS'));
}

/**
 * @param {import('./fingerprint.mjs').Fingerprint} before
 * @param {import('./fingerprint.mjs').Fingerprint} after
 */
function compare(before, after) {
  for (const [when, stream] of /** @type {const} */ ([
    ['before', before],
    ['after', after],
  ])) {
    print(`${when}: ${fingerprintLine(stream)}`);
    stream.consumers.forEach((consumer) => print(`        ${consumer}`));
  }
  const same = JSON.stringify(before) === JSON.stringify(after);
  print(same ? 'identical: messages, headers, sequences, times, consumers and their positions' : 'DIFFERENT');
  return same;
}

/**
 * @param {number} number
 * @param {string} text
 */
function step(number, text) {
  console.log(`\n${number}. ${text}`);
}

/** @param {string} text */
function print(text) {
  console.log(`   ${text}`);
}
