import {
  isBackupError,
  type AccountInfo,
  type FirstStreamPage,
  type JetStreamApi,
  type StreamListing,
} from '../../../engine';
import { DutyCycleThrottle } from './dutyCycleThrottle';

/**
 * The result of requesting the account info and the stream listing. The server may deny one request and allow the
 * other.
 */
export interface AccountReading {
  account: PromiseSettledResult<AccountInfo>;
  /**
   * The stream listing. Undefined if it was not requested again, because nothing appears to have changed or because
   * listing is slow. A failed listing is returned again until a new listing replaces it.
   */
  listing?: PromiseSettledResult<StreamListing>;
}

/**
 * Reads an account's info and lists its streams. A refresh repeats the expensive listing if the account's usage changed
 * or an advisory arrived, and otherwise only occasionally.
 */
export class AccountReader {
  private readonly listingThrottle = new DutyCycleThrottle();
  private readonly requestAccountInfo = stopAfterPermissionDenied<AccountInfo>();
  private readonly requestListing = stopAfterPermissionDenied<StreamListing>();
  private lastUsage: string | undefined;
  /** Whether the streams may have changed since the last successful listing. */
  private isListingStale = false;
  private failedListing: PromiseRejectedResult | undefined;

  /**
   * Requests the account info and the stream listing concurrently.
   *
   * @param onFirstPage Receives the first streams of a long listing.
   */
  async read(api: JetStreamApi, onFirstPage?: (first: FirstStreamPage) => void): Promise<Required<AccountReading>> {
    const [account, listing] = await Promise.all([
      this.requestAccountInfo(() => api.accountInfo()),
      this.list(api, onFirstPage),
    ]);
    this.lastUsage = usageFingerprintOf(account);
    return { account, listing };
  }

  /**
   * Refreshes the account info, and the stream listing if it is due.
   *
   * @param hasAdvisory Whether the servers sent an advisory that streams changed.
   */
  async refresh(api: JetStreamApi, hasAdvisory: boolean): Promise<AccountReading> {
    const account = await this.requestAccountInfo(() => api.accountInfo());
    const usage = usageFingerprintOf(account);
    this.isListingStale ||= hasAdvisory || usage === undefined || usage !== this.lastUsage;
    this.lastUsage = usage;
    const streamCount = account.status === 'fulfilled' ? account.value.streams : undefined;
    if (this.listingThrottle.isDue(this.isListingStale, streamCount)) return { account, listing: await this.list(api) };
    return this.failedListing === undefined ? { account } : { account, listing: this.failedListing };
  }

  private async list(api: JetStreamApi, onFirstPage?: (first: FirstStreamPage) => void) {
    const listing = await this.listingThrottle.measure(() => this.requestListing(() => api.listStreams(onFirstPage)));
    this.failedListing = listing.status === 'rejected' ? listing : undefined;
    this.isListingStale = this.failedListing !== undefined;
    return listing;
  }
}

/**
 * Returns a function that sends a request on every call until permission is denied. From then on it returns that
 * failure, because the server would log each attempt.
 */
function stopAfterPermissionDenied<T>(): (request: () => Promise<T>) => Promise<PromiseSettledResult<T>> {
  let denied: PromiseRejectedResult | undefined;
  return async (request) => {
    if (denied !== undefined) return denied;
    const [result] = await Promise.allSettled([request()]);
    if (result.status === 'rejected' && isBackupError(result.reason) && result.reason.code === 'permissionDenied')
      denied = result;
    return result;
  };
}

/**
 * Returns a fingerprint of the account's usage, which changes with its streams and messages. Undefined if the account
 * info could not be read.
 */
function usageFingerprintOf(account: PromiseSettledResult<AccountInfo>): string | undefined {
  if (account.status === 'rejected') return undefined;
  const { memory, storage, streams, consumers } = account.value;
  return [memory, storage, streams, consumers].join(' ');
}
