import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { root } from '../launch.mjs';

/**
 * Starts a relay that adds `roundTripMs` of latency to a server, and returns the URL to connect to.
 * @param {string} url URL of a server on this machine.
 * @param {number} roundTripMs
 * @returns {Promise<{ url: string, stop: () => void }>}
 */
export async function startRelay(url, roundTripMs) {
  if (roundTripMs === 0) return { url, stop: () => undefined };
  const relay = fork(join(root, 'scripts', 'bench', 'relay.mjs'), [new URL(url).port, String(roundTripMs)]);
  const [address] = /** @type {[import('node:net').AddressInfo]} */ (await once(relay, 'message'));
  return { url: `nats://127.0.0.1:${address.port}`, stop: () => void relay.kill() };
}
