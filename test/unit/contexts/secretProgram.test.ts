import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { useTempDir } from '../../support/disk/tempDir';

const jwt = 'eyJ0eXAiOiJKV1QifQ.eyJqdGkiOiJYIn0.c2lnbmF0dXJl';
const seed = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY';
const creds = `-----BEGIN NATS USER JWT-----\n${jwt}\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`;

// These tests put fake op and nsc shell scripts first on the PATH.
if (process.platform !== 'win32') {
  describe('context resolution with an allowed credential program', () => {
    const temp = useTempDir();
    const writeFakeProgram = (name: string, script: string) => {
      mkdirSync(temp('bin'), { recursive: true });
      writeFileSync(temp('bin', name), `#!/bin/sh\nprintf '%s|' "$0" "$@" > "${temp('called')}"\n${script}\n`);
      chmodSync(temp('bin', name), 0o755);
    };
    const resolve = (file: ContextFile, signal?: AbortSignal) => {
      const env = { PATH: [temp('bin'), process.env['PATH']].join(delimiter) };
      return resolveContext('prod', file, { allowPrograms: true, env, ...(signal === undefined ? {} : { signal }) });
    };
    const readCommandLine = () => readFileSync(temp('called'), 'utf8').split('|').slice(0, -1);

    it('reads a password from op, passing the arguments without a shell', async () => {
      writeFakeProgram('op', 'echo geheim');
      const { credentials } = await resolve({ user: 'anna', password: 'op://vault/an item/$(x)' });
      assert.deepEqual(credentials, { user: 'anna', password: 'geheim' });
      assert.deepEqual(readCommandLine(), [temp('bin', 'op'), 'read', 'op://vault/an item/$(x)']);
    });

    it('reads a credentials file from op', async () => {
      writeFakeProgram('op', `cat <<'END'\n${creds}\nEND`);
      assert.deepEqual((await resolve({ creds: 'op://vault/item/field' })).credentials, { jwt, seed });
    });

    it('gets the credentials file from nsc, and also the server addresses if the context has no URL', async () => {
      writeFileSync(temp('u.creds'), creds);
      const profile = { user_creds: temp('u.creds'), operator: { service: ['nats://a:1', 'nats://b:2'] } };
      writeFakeProgram('nsc', `echo '${JSON.stringify(profile)}'`);
      const settings = await resolve({ nsc: 'nsc://o/a/u' });
      assert.deepEqual(settings.servers, ['a:1', 'b:2']);
      assert.deepEqual(settings.credentials, { jwt, seed });
      assert.deepEqual(readCommandLine(), [temp('bin', 'nsc'), 'generate', 'profile', 'nsc://o/a/u']);
      assert.deepEqual((await resolve({ nsc: 'o/a/u', url: 'nats://c:3' })).servers, ['c:3']);
      assert.deepEqual((await resolve({ creds: 'NSC://o/a/u' })).credentials, { jwt, seed });
    });

    const failureCases: [title: string, script: string, message: RegExp][] = [
      ['fails', 'echo geheim; echo geheim >&2; exit 3', /exited with code 3\. Run "op read op:\/\/v\/i\/f"/],
      ['prints indefinitely', 'yes geheim', /printed more than 1048576 bytes/],
      ['is killed', 'echo geheim >&2; kill -9 $$', /terminated by SIGKILL/],
    ];
    for (const [title, script, message] of failureCases) {
      it(`reports an error without quoting the output if the program ${title}`, async () => {
        writeFakeProgram('op', script);
        await assert.rejects(resolve({ token: 'op://v/i/f' }), (error: Error & { code?: string }) => {
          assert.equal(error.code, 'invalidContext');
          assert.match(error.message, message);
          assert.doesNotMatch(`${error.message} ${error.stack} ${String(error.cause)}`, /geheim/);
          return true;
        });
      });
    }

    it('does not suggest running a failed command that contains shell metacharacters', async () => {
      writeFakeProgram('op', 'exit 3');
      for (const field of ['$(x)', 'f;x', 'f&x', 'f\nx']) {
        await assert.rejects(resolve({ token: `op://v/i/${field}` }), /exited with code 3\. Run op in a terminal/);
      }
    });

    it('fails with an error that names the program if the program is not on the PATH', async () => {
      const env = { PATH: temp('bin') };
      await assert.rejects(resolveContext('prod', { nsc: 'o/a/u' }, { allowPrograms: true, env }), {
        code: 'invalidContext',
        message: /requires the program nsc, but it was not found on the PATH/,
      });
    });

    it('fails if the output of nsc is not the expected JSON', async () => {
      writeFakeProgram('nsc', 'echo geheim');
      await assert.rejects(resolve({ nsc: 'o/a/u' }), { code: 'invalidContext', message: /not the expected JSON/ });
    });

    it('terminates the program on cancellation', async () => {
      writeFakeProgram('op', 'exec sleep 60');
      const cancel = new AbortController();
      const resolving = resolve({ token: 'op://v/i/f' }, cancel.signal);
      setImmediate(() => cancel.abort());
      await assert.rejects(resolving, { code: 'cancelled' });
    });
  });
}
