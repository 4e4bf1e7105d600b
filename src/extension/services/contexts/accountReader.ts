import {
  isBackupError,
  type AccountInfo,
  type FirstStreams,
  type JetStreamApi,
  type StreamListing,
} from '../../../engine';
import { Pace } from './pace';

/** The result of reading an account. The server may deny one part and allow the other. */
export interface AccountReading {
  account: PromiseSettledResult<AccountInfo>;
  /**
   * The stream listing. Undefined if it was not requested again, because nothing appears to have changed or because
   * listing is slow. A failed listing is returned again until a new listing replaces it.
   */
  listing?: PromiseSettledResult<StreamListing>;
}

/**
 * Reads an account and its streams. On a refresh, the streams are listed again mainly if the small account info
 * response has changed.
 */
export class AccountReader {
  private readonly pace = new Pace();
  private readonly account = unlessRefused<AccountInfo>();
  private readonly listing = unlessRefused<StreamListing>();
  private lastUse: string | undefined;
  /** Whether there is a change that no listing reflects yet. */
  private isBehind = false;
  private failed: PromiseRejectedResult | undefined;

  /**
   * Requests the account info and the stream listing concurrently.
   *
   * @param onFirst Receives the first streams of a long listing.
   */
  async read(api: JetStreamApi, onFirst?: (first: FirstStreams) => void): Promise<Required<AccountReading>> {
    const [account, listing] = await Promise.all([this.account(() => api.accountInfo()), this.list(api, onFirst)]);
    this.lastUse = useOf(account);
    return { account, listing };
  }

  /**
   * Refreshes the account info, and the stream listing if it is due.
   *
   * @param told Whether the servers sent an advisory that streams changed.
   */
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

/**
 * Returns a function that sends a request on every call until permission is denied. From then on it returns that
 * failure, because the server would log each attempt.
 */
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

/**
 * Returns a fingerprint of the account's usage, which changes with its streams and messages. Undefined if the account
 * info could not be read.
 */
function useOf(account: PromiseSettledResult<AccountInfo>): string | undefined {
  if (account.status === 'rejected') return undefined;
  const { memory, storage, streams, consumers } = account.value;
  return [memory, storage, streams, consumers].join(' ');
}
