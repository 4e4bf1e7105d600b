import {
  isBackupError,
  type AccountInfo,
  type FirstStreams,
  type JetStreamApi,
  type StreamListing,
} from '../../../engine';
import { Pace } from './pace';

/** What was read of an account. One part may be refused without the other. */
export interface AccountReading {
  account: PromiseSettledResult<AccountInfo>;
  /**
   * Absent where it was not asked for again, because nothing seems to have changed or because it takes long. One that failed
   * stays the last until there is another.
   */
  listing?: PromiseSettledResult<StreamListing>;
}

/** Reads an account and its streams, and again: then the streams only where the small answer of the account has changed. */
export class AccountReader {
  private readonly pace = new Pace();
  private readonly account = unlessRefused<AccountInfo>();
  private readonly listing = unlessRefused<StreamListing>();
  private lastUse: string | undefined;
  /** Something changed that was not listed yet. */
  private isBehind = false;
  private failed: PromiseRejectedResult | undefined;

  /**
   * Everything; both are asked for side by side.
   *
   * @param onFirst is told of the beginning of a long listing
   */
  async read(api: JetStreamApi, onFirst?: (first: FirstStreams) => void): Promise<Required<AccountReading>> {
    const [account, listing] = await Promise.all([this.account(() => api.accountInfo()), this.list(api, onFirst)]);
    this.lastUse = useOf(account);
    return { account, listing };
  }

  /** @param told whether the servers said that streams changed */
  async readAgain(api: JetStreamApi, told: boolean): Promise<AccountReading> {
    const account = await this.account(() => api.accountInfo());
    const use = useOf(account);
    this.isBehind ||= told || use === undefined || use !== this.lastUse;
    this.lastUse = use;
    if (this.pace.isDue(this.isBehind)) return { account, listing: await this.list(api) };
    return this.failed === undefined ? { account } : { account, listing: this.failed };
  }

  private async list(api: JetStreamApi, onFirst?: (first: FirstStreams) => void) {
    const listing = await this.pace.spend(() => this.listing(() => api.listStreams(onFirst)));
    this.failed = listing.status === 'rejected' ? listing : undefined;
    this.isBehind = this.failed !== undefined;
    return listing;
  }
}

/** Asks again each time, but not for what the user may not see: the server would note each attempt. */
function unlessRefused<T>(): (ask: () => Promise<T>) => Promise<PromiseSettledResult<T>> {
  let refused: PromiseRejectedResult | undefined;
  return async (ask) => {
    if (refused !== undefined) return refused;
    const [result] = await Promise.allSettled([ask()]);
    if (result.status === 'rejected' && isBackupError(result.reason) && result.reason.code === 'permissionDenied')
      refused = result;
    return result;
  };
}

/** What changes with the streams and their messages; undefined where the user may not see it. */
function useOf(account: PromiseSettledResult<AccountInfo>): string | undefined {
  if (account.status === 'rejected') return undefined;
  const { memory, storage, streams, consumers } = account.value;
  return [memory, storage, streams, consumers].join(' ');
}
