import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { useCleanUp } from '../disk/cleanUp';
import { useTool } from '../engine/useTool';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../servers/natsServer';

/** Gives each test a server to wipe, and an operator who does only what `repair` prints. Call this inside a `describe`. */
export function useWipedServer(options: () => NatsServerOptions) {
  const tool = useTool();
  const cleanUp = useCleanUp();
  let server: NatsServer;
  const use = (started: NatsServer) => void (server = cleanUp(started, (each) => each.stop()));
  beforeEach(async () => use(await startNatsServer(options())));
  const location = () => ['--name', 'prod', '--directory', tool.folder('sets')];
  const target = () => ['--server', server.url, ...location()];

  /** Runs a command, and runs it again with the approval that it asks for. */
  async function runApproved(args: string[]): Promise<{ code: number | null; output: string }> {
    const first = await tool.runUnchecked(...args);
    const approval = /To proceed, add (--.*)$/m.exec(first.out + first.log)?.[1];
    const { code, out, log } =
      approval === undefined ? first : await tool.runUnchecked(...args, ...splitWords(approval));
    return { code, output: out + log };
  }

  return {
    folder: tool.folder,
    server: () => server,

    async backUpAndWipe(): Promise<void> {
      await tool.run(0, 'backup', ...target());
      await server.stop();
      use(await startNatsServer({ ...options(), port: server.port }));
    },

    /**
     * Runs `repair`, then the command that it prints and the confirmation of that, and restarts the server if the output asks for
     * that. Returns the exit codes and the output of all commands.
     */
    async followRepair(): Promise<{ codes: (number | null)[]; output: string }> {
      const first = await runApproved(['repair', ...target()]);
      const runs = [first];
      for (let last = first; last.code !== 0 && runs.length < 3;) {
        const printed = /^\s*jetstream-backup (.*)$/m.exec(last.output)?.[1];
        if (printed === undefined) break;
        runs.push((last = await runApproved(splitWords(printed))));
      }
      const output = runs.map((run) => run.output).join('\n');
      if (/restart the server/i.test(output)) {
        await server.end();
        use(await server.restart());
      }
      return { codes: runs.map(({ code }) => code), output };
    },

    async assertNoAlarm(): Promise<void> {
      const { out, log } = await tool.run(0, 'backup', ...target());
      assert.doesNotMatch(out + log, /jetstream-backup (repair|restore)/);
      await tool.run(0, 'status', ...location());
    },
  };
}

/** Splits a command line with a real shell, which would expand an unquoted `$MQTT_msgs`. */
function splitWords(line: string): string[] {
  return execFileSync('/bin/sh', ['-c', `printf '%s\\n' ${line}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
}
