import { randomInt } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const minPort = 10_000;
/** The operating system assigns ports from here on to listeners on port 0 and to outgoing connections. */
const firstEphemeralPort = 32_768;
/** A process releases older reservations, so that a long test cannot exhaust the range. */
const maxReservations = 500;

/** Shared by all processes of a test run. It is resolved at load time, because some tests change TMPDIR. */
const reservationFolder = join(tmpdir(), `test-ports-${process.getuid?.() ?? 0}`);
const reservations: string[] = [];
process.on('exit', () => release(reservations));

/**
 * Returns a non-ephemeral port that no other test of this run uses, so that a stopped server can restart at the same
 * address. Another program can still be using the port. See {@link isAddressInUse}.
 */
export function pickStablePort(): number {
  mkdirSync(reservationFolder, { recursive: true });
  for (;;) {
    const port = randomInt(minPort, firstEphemeralPort);
    const file = join(reservationFolder, String(port));
    try {
      writeFileSync(file, '', { flag: 'wx' });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') continue;
      throw error;
    }
    reservations.push(file);
    release(reservations.splice(0, Math.max(0, reservations.length - maxReservations)));
    return port;
  }
}

function release(files: readonly string[]): void {
  for (const file of files) rmSync(file, { force: true });
}

/** Returns whether an error message or log reports that an address is already in use. */
export function isAddressInUse(text: string): boolean {
  return /address already in use|EADDRINUSE/.test(text);
}
