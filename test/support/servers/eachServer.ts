import { tierSuffixFor } from '../tiers';
import { startNatsServer, type NatsServer, type NatsServerOptions } from './natsServer';
import { natsServerVersions } from './tools';

type SuiteBody = (server: () => NatsServer, version: string) => void;
type ServerOptions = Omit<NatsServerOptions, 'version'>;

/** Defines one suite for each server version, with a server that all its tests share. */
export function eachServer(title: string, body: SuiteBody, options: ServerOptions = {}): void {
  for (const version of natsServerVersions) {
    describeWithServer(`${title} on nats-server ${version}`, body, { ...options, version });
  }
}

/** Defines suites as {@link eachServer} does, for slow tests: the quick tier runs only the newest version. */
export function eachServerTiered(title: string, body: SuiteBody, options: ServerOptions = {}): void {
  for (const version of natsServerVersions) {
    const tier = tierSuffixFor(version);
    describeWithServer(`${title} on nats-server ${version}${tier}`, body, { ...options, version });
  }
}

function describeWithServer(title: string, body: SuiteBody, options: NatsServerOptions): void {
  describe(title, () => {
    let server: NatsServer | undefined;
    before(async () => {
      server = await startNatsServer(options);
    });
    after(async () => {
      await server?.stop();
    });
    const getServer = () => {
      if (server === undefined) throw new Error('the server is not running');
      return server;
    };
    body(getServer, options.version);
  });
}
