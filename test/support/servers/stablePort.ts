import { randomInt } from 'node:crypto';

/**
 * Bounds of the range from which test ports are picked. The range ends at 32768, where the operating system starts
 * assigning ports to listeners on port 0 and to outgoing connections.
 */
const [minPort, firstEphemeralPort] = [10_000, 32_768];

/**
 * Returns a random non-ephemeral port, so that a stopped server can restart at the same address. Another test may pick
 * the same port, so the caller must be prepared to retry. See {@link isAddressInUse}.
 */
export function pickStablePort(): number {
  return randomInt(minPort, firstEphemeralPort);
}

/** Returns whether an error message or log reports that an address is already in use. */
export function isAddressInUse(text: string): boolean {
  return /address already in use|EADDRINUSE/.test(text);
}
