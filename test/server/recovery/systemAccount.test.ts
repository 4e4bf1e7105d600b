import assert from 'node:assert/strict';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import type { ConnectionSettings } from '../../../src/engine/model';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

const config = `
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }] }
    SYS {
      users: [
        { user: sys, password: sys }
        { user: mute, password: mute, permissions: { publish: { deny: "$SYS.>" } } }
      ]
    }
  }
  system_account: SYS
  no_auth_user: app`;

eachServer(
  'recovery assessment with a system context',
  (server) => {
    const settingsForUser = (user: string): ConnectionSettings => ({
      ...plainSettings(server().url, user),
      credentials: { user, password: user },
    });
    const assess = async (user: string) => {
      const request = { settings: settingsForUser('app'), systemSettings: settingsForUser(user) };
      return (await finishRun((ctx) => assessRecovery(request, ctx))).result;
    };

    it('adds server details, and still reports the streams if the system context is unusable', async () => {
      await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'S', subjects: ['s'] }));
      const report = await assess('sys');
      assert.deepEqual(report.notKnown, []);
      assert.equal(report.servers[0]?.version, server().version);
      assert.equal(report.streams[0]?.peers[0]?.holds?.messages, 0);
      const reasons = {
        app: /"app" is not a system account context/,
        mute: /no permission/,
        wrong: /"wrong".*rejected/,
      };
      for (const [user, reason] of Object.entries(reasons)) {
        const { notKnown, streams } = await assess(user);
        assert.match(notKnown.join(), reason);
        assert.deepEqual(
          streams.map(({ name, verdict }) => [name, verdict]),
          [['S', 'healthy']],
        );
      }
    });
  },
  { config },
);
