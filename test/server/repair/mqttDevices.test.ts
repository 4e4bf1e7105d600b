import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { useWipedServer } from '../../support/application/useWipedServer';
import { useCleanUp } from '../../support/disk/cleanUp';
import { numbered } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { scriptModule } from '../../support/scriptModule';
import { mqttConfig } from '../../support/servers/mqttClient';
import { pickStablePort } from '../../support/servers/stablePort';
import { natsServerVersions } from '../../support/servers/tools';

const devices = numbered('device', 6);
const backlog = numbered('command', 3);

/** The first run installs the clients. */
const installTimeoutMs = 600_000;

for (const version of natsServerVersions) {
  describe(`the repair of MQTT sessions after a wipe on nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    // Connected devices must find the server again after its restart.
    let port = 0;
    beforeEach(() => void (port = pickStablePort()));
    const site = useWipedServer(() => ({ version, config: mqttConfig.replace(':-1', `:${port}`) }));
    let publisher = '';
    let subscriber = '';
    before(async function () {
      this.timeout(installTimeoutMs);
      const { getMosquittoClient } = await scriptModule<{ getMosquittoClient: (name: string) => Promise<string> }>(
        'tools/debianPrograms.mjs',
      );
      publisher = await getMosquittoClient('mosquitto_pub');
      subscriber = await getMosquittoClient('mosquitto_sub');
    });

    // The clients would read default options from the user's home folder.
    const isolation = () => ({ env: { HOME: site.folder() } });
    const connection = () => [
      '--host',
      site.server().host,
      '--port',
      String(port),
      '--qos',
      '1',
      '--topic',
      'commands',
    ];
    const session = (device: string) => [...connection(), '--id', device, '--disable-clean-session'];
    const run = (program: string, args: string[]) => promisify(execFile)(program, args, isolation());
    const subscribeAndLeave = (device: string) => run(subscriber, [...session(device), '-E']);
    const publish = (message: string) => run(publisher, [...connection(), '--message', message]);

    /** Connects a device, and returns the list to which it adds its messages. */
    function listen(device: string): string[] {
      const child = spawn(subscriber, session(device), isolation());
      const exited = once(child, 'exit');
      cleanUp(child, async () => {
        child.kill('SIGKILL');
        await exited;
      });
      const received: string[] = [];
      createInterface(child.stdout).on('line', (line) => received.push(line));
      return received;
    }

    for (const [reconnected, expectedCodes] of [
      [0, [0]],
      [3, [3, 2, 0]],
    ] as const) {
      it(`gives six devices their backlog and new messages if ${reconnected} have reconnected`, async () => {
        for (const device of devices) await subscribeAndLeave(device);
        for (const message of backlog) await publish(message);
        await site.backUpAndWipe();
        for (const device of devices.slice(0, reconnected)) await subscribeAndLeave(device);
        const online = devices.slice(0, reconnected).map(listen);
        if (reconnected > 0) await publish('ping');
        await eventually(() => assert.ok(online.every((messages) => messages.includes('ping'))));
        for (const messages of online) messages.length = 0;
        const { codes, output } = await site.followRepair();
        await publish('new');
        const received = [...online, ...devices.slice(reconnected).map(listen)];
        const expected = devices.map(() => [...backlog, 'new']);
        await eventually(() => assert.deepEqual(received, expected, `${JSON.stringify(received)}\n${output}`));
        assert.deepEqual(codes, expectedCodes, output);
        await site.assertNoAlarm();
      });
    }
  });
}
