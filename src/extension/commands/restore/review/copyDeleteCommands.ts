import { env } from 'vscode';
import type { NextStep } from '../../../../engine';
import { buildNatsCommand, toContextFlags } from '../../../../engine/helpers';

/** Copies the commands with which the NATS CLI deletes the keys that a merge leaves readable. */
export async function copyDeleteCommands(steps: readonly NextStep[], context: string): Promise<void> {
  // Not translated: a command line.
  const lines = steps.flatMap((step) =>
    step.kind === 'deleteKey'
      ? buildNatsCommand('kv del --force', [step.bucket, step.key], toContextFlags(context)).toString()
      : [],
  );
  await env.clipboard.writeText(lines.join('\n'));
}
