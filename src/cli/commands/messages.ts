import {
  CatalogReader,
  checkEarlierBackup,
  exportMessages,
  parseMessageFilter,
  reportReadError,
  type Emit,
  type MessageExportRequest,
  type OperationContext,
} from '../../engine';
import { countOf, formatBytes, ignoreClosedPipe, writeToStream } from '../../engine/helpers';
import { readBackups } from '../locations';
import { clearProgress, warnOfResult, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { readOutputPath } from './get';

type Selection = Omit<MessageExportRequest, 'output'>;

export async function runMessages(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { source = '', positionals, flags } = invocation;
  const [, stream = ''] = positionals;
  const filter = parseMessageFilter(flags.until, flags.subject, { until: '--until', subjects: '--subject' });
  const path = readOutputPath(flags.output);
  if (flags.json && path === undefined)
    throw usageError('The messages are already JSON. Omit --json, or specify a file for them with --output.');
  try {
    if (path === undefined) {
      const isWhole = await printMessages({ source, stream, filter }, ctx);
      const status = isWhole ? await checkLatest(invocation, { source, stream, filter }, ctx) : 'ok';
      return { status, details: [], summary: '', result: {}, isPrinted: true };
    }
    const result = await exportMessages({ source, stream, filter, output: path }, ctx);
    const summary = `Saved ${countOf(result.messages, 'message')} of ${stream} (${formatBytes(result.bytes)}) to ${path}`;
    return {
      status: await checkLatest(invocation, { source, stream, filter }, ctx),
      details: [],
      summary,
      result: { ...result, path },
    };
  } catch (error) {
    return reportReadError(error);
  }
}

/** Warns if `latest` has chosen a backup that no longer has all messages from the time of `--until`. */
async function checkLatest(
  invocation: Invocation,
  { filter, ...request }: Selection,
  ctx: OperationContext,
): Promise<Outcome['status']> {
  if (!invocation.isLatest || filter?.until === undefined) return 'ok';
  const { catalog } = await readBackups(invocation, { signal: ctx.signal }, new CatalogReader());
  const { status, findings } = await checkEarlierBackup(
    { ...request, catalog, filter: { ...filter, until: filter.until } },
    ctx,
  );
  for (const { text } of findings) warnOfResult(invocation, text);
  return status;
}

/**
 * Shows progress only until the first message, because the output of a reader such as `jq` shares the terminal.
 *
 * @returns False if the reader has closed the pipe.
 */
async function printMessages(request: Selection, ctx: OperationContext): Promise<boolean> {
  let hasOutput = false;
  const emit: Emit = (event) => {
    if (event.kind !== 'progress' || !hasOutput) ctx.emit(event);
  };
  const output = (bytes: Uint8Array) => {
    hasOutput = true;
    clearProgress();
    return writeToStream(process.stdout, bytes);
  };
  return (await exportMessages({ ...request, output }, { ...ctx, emit }).catch(ignoreClosedPipe)) !== undefined;
}
