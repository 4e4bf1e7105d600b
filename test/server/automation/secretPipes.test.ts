import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { credsAuthenticator } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { otherTestKey, testKey } from '../../support/encryption/testKeys';
import { toolFile, useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions } from '../../support/servers/tools';

describe('keys and secrets from a pipe', () => {
  const { folder, env, start } = useTool();
  const cleanUp = useCleanUp();
  before(function () {
    if (process.platform === 'win32') this.skip();
  });

  /** Runs a Bash script in which `tool` is the command-line tool. Returns the output and the log. */
  async function runScript(exitCode: number, script: string): Promise<string> {
    const variables = { ...env, KEY: testKey.identity, OTHER_KEY: otherTestKey.identity, RECIPIENT: testKey.recipient };
    const prelude = `tool() { '${process.execPath}' '${toolFile}' "$@" --name prod; }`;
    const child = spawn('bash', ['--norc', '-c', `${prelude}\n${script}`], { cwd: folder(), env: variables });
    child.stdin.end();
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    assert.equal(child.exitCode, exitCode, `${script}\n${out}${log}`);
    assert.doesNotMatch(out + log, /AGE-SECRET-KEY-1\w/);
    return out + log;
  }

  async function startServer(config = '', login: Parameters<typeof connectTestClient>[0] = {}) {
    const options = { version: natsServerVersions.at(-1) ?? '', config };
    const { url } = cleanUp(await startNatsServer(options), (server) => server.stop());
    const nc = cleanUp(await connectTestClient({ servers: url, ...login }), (client) => client.close());
    await (await nc.jetstream().views.kv('CONFIG')).put('color', 'blue');
    env['NATS_URL'] = url;
    return nc;
  }

  async function backUpEncrypted() {
    const nc = await startServer();
    await runScript(0, 'tool backup --recipients-file <(echo "$RECIPIENT")');
    return nc;
  }
  const get = 'tool get jetstream-backups/prod/*Z CONFIG color';

  it('decrypt a backup from each kind of pipe', async () => {
    await backUpEncrypted();
    assert.match(await runScript(1, get), /--identity/);
    for (const script of [
      `echo "$KEY" | ${get} --identity /dev/stdin`,
      `${get} --identity <(echo "$OTHER_KEY") --identity <(echo "$KEY")`,
      `${get} --identity /dev/fd/3 3<<<"$KEY"`,
      `echo "$KEY" > key.txt; ${get} --identity /dev/stdin < key.txt`,
      `mkfifo fifo; echo "$KEY" > fifo & ${get} --identity fifo`,
      // More than a pipe's buffer, so that the key arrives in a later read.
      `${get} --identity <(yes '# comment' | head -n 50000; echo "$KEY")`,
    ])
      assert.match(await runScript(0, script), /^blue/);
  });

  it('reach the child process that runs under a limit on virtual memory', async function () {
    if (process.platform !== 'linux') this.skip();
    await backUpEncrypted();
    for (const identity of ['--identity <(echo "$KEY")', '--identity=/dev/fd/3 3< <(echo "$KEY")'])
      assert.match(await runScript(0, `ulimit -v 8000000; ${get} ${identity}`), /^blue/);
  });

  it('are replaced with a placeholder in a suggested command', async () => {
    const nc = await backUpEncrypted();
    await (await nc.jetstreamManager()).streams.delete('KV_CONFIG');
    await (await nc.jetstream().views.kv('CONFIG')).put('color', 'red');
    await runScript(0, 'tool backup --no-encryption');
    assert.match(await runScript(2, 'tool restore --yes --identity <(echo "$KEY")'), /--identity '<KEY FILE>'/);
  });

  it('log in with a password or a token', async () => {
    await startServer('authorization { user: app, password: hunter22 }', { user: 'app', pass: 'hunter22' });
    await runScript(0, 'echo hunter22 | tool backup --user app --password-file /dev/stdin');
    await startServer('authorization { token: hunter33 }', { token: 'hunter33' });
    await runScript(0, 'tool export --token-file <(echo hunter33)');
  });

  it('log in with credentials in every command that connects', async () => {
    const operator = createOperatorSetup();
    const { creds } = operator.createUser('app');
    await startServer(operator.config, { authenticator: credsAuthenticator(Buffer.from(creds)) });
    env['CREDS'] = creds;
    const replace = 'restore --existing replace --confirm KV_CONFIG --yes';
    for (const command of ['backup', 'export', 'drift', 'apply --yes', 'assess', replace])
      await runScript(0, `tool ${command} --creds <(echo "$CREDS")`);
  });

  const failures: [title: string, script: string, exitCode: number, message: RegExp][] = [
    ['its writer failed', 'tool verify --identity <(false)', 2, /dev\/fd\/\d+ is a pipe that was closed without any/],
    ['it never ends', 'yes | tool verify --identity /dev/stdin', 1, /stdin is larger than 1048576 bytes/],
    ['it is a device', 'tool verify --identity /dev/stdin < /dev/null', 1, /not a regular file or a pipe/],
    ['it was not inherited', 'tool verify --identity /dev/fd/200', 1, /not passed to this process/],
    [
      'two flags name it',
      'echo "$KEY" | tool restore --identity /dev/stdin --token-file /dev/stdin --server nats://127.0.0.1:1',
      2,
      /--token-file.*can be read only once/,
    ],
  ];
  for (const [title, script, exitCode, message] of failures)
    it(`are rejected with the cause if ${title}`, async () => assert.match(await runScript(exitCode, script), message));

  it('can be canceled while the writer is silent', async () => {
    execFileSync('mkfifo', [folder('fifo')]);
    const { child, ended } = start('verify', '--name', 'prod', '--identity', 'fifo');
    cleanUp(child, (each) => Promise.resolve(void each.kill('SIGKILL')));
    // The open fails until the tool has opened the other end.
    const writer = await eventually(() => openSync(folder('fifo'), constants.O_WRONLY | constants.O_NONBLOCK));
    writeFileSync(writer, '# more to come\n');
    child.kill('SIGTERM');
    assert.equal((await ended.finally(() => closeSync(writer))).code, 130);
  });
});
