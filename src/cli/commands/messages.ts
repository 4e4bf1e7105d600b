import {
  exportMessages,
  parseMessageFilter,
  reportReadError,
  type Emit,
  type MessageExportRequest,
  type OperationContext,
} from '../../engine';
import { countOf, formatBytes, ignoreClosedPipe, writeToStream } from '../../engine/helpers';
import { clearProgress, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { readOutputPath } from './get';

export async function runMessages(
  { source = '', positionals, flags }: Invocation,
  ctx: OperationContext,
): Promise<Outcome> {
  const [, stream = ''] = positionals;
  const filter = parseMessageFilter(flags.until, flags.subject, { until: '--until', subjects: '--subject' });
  const path = readOutputPath(flags.output);
  if (flags.json && path === undefined)
    throw usageError('The messages are already JSON. Omit --json, or specify a file for them with --output.');
  try {
    if (path === undefined) {
      await printMessages({ source, stream, filter }, ctx);
      return { status: 'ok', details: [], summary: '', result: {}, isPrinted: true };
    }
    const result = await exportMessages({ source, stream, filter, output: path }, ctx);
    const summary = `Saved ${countOf(result.messages, 'message')} of ${stream} (${formatBytes(result.bytes)}) to ${path}`;
    return { status: 'ok', details: [], summary, result: { ...result, path } };
  } catch (error) {
    return reportReadError(error);
  }
}

/** Shows progress only until the first message, because the output of a reader such as `jq` shares the terminal. */
async function printMessages(request: Omit<MessageExportRequest, 'output'>, ctx: OperationContext): Promise<void> {
  let hasOutput = false;
  const emit: Emit = (event) => {
    if (event.kind !== 'progress' || !hasOutput) ctx.emit(event);
  };
  const output = (bytes: Uint8Array) => {
    hasOutput = true;
    clearProgress();
    return writeToStream(process.stdout, bytes);
  };
  await exportMessages({ ...request, output }, { ...ctx, emit }).catch(ignoreClosedPipe);
}
