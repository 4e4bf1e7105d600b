import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { toolFile, type useTool } from '../engine/useTool';
import { eventually } from '../eventually';

/** Runs the tool on a pseudoterminal, and types each answer once its prompt has appeared. Requires Linux. */
export async function answerOnTerminal(
  { folder, env }: Pick<ReturnType<typeof useTool>, 'folder' | 'env'>,
  args: readonly string[],
  answersByPrompt: Record<string, string | (() => Promise<string>)>,
  columns = 80,
): Promise<{ code: number | null; screen: string; rows: string[] }> {
  const command = [process.execPath, toolFile, ...args].map((word) => `'${word}'`).join(' ');
  const child = spawn(
    'script',
    ['--quiet', '--return', '--command', `stty cols ${columns} rows 24; exec ${command}`, '/dev/null'],
    {
      cwd: folder(),
      env: { ...env, NO_COLOR: '1', TERM: 'xterm' },
    },
  );
  const closed = once(child, 'close');
  let screen = '';
  child.stdout.on('data', (chunk: Buffer) => (screen += chunk.toString()));
  for (const [prompt, answer] of Object.entries(answersByPrompt)) {
    await eventually(() => assert.ok(screen.includes(prompt), screen));
    child.stdin.write(`${typeof answer === 'string' ? answer : await answer()}\r`);
  }
  await closed;
  return { code: child.exitCode, screen, rows: toRows(screen, columns) };
}

/** Returns the rows that remain on a terminal: without the progress bars, and with long lines broken. */
function toRows(screen: string, columns: number): string[] {
  const lines = stripVTControlCharacters(screen).trimEnd().split(/\r*\n/);
  return lines.flatMap(
    (line) => line.slice(line.lastIndexOf('\r') + 1).match(new RegExp(`.{1,${columns}}`, 'g')) ?? '',
  );
}
