import type { ReviewSource } from './review/reviewRow';

/** The streams that are restored from one backup. */
export interface RestoreSource extends ReviewSource {
  streams: string[];
  /** Sentences about newer backups that could not be read when this one was chosen. */
  gaps?: string[];
}
