import { scriptModule } from '../scriptModule';
import { natsServerVersions } from './tools';

interface NatsTools {
  getNatsServer: (version: string) => Promise<string>;
  natsServerVariable: (version: string) => string;
}

/** Fetches a server version before a suite, unless it is one that the runner provides. Call this inside a `describe`. */
export function useServerVersion(version: string): void {
  if (natsServerVersions.includes(version)) return;
  before(async () => {
    const { getNatsServer, natsServerVariable } = await scriptModule<NatsTools>('tools/nats.mjs');
    process.env[natsServerVariable(version)] = await getNatsServer(version);
  });
}
