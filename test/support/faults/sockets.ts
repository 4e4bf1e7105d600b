import { Socket } from 'node:net';
import { createSystemError } from './injectFault';
import { matchFault } from './plan';
import { wrapMethod } from './wrapMethod';

/** Wraps this thread's sockets for fault injection. The call names are `write` for sending and `data` for receiving. */
export function interceptSockets(): void {
  wrapMethod(
    Socket.prototype,
    'write',
    (original) =>
      function (...args) {
        const socket = this as Socket;
        const delayMs = injectSocketFault(socket, 'write');
        if (delayMs !== undefined) {
          // Corking delays the data without reordering it.
          socket.cork();
          setTimeout(() => socket.uncork(), delayMs);
        }
        return original.apply(this, args);
      },
  );
  wrapMethod(
    Socket.prototype,
    'emit',
    (original) =>
      function (...args) {
        if (args[0] === 'data' && injectSocketFault(this as Socket, 'data') !== undefined) {
          throw new Error('only a relay can delay reads');
        }
        return args[0] === 'data' && (this as Socket).destroyed ? false : original.apply(this, args);
      },
  );
}

/**
 * Applies the planned fault to a socket call. A failure destroys the socket.
 *
 * @returns The delay to apply in milliseconds, if any.
 */
function injectSocketFault(socket: Socket, call: string): number | undefined {
  const effect = matchFault(call, socket.remotePort ?? 0)?.effect;
  if (effect === undefined) return undefined;
  if (effect === 'hook') throw new Error('sockets do not support hooks: use a relay to observe traffic');
  if ('lateMs' in effect) return effect.lateMs;
  socket.destroy(createSystemError(effect.fail, call));
  return undefined;
}
