import { quoteShellWord } from '../engine/helpers';
import { formatFlag, hasConnectionFlags } from './formatFlags';
import type { Invocation } from './readArguments';

export interface NatsCommand {
  words: string[];
  /** True if the command needs a user of the system account. */
  needsSystemContext?: true;
  /** The placeholder to print if the system context of the invocation does not work for it. */
  contextPlaceholder?: string | undefined;
  /** Arguments for the NATS CLI that follow all flags, because they can start with a hyphen. */
  operands?: string[];
}

/** Formats a command of the NATS CLI, which combines connection flags with a context in a different way. */
export function formatNatsCommand(
  command: NatsCommand,
  flags: Invocation['flags'],
  context: string | undefined,
): string {
  const { words, operands, needsSystemContext, contextPlaceholder } = command;
  const ownContext = flags.server === undefined ? context : undefined;
  const named = needsSystemContext ? (contextPlaceholder ?? flags['system-context'] ?? '<SYSTEM-CONTEXT>') : ownContext;
  const isComplete = needsSystemContext ?? (named !== undefined && !hasConnectionFlags(flags));
  return [
    'nats',
    ...[...words, ...formatFlag('context', named)].map(quoteShellWord),
    ...(isComplete ? [] : ['<CONNECTION OPTIONS>']),
    ...(operands ? ['--', ...operands.map(quoteShellWord)] : []),
  ].join(' ');
}
