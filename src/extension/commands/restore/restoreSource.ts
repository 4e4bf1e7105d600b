/** The streams that are restored from one backup. */
export interface RestoreSource {
  /** Absolute path of the backup. */
  source: string;
  /** Display name of the backup. */
  name: string;
  streams: string[];
  /** True if the backup is deleted when the restore ends, so nothing may refer to it later. */
  passing?: true;
}
