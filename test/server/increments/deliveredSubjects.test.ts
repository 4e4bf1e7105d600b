import assert from 'node:assert/strict';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { useChain } from '../../support/engine/useChain';
import { eachCluster } from '../../support/servers/cluster';
import { withNatsServer } from '../../support/servers/natsServer';
import { connectTestClient } from '../../support/servers/testClient';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';

const anySize = { ignoresIncrementSize: true };

eachCluster('a backup that reads messages across a route', (cluster, version) => {
  const { withServer, create, publish, backUp, observe, replaceFrom } = useChain(() => cluster().url);
  const subjects = ['bob@host.mail', 'a.b.c.bob@host', 'a@b@c', 'a@@b', '@', 'é@ü', 'plain'];
  const publishSubjects = async () => {
    for (const subject of subjects) await publish(1, `mail.${subject}.in`);
  };

  /** Creates the stream MAIL with one replica, and returns the options of a backup through another server. */
  async function createRemoteStream(config: object = {}) {
    await create('MAIL', config);
    await publish(10, 'mail.first');
    const leader = await withServer(async (_, jsm) => (await jsm.streams.info('MAIL')).cluster?.leader);
    const other = cluster().servers[leader === 'n1' ? 1 : 0] ?? assert.fail();
    return { ...anySize, streams: ['MAIL'], settings: plainSettings(other.url) };
  }

  it('keeps subjects that contain "@" in an increment', async () => {
    const options = await createRemoteStream({ subjects: ['mail.>', 'bob@host.mail'] });
    await backUp(options);
    await publish(1, 'bob@host.mail');
    const first = await backUp(options);
    const firstState = await observe('MAIL');
    await publishSubjects();
    const second = await backUp(options);
    const secondState = await observe('MAIL');
    assert.deepEqual((await replaceFrom(first.set, 'MAIL')).messages, firstState.messages);
    assert.deepEqual(second.stream.increment, { messages: subjects.length }, second.stream.fullBecause);
    assert.deepEqual((await replaceFrom(second.set, 'MAIL')).messages, secondState.messages);
  });

  it('keeps a subject that ends with "@"', async () => {
    const options = await createRemoteStream({ subjects: ['mail.>', 'bob@'] });
    await backUp(options);
    await publish(1, 'bob@');
    const { set } = await backUp(options);
    const { messages } = await observe('MAIL');
    assert.deepEqual((await replaceFrom(set, 'MAIL')).messages, messages);
  });

  it('keeps subjects that contain "@" in a memory stream', async function () {
    if (hasArchiveV2(version)) this.skip();
    const options = await createRemoteStream({ storage: 'memory' });
    await publishSubjects();
    const { set } = await backUp({ ...options, incremental: false, memoryStreams: true });
    const { messages } = await observe('MAIL');
    const overrides = { config: { storage: 'file' } };
    assert.deepEqual((await replaceFrom(set, 'MAIL', { overrides })).messages, messages);
  });
});

for (const version of natsServerVersions) {
  describe(`an incremental backup on nats-server ${version}`, () => {
    const folder = useTempDir();
    const config = `
      no_auth_user: app
      accounts {
        APP { jetstream: enabled, users: [{ user: app, password: secret }], exports: [{ stream: ">" }] }
        AUDIT {
          users: [{ user: audit, password: secret }]
          imports: [{ stream: { account: APP, subject: ">" }, prefix: app }]
        }
      }`;

    it('takes a snapshot if another account receives the messages of its inbox', () =>
      withNatsServer({ version, config }, async ({ url }) => {
        const app = await connectTestClient({ servers: url });
        const audit = await connectTestClient({ servers: url, user: 'audit', pass: 'secret' });
        try {
          audit.subscribe('app.>', { callback: () => undefined });
          await audit.flush();
          await (await app.jetstreamManager()).streams.add({ name: 'LOG', subjects: ['log'] });
          const publishAndBackUp = async () => {
            await app.jetstream().publish('log');
            const request = backupRequest(plainSettings(url), folder('sets'), { ...anySize, incremental: true });
            return (await runBackup(request)).result.streams[0];
          };
          await publishAndBackUp();
          const stream = await publishAndBackUp();
          assert.deepEqual([stream?.outcome, stream?.messages, stream?.increment], ['backedUp', 2, undefined]);
          assert.match(stream?.fullBecause ?? '', /changed the subject of message 1/);
        } finally {
          await Promise.all([app.close(), audit.close()]);
        }
      }));
  });
}
