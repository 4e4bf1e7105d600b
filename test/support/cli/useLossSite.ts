import { rmSync } from 'node:fs';
import { useCleanUp } from '../disk/cleanUp';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../servers/natsServer';
import { startRelay } from '../servers/network/relay';
import { withClient } from '../streams/sampleStreams';
import { useConfigurationTool } from './useConfigurationTool';

/** Provides the tool with a backup location, and a standalone server that a test starts, restarts and wipes. Call this inside a `describe`. */
export function useLossSite() {
  const tool = useConfigurationTool();
  const cleanUp = useCleanUp();
  let server: NatsServer;
  const use = (started: NatsServer) => void (server = cleanUp(started, (each) => each.stop()));

  /** @param changes Options of the new process, such as another version. */
  async function restart(whileStopped?: (store: string) => void, changes?: NatsServerOptions): Promise<void> {
    const { port, storeDirectory } = server;
    await server.end();
    whileStopped?.(storeDirectory);
    use(await (changes ? startNatsServer({ ...changes, port, storeDirectory }) : server.restart()));
  }

  return {
    ...tool,
    restart,
    url: () => server.url,
    wipe: () => restart((store) => rmSync(store, { recursive: true })),
    listStreams: async () => (await withClient(server.url, (_, jsm) => jsm.streams.names().next())).sort(),

    async startServer(options: NatsServerOptions): Promise<void> {
      use(await startNatsServer(options));
      tool.select(server.url);
      tool.env['JETSTREAM_BACKUP_DIRECTORY'] = tool.folder('backups');
    },

    /** Returns both outputs of a command. */
    async print(exitCode: number, ...args: string[]): Promise<string> {
      const { out, log } = await tool.run(exitCode, ...args);
      return out + log;
    },

    /** Sends all further commands through a link. The returned function runs one, and kills it at a request that the server then never gets. */
    async selectLink(): Promise<(request: Pick<RegExp, 'test'>, ...args: string[]) => Promise<void>> {
      let kill: ((text: string) => boolean) | undefined;
      const hold = (bytes: Buffer) => (kill?.(bytes.toString('latin1')) ? new Promise(() => undefined) : undefined);
      const relay = cleanUp(await startRelay({ target: new URL(server.url).host, hold }), (each) => each.cut());
      tool.select(relay.url);
      return async (request, ...args) => {
        const { child, ended } = tool.start(...args);
        kill = (text) => request.test(text) && child.kill('SIGKILL');
        const { code, out, log } = await ended;
        kill = undefined;
        if (code !== null) throw new Error(`The request was not sent:\n${out}${log}`);
      };
    },
  };
}
