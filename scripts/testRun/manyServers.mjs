import { root } from '../launch.mjs';
import { getNatsServer, natsServerVariable } from '../tools/nats.mjs';
import { runProgram } from '../tools/runProgram.mjs';
import { messageOf } from '../tools/say.mjs';
import versions from '../versions.json' with { type: 'json' };
import { build } from './build.mjs';

/**
 * Runs a compiled program with more server versions than CI uses: the pinned test versions and the ones between them.
 * @param {string[]} program Path relative to the repository root, followed by the arguments.
 */
export async function runOnManyServers(program) {
  try {
    const servers = [...versions.natsServer, ...versions.natsServerBetween].map(async (version) => [
      natsServerVariable(version),
      await getNatsServer(version),
    ]);
    const env = Object.fromEntries(await Promise.all(servers));
    await build();
    const { code } = await runProgram(process.execPath, program, { cwd: root, env, show: true });
    process.exitCode = code;
  } catch (error) {
    console.error(messageOf(error));
    process.exitCode = 1;
  }
}
