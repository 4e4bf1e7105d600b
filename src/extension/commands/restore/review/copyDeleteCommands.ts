import { env } from 'vscode';
import { buildShellCommand, type NextStep } from '../../../../engine';

/** Copies the commands with which the NATS CLI deletes the keys that a merge leaves readable. */
export async function copyDeleteCommands(steps: readonly NextStep[], context: string): Promise<void> {
  // Not translated: a command line.
  const command = buildShellCommand('nats kv del --force', '', context);
  const lines = steps.flatMap((step) => (step.kind === 'deleteKey' ? `${command} -- ${step.bucket} ${step.key}` : []));
  await env.clipboard.writeText(lines.join('\n'));
}
