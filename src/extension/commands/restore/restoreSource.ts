import type { ReviewSource } from './review/reviewRow';

/** The streams that are restored from one backup. */
export interface RestoreSource extends ReviewSource {
  streams: string[];
  /** Sentences about the requested streams that this backup lacks, and about newer backups that could not be read. */
  gaps?: string[];
}
