import type { CancellationToken } from 'vscode';
import {
  removeSet,
  type BackupResult,
  type RestorePlan,
  type RestoreRequest,
  type RestoreResult,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { ContextRequest } from './contextRequest';
import { notCopied } from './notCopied';
import type { Transfers } from './transfers';
import type { UndoPlaces } from './undoPlaces';
import { nameOrCount } from '../../ui/format';

/** What is copied from one context into another, and how. */
export interface CopyRequest extends Pick<
  RestoreRequest,
  'overrides' | 'cleanUp' | 'renameTo' | 'assumeLost' | 'inactive'
> {
  from: string;
  streams: string[];
  /** What becomes of a stream that is there; `replace` backs it up, deletes it, and restores the copy. */
  existing: 'fail' | 'replace';
  /** Looks at the plan, and throws where it is not to be carried out. */
  check?: (plan: RestorePlan) => void;
}

/**
 * Copies of streams from one context into another. On the way each is in a verified backup set, which is removed at the end;
 * where the window ends before, it is a backup like any other.
 */
export class Copies {
  constructor(
    private readonly transfers: Transfers,
    private readonly places: UndoPlaces,
  ) {}

  /** Copies streams without a question. Those that cannot be backed up are in the result like those that fail later. */
  async copy(permit: WritePermit, copy: CopyRequest, token?: CancellationToken): Promise<RestoreResult> {
    const { from, check, ...rest } = copy;
    const begin = performance.now();
    return await this.through(
      copy,
      async ({ directory, streams }) => {
        const lost = notCopied(from, { directory, streams });
        const saved = streams.map(({ name }) => name).filter((name) => !lost.some((each) => each.name === name));
        if (directory === undefined || saved.length === 0) return { streams: lost, seconds: secondsSince(begin) };
        const request: ContextRequest<RestoreRequest> = {
          ...rest,
          ...{ context: permit.context, source: directory, streams: saved },
        };
        const plan = await this.transfers.planRestore(request, token);
        check?.(plan);
        const result = await this.transfers.restore(permit, request, plan, token);
        return { streams: [...result.streams, ...lost], seconds: secondsSince(begin) };
      },
      token,
    );
  }

  /**
   * Backs streams up, and removes that backup as soon as `use` is through with it: unless a stream was given up for it, and
   * is nowhere else by now.
   */
  async through<T extends RestoreResult | undefined>(
    { from: context, streams }: Pick<CopyRequest, 'from' | 'streams'>,
    use: (saved: BackupResult) => Promise<T>,
    token?: CancellationToken,
  ): Promise<T> {
    const what = nameOrCount(streams);
    const saved = await this.transfers.backup(
      {
        ...{ context, streams, backupFolder: this.places.safetyFolder() },
        ...{ data: true, consumers: true, checkMessages: false, keepPartial: false },
      },
      t('Reading {0} of {1}', what, context),
      token,
    );
    const { directory } = saved;
    let result: T | undefined;
    try {
      return (result = await use(saved));
    } finally {
      const isNeeded = result?.streams.some(
        ({ replaced }) => replaced?.savedIn === directory || replaced?.unfinished === true,
      );
      // What cannot be removed is a backup like any other, and no failure of the copy.
      if (directory !== undefined && isNeeded !== true) await removeSet(directory).catch(() => undefined);
    }
  }
}

function secondsSince(begin: number): number {
  return (performance.now() - begin) / 1000;
}
