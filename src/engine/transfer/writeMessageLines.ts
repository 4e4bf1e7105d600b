import { formatMessageLine } from '../archive/messages/formatMessageLine';
import { createMessageFilter } from '../archive/messages/messageFilter';
import { readMessages } from '../archive/messages/readSections';
import { writePendingFile } from '../disk/saveToFile';
import type { MessageExport } from '../results/messageResults';
import { raceWithAbort, throwIfAborted } from '../util/async/abort';
import { trackProgress, type TaskContext } from './entries/taskContext';
import type { MessageLinesTask } from './threads/transferTasks';

/**
 * Verifies an archive, and then writes its messages as JSON Lines. It decodes a batch only after the previous one was
 * written, so a slow reader does not increase the memory use.
 *
 * @throws BackupError like `transferVerify`; `diskFull`, `fileAccess`
 */
export async function writeMessageLines(
  { stream, archive, filter = {}, file }: MessageLinesTask,
  context: TaskContext,
): Promise<MessageExport> {
  const { index, bytes: source } = await context.openArchive(archive);
  const isSelected = createMessageFilter(filter);
  const advance = trackProgress(context, stream, 'read', index.seekPoints.at(-1)?.compressed ?? 0);
  const result = { stream, messages: 0, bytes: 0, mayHaveRemoved: !index.exact };
  async function* read(begin: number, end: number): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of source.read(begin, end)) {
      advance(chunk.length);
      yield chunk;
    }
  }
  async function* formatBatches(): AsyncGenerator<Uint8Array, void> {
    // Joined lines would outlive the young generation of the heap, so all batches share one buffer.
    let buffer = Buffer.alloc(0);
    for await (const batch of readMessages(index, { ...source, read }, index.sections, { inPlace: true })) {
      throwIfAborted(context.signal, 'The export');
      let size = 0;
      for (const message of batch.filter(isSelected)) {
        const line = formatMessageLine(message);
        const end = size + Buffer.byteLength(line);
        if (end > buffer.length) buffer = Buffer.concat([buffer], end + size);
        size += buffer.write(line, size);
        result.messages++;
      }
      result.bytes += size;
      if (size > 0) yield buffer.subarray(0, size);
    }
  }
  if (file !== undefined) await writePendingFile(file, formatBatches());
  else
    for await (const chunk of formatBatches()) await raceWithAbort(context.write(chunk), context.signal, 'The export');
  return result;
}
