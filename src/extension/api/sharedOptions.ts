import type { CancellationToken } from 'vscode';

/** Options shared by all long-running commands. */
export interface Cancellable {
  /** Token that cancels the operation. The result reports the work that was done before the cancellation. */
  token?: CancellationToken;
}

/** Options shared by all commands that change something on a context's server. */
export interface Writing {
  /**
   * The context's name, repeated as confirmation. Required for a context that is listed in the
   * `jetstream.protectedContexts` setting. Pass a list if the call writes to several protected contexts.
   */
  confirmContext?: string | string[];
}

/** Options shared by the commands that save, compare or apply configuration files. */
export interface ExcludingConsumers {
  /**
   * Names of the consumers that an application manages, in which `*` matches any text. They are not saved, compared or
   * applied. Default: none, regardless of the `jetstream.excludeConsumers` setting.
   */
  excludeConsumers?: string | string[];
}

/** Options of a command whose changes of configuration can delete messages. */
export interface BackingUpFirst {
  /**
   * Whether a stream gets a verified safety backup before an update deletes its messages. If that is impossible, nothing is
   * changed, and the error has the `option` `backupFirst`. Default: true.
   */
  backupFirst?: boolean;
}

/** Options of a command that can write a stream's messages to a backup, a safety backup or an archive. */
export interface SavingMessages {
  /**
   * Whether messages may be written unencrypted although the stream's latest backup, or the source, is encrypted. Otherwise
   * nothing is changed, and the error has the code `confirmationRequired` and this `option`. Configured keys are always used.
   * Default: false.
   */
  allowUnencrypted?: boolean;
}
