import { tierSuffixFor } from '../tiers';
import { startNatsServer, type NatsServer, type NatsServerOptions } from './natsServer';
import { natsServerVersions } from './tools';
import { useServerVersion } from './useServerVersion';

type SuiteBody = (server: () => NatsServer, version: string) => void;
type ServerOptions = Omit<NatsServerOptions, 'version'>;

/** Defines one suite for each server version, with a server that all its tests share. */
export function eachServer(title: string, body: SuiteBody, options: ServerOptions = {}): void {
  eachServerOf(natsServerVersions, title, body, options);
}

/** Defines suites as {@link eachServer} does, for the given versions. Fetches those that the runner does not. */
export function eachServerOf(
  versions: readonly string[],
  title: string,
  body: SuiteBody,
  options: ServerOptions = {},
): void {
  for (const version of versions) {
    describeWithServer(`${title} on nats-server ${version}`, body, { ...options, version });
  }
}

/** Defines suites as {@link eachServer} does, for slow tests: the tag `@quick` adds no older server to the full tier. */
export function eachServerTiered(title: string, body: SuiteBody, options: ServerOptions = {}): void {
  for (const version of natsServerVersions) {
    const tier = tierSuffixFor(version);
    describeWithServer(`${title} on nats-server ${version}${tier}`, body, { ...options, version });
  }
}

function describeWithServer(title: string, body: SuiteBody, options: NatsServerOptions): void {
  describe(title, () => {
    useServerVersion(options.version);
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
