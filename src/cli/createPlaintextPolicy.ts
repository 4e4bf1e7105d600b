import { identifySource, type PlaintextPolicy } from '../engine';
import { findBackupLocation, findSafetyLocation } from './locations';
import type { Invocation } from './readArguments';

/** Creates the policy that allows unencrypted messages only with `--no-encryption`. */
export function createPlaintextPolicy(invocation: Invocation): PlaintextPolicy {
  return {
    listLocations: () => listKnownLocations(invocation),
    isAllowed: () => invocation.flags['no-encryption'] === true,
    advise: (purpose) =>
      purpose === 'safetyBackup'
        ? 'Specify the private key with --identity, or add --no-encryption.'
        : 'Specify the public keys with --recipient or --recipients-file, or add --no-encryption.',
  };
}

async function listKnownLocations(invocation: Invocation): Promise<string[]> {
  const { command, directory, source } = invocation;
  if (command === 'backup' || command === 'salvage') return [directory];
  const identified = source === undefined ? undefined : await identifySource(source);
  // Without flags, this is the location of the source.
  const sourceLocation = findBackupLocation({ ...invocation, flags: {} }, identified);
  return [directory, sourceLocation, findSafetyLocation(invocation, identified)];
}
