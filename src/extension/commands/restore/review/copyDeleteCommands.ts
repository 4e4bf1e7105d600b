import { env } from 'vscode';
import { findEntryDeletion, type NextStep } from '../../../../engine';
import { buildNatsCommand, toContextFlags } from '../../../../engine/helpers';

/** Copies the commands with which the NATS CLI deletes the entries that a merge leaves readable. */
export async function copyDeleteCommands(steps: readonly NextStep[], context: string): Promise<void> {
  const lines = steps
    .flatMap((step) => findEntryDeletion(step) ?? [])
    .map(({ subcommand, operands }) => buildNatsCommand(subcommand, operands, toContextFlags(context)).toString());
  await env.clipboard.writeText(lines.join('\n'));
}
