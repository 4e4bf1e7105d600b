import type { ArchiveSummary } from '../../model';
import type { ArchivedConsumer } from '../bytes/consumerState';
import { MessageIndexer, type MessageIndex } from './messageIndex';

/** The facts that a rewrite needs in addition to the summary of an archive. */
export interface IndexedContent {
  index: MessageIndex;
  consumers: ArchivedConsumer[];
}

/** Records the consumers in addition to the locations of the messages. */
export class ContentIndexer extends MessageIndexer {
  private readonly consumers: ArchivedConsumer[] = [];

  /** A rewrite reads every section, so it needs no filters to skip some. */
  protected override readonly hasBloomFilters = false;

  consumer(consumer: ArchivedConsumer): void {
    this.consumers.push(consumer);
  }

  /** @throws The same errors as {@link MessageIndexer.end}. */
  endContent(summary: ArchiveSummary): IndexedContent {
    return { index: this.end(summary), consumers: this.consumers };
  }
}
