import type { ConnectionSettings } from '../../model';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { withWorkers } from '../../transfer/threads/workerPool';
import type { OperationContext } from '../run/operationContext';
import { connectForRun } from './connectForRun';
import { pingIntervalMs } from './serverWatch';

/**
 * Runs work that must not run out of connections halfway. `reserve` opens one connection for requests and one in a worker,
 * and throws if the account has no room for them. Both stay open until `body` ends, and its steps share them if the server
 * refuses others. The steps must use the context that `body` receives.
 */
export async function withConnectionReserve<T>(
  settings: ConnectionSettings,
  ctx: OperationContext,
  body: (ctx: OperationContext, reserve: (stream: string) => Promise<void>) => Promise<T>,
): Promise<T> {
  return await withWorkers(ctx, 'restore', async (pool) => {
    let connection: ServerConnection | undefined;
    const reserve = async (stream: string) => {
      connection ??= await connectForRun(settings, ctx.signal, { pingIntervalMs, prefersSharing: true });
      await pool.run({ kind: 'reserve', stream, settings, isSmall: true }, () => undefined, ctx.signal);
    };
    return await pool.share(ctx, (shared) => body(shared, reserve)).finally(() => connection?.close());
  });
}
