import assert from 'node:assert/strict';
import type { ConnectionSettings } from '../../../src/engine/model';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { apiRequest, readReply } from '../../../src/engine/nats/api/apiRequest';
import { toNatsError } from '../../../src/engine/nats/connection/requestErrors';
import type { ServerConnection, ConnectionStatus } from '../../../src/engine/nats/connection/serverConnection';
import { parseSubject } from '../../../src/engine/nats/connection/subject';
import { eachServer } from '../../support/servers/eachServer';
import type { NatsServer } from '../../support/servers/natsServer';

const operation = 'Listing streams of context "test"';

function settingsOf(server: NatsServer, rest: Partial<ConnectionSettings> = {}): ConnectionSettings {
  return {
    context: 'test',
    servers: [`${server.host}:${server.port}`],
    credentials: {},
    apiPrefix: '$JS.API',
    ...rest,
  };
}

/** Runs `body` with a connection, and always closes it afterward. */
async function withConnection(
  settings: ConnectionSettings,
  body: (connection: ServerConnection) => Promise<void>,
  onStatus: (status: ConnectionStatus) => void = () => undefined,
): Promise<void> {
  const connection = await connectServer(settings, { purpose: 'transfer', onStatus });
  try {
    await body(connection);
  } finally {
    await connection.close();
  }
}

async function captureRequestError(connection: ServerConnection, subject: string, timeout = 2000): Promise<object> {
  return connection.request(parseSubject(subject), '', timeout).then(
    () => assert.fail('the request unexpectedly succeeded'),
    (error: unknown) => toNatsError(error, operation, connection.lostReason),
  );
}

eachServer('a request of a canceled operation', (server) => {
  it('fails with "cancelled" instead of a lost connection', async () => {
    const cancel = new AbortController();
    const connection = await connectServer(settingsOf(server()), { purpose: 'shared', signal: cancel.signal });
    const inFlight = captureRequestError(connection, 'nobody.answers');
    cancel.abort();
    const later = captureRequestError(connection, '$JS.API.STREAM.NAMES');
    for (const failure of await Promise.all([inFlight, later])) {
      assert.equal((failure as { code?: string }).code, 'cancelled');
    }
    await connection.closed;
  });
});

eachServer(
  'a request to a server without JetStream',
  (server) => {
    it('reports that JetStream is not enabled', async () => {
      await withConnection(settingsOf(server()), async (connection) => {
        assert.equal(connection.info.jetstream, false);
        const { code, message } = (await captureRequestError(connection, '$JS.API.STREAM.NAMES')) as Error & {
          code: string;
        };
        assert.equal(code, 'jetStreamNotEnabled');
        assert.match(
          message,
          /^Listing streams of context "test": no server responds to JetStream requests\. Enable JetStream/,
        );
      });
    });
  },
  { jetstream: false },
);

eachServer(
  'a request of the system account',
  (server) => {
    it("advises an application's account", async () => {
      await withConnection(
        settingsOf(server(), { credentials: { user: 'admin', password: 'x' } }),
        async (connection) => {
          await assert.rejects(apiRequest(connection, ['INFO'], operation), {
            code: 'jetStreamNotEnabled',
            message: /Use an application's account/,
          });
        },
      );
    });
  },
  { config: 'accounts { SYS { users: [{ user: admin, password: x }] } }\nsystem_account: SYS' },
);

const users = `
  authorization { users: [
    { user: reader, password: x, permissions: {
      publish: { deny: ["$JS.API.STREAM.CREATE.*", "$JS.SNAPSHOT.ACK.>"] }
      subscribe: { allow: ["_INBOX_reader.>", "slow"] } } }
  ] }`;

eachServer(
  'a request by a user with limited permissions',
  (server) => {
    const credentials = { user: 'reader', password: 'x' };
    const ownInboxSettings = () => settingsOf(server(), { credentials, inboxPrefix: '_INBOX_reader' });

    it("succeeds on a permitted subject with the context's inbox prefix", async () => {
      await withConnection(ownInboxSettings(), async (connection) => {
        readReply(await connection.request(connection.apiSubject('INFO')), operation);
      });
    });

    it('names the subject if publishing is denied', async () => {
      await withConnection(ownInboxSettings(), async (connection) => {
        const error = (await captureRequestError(connection, '$JS.API.STREAM.CREATE.X')) as Error & { code: string };
        assert.equal(error.code, 'permissionDenied');
        assert.match(error.message, /no permission to publish to "\$JS\.API\.STREAM\.CREATE\.X"/);
      });
    });

    it('suggests an inbox prefix if subscribing to replies is denied', async () => {
      await withConnection(settingsOf(server(), { credentials }), async (connection) => {
        const error = (await captureRequestError(connection, '$JS.API.INFO')) as Error & { code: string };
        assert.equal(error.code, 'permissionDenied');
        assert.match(error.message, /no permission to subscribe to "_INBOX\..*set "inbox_prefix"/);
      });
    });

    it('emits a status event for a denied publish, which has no reply', async () => {
      const { promise, resolve } = withResolvers<ConnectionStatus>();
      await withConnection(
        ownInboxSettings(),
        async (connection) => {
          connection.publish(parseSubject('$JS.SNAPSHOT.ACK.X.1'));
          const status = await promise;
          assert.equal(status.kind, 'refused');
          assert.equal(status.error?.code, 'permissionDenied');
          assert.match(status.error.message, /no permission to publish to "\$JS\.SNAPSHOT\.ACK\.X\.1"/);
        },
        (status) => resolve(status),
      );
    });

    it('times out if a subscriber does not reply', async () => {
      await withConnection(ownInboxSettings(), async (connection) => {
        connection.subscribe(parseSubject('slow'), () => undefined);
        await connection.flush();
        assert.equal(((await captureRequestError(connection, 'slow', 50)) as { code: string }).code, 'timeout');
      });
    });
  },
  { config: users },
);

eachServer('a request on a lost connection', (server) => {
  it('reports the lost connection instead of a timeout', async () => {
    const connection = await connectServer(settingsOf(server()), { purpose: 'transfer' });
    connection.subscribe(parseSubject('slow'), () => undefined);
    await connection.flush();
    const failure = captureRawRequestError(connection);
    await server().stop();
    await connection.closed;
    const error = toNatsError(await failure, operation, connection.lostReason);
    assert.equal(error.code, 'connectionLost');
    assert.match(error.message, /^Listing streams of context "test": the connection to .* was lost/);
    assert.equal(((await captureRequestError(connection, '$JS.API.INFO')) as { code: string }).code, 'connectionLost');
  });
});

/** Returns the client's raw error for a request that never gets a reply. */
async function captureRawRequestError(connection: ServerConnection): Promise<unknown> {
  return connection.request(parseSubject('slow'), '', 60_000).then(
    () => assert.fail('the request unexpectedly succeeded'),
    (error: unknown) => error,
  );
}

function withResolvers<T>(): { promise: Promise<T>; resolve: (value: T) => void } {
  let resolve: (value: T) => void = () => undefined;
  const promise = new Promise<T>((settle) => (resolve = settle));
  return { promise, resolve };
}

eachServer('a connection of a canceled operation', (server) => {
  it('throws "cancelled" when its server info is read', async () => {
    await withConnection(settingsOf(server()), async (connection) => {
      await connection.cancel();
      assert.throws(() => connection.info, { code: 'cancelled' });
    });
  });
});
