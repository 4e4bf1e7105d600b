import { startRelay } from '../servers/network/relay';
import type { useConfigurationTool } from './useConfigurationTool';

interface Hold {
  /** URL of the server, which is the tool's target again afterward. */
  url: string;
  /** Returns whether to hold this traffic. */
  at: (text: string) => boolean;
  /** Runs once, while the traffic is held. `kill` ends the tool before the server gets it. */
  meanwhile: 'kill' | (() => Promise<unknown>);
}

/** Runs the tool through a relay that holds one of its requests. */
export async function runWithHold(
  tool: ReturnType<typeof useConfigurationTool>,
  { url, at, meanwhile }: Hold,
  ...args: string[]
) {
  let held: Promise<unknown> | undefined;
  const kill = () => new Promise(() => void run.child.kill('SIGKILL'));
  const hold = (bytes: Buffer) => {
    if (!at(bytes.toString('latin1'))) return undefined;
    return meanwhile === 'kill' ? (held ??= kill()) : (held ??= meanwhile()).catch(kill);
  };
  const relay = await startRelay({ target: new URL(url).host, hold });
  tool.select(relay.url);
  const run = tool.start(...args);
  const result = await run.ended;
  await relay.cut();
  tool.select(url);
  if (held === undefined) throw new Error(`No request was held:\n${result.out}${result.log}`);
  if (meanwhile !== 'kill') await held;
  return result;
}

/** Returns whether this is the request that creates a durable consumer, and not its validation. */
export function createsConsumer(text: string): boolean {
  return /CONSUMER\.(DURABLE\.)?CREATE/.test(text) && text.includes('"action":"create"');
}
