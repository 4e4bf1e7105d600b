import { buildNatsCommand, connectionPlaceholder, type ShellCommand } from '../engine/helpers';
import { formatFlag, hasConnectionFlags } from './formatFlags';
import type { Invocation } from './readArguments';

/** The command of the NATS CLI for a step that the tool has none for. */
export interface NatsCommand {
  goal: string;
  subcommand: string;
  operands: string[];
  flags?: string[];
  /** True if the command needs a user of the system account. */
  needsSystemContext?: true;
  /** The placeholder to print if the system context of the invocation does not work for it. */
  contextPlaceholder?: string | undefined;
}

/** Formats a command of the NATS CLI, which combines connection flags with a context in a different way. */
export function formatNatsCommand(
  command: NatsCommand,
  flags: Invocation['flags'],
  context: string | undefined,
): ShellCommand {
  const { subcommand, operands, needsSystemContext, contextPlaceholder } = command;
  const ownContext = flags.server === undefined ? context : undefined;
  const named = needsSystemContext ? (contextPlaceholder ?? flags['system-context'] ?? '<SYSTEM-CONTEXT>') : ownContext;
  const isComplete = needsSystemContext ?? (named !== undefined && !hasConnectionFlags(flags));
  const connection = [...formatFlag('context', named), ...(isComplete ? [] : [connectionPlaceholder])];
  return buildNatsCommand(subcommand, operands, [...(command.flags ?? []), ...connection]);
}
