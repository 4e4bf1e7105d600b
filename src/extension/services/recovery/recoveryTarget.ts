import type { CommandTarget } from '../../ids';

/**
 * Command argument that selects a context, and optionally a stream, backup or server, as a row does. It is a class so
 * that it is not mistaken for an options object, which would skip the command's prompts.
 */
export class RecoveryTarget implements CommandTarget {
  declare readonly stream?: string;
  declare readonly source?: string;
  declare readonly server?: string;

  constructor(
    readonly context: string,
    parts: Pick<CommandTarget, 'stream' | 'source' | 'server'> = {},
  ) {
    Object.assign(this, parts);
  }
}
