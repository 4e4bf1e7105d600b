import type { ConnectionSettings } from '../../src/engine/model';
import type { Release } from './buildRelease';
import type { StoredItem } from './fixtureRecord';

/** Inputs shared by the steps that write one fixture. */
export interface FixtureRun {
  release: Release;
  url: string;
  settings: ConnectionSettings;
  /** Absolute path of the folder that the release writes to. */
  folder: string;
  /**
   * Keys (`<stream>` or `<stream>/<consumer>`) of all configurations on the server before the release writes anything.
   */
  configurations: string[];
  signal: AbortSignal;
}

/** A stored item with its path as the release returned it: absolute, or undefined if the release wrote nothing. */
export type WrittenItem = Omit<StoredItem, 'path'> & { path: string | undefined };
