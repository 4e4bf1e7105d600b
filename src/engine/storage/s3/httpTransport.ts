import { buildQueryString, HttpResponse, type HttpRequest } from '@smithy/core/protocols';
import { request as requestHttp, type Agent as HttpAgent, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import { onAbort } from '../../util/async/abort';

interface Agents {
  httpAgent: HttpAgent;
  httpsAgent: HttpAgent;
}

export interface SendOptions {
  abortSignal?: unknown;
}

/** Error for a request that made no progress. */
export class StallError extends Error {
  /** The name by which the clients of STS and SSO recognize a failure that they can retry. */
  override readonly name = 'TimeoutError';

  constructor(readonly wasConnected: boolean) {
    super(wasConnected ? 'the service stopped responding' : 'the connection was not established');
  }
}

// The limits on silence are counted in periods. A period is the stall timeout, by default 15 seconds.
const checksPerPeriod = 6;
/** Amazon S3 can take "several minutes" to join parts. It sends white space meanwhile, but other services send nothing. */
const completionPeriods = 20;
/** Bytes that the slowest supported connection sends in one period. By default, that is 70 kbit/s. */
const minBytesPerPeriod = 128 * 1024;
/** Maximum periods to wait for buffered uploads, by what is known about the connection. */
const maxDrainPeriods = { fast: 2, unknown: 16, slow: 64 };
/** A connection is fast if the service confirms a body of at least this size within a quarter of a period. */
const minSampleBytes = 4 * 1024 * 1024;
const writeBytes = 64 * 1024;

/**
 * Sends the requests of the SDK, and fails those that make no progress. The SDK's own socket timeout cannot do that: the
 * operating system and proxies accept megabytes of an upload immediately, and on a slow network the socket then appears
 * idle while they send them. Other requests wait behind the same bytes. So a request may be silent for one period, plus
 * the time that the unconfirmed uploads could need.
 */
export class HttpTransport {
  private unconfirmedBytes = 0;
  private speed: keyof typeof maxDrainPeriods = 'unknown';

  /** @param connectPeriods Periods in which a connection must be established. */
  constructor(
    private readonly agents: Agents,
    private readonly periodMs: number,
    private readonly connectPeriods = 1 / 3,
  ) {}

  handle(request: HttpRequest, options: SendOptions = {}): Promise<{ response: HttpResponse }> {
    return new Promise((resolve, reject) => {
      const abortSignal = options.abortSignal as AbortSignal | undefined;
      abortSignal?.throwIfAborted();
      const content = (request.body ?? '') as string | Uint8Array;
      const body = typeof content === 'string' ? Buffer.from(content) : content;
      const outgoing = this.open(request);
      let reply: IncomingMessage | undefined;
      const fail = (error: Error) => {
        // A request that still waits for a proxy's tunnel has no socket, and closes only later.
        stopWatching();
        reply?.destroy(error);
        outgoing.destroy(error);
        reject(error);
      };
      outgoing.on('error', reject).once('response', (incoming) => {
        reply = incoming;
        // A service can reject an upload without reading it. The rest is not sent, so the connection cannot be reused.
        incoming.once('end', () => outgoing.writableEnded || outgoing.destroy());
        const fields = Object.entries(incoming.headers).map(([name, value = '']) => [name, String(value)] as const);
        const headers = Object.fromEntries(fields);
        resolve({ response: new HttpResponse({ statusCode: incoming.statusCode ?? 0, headers, body: incoming }) });
      });
      let sentBytes = 0;
      const sendNext = (error?: Error | null) => {
        if (error || reply !== undefined || outgoing.destroyed) return;
        const chunk = body.subarray(sentBytes, (sentBytes += writeBytes));
        if (sentBytes < body.length) outgoing.write(chunk, sendNext);
        else outgoing.end(chunk);
      };
      const isCompletion = request.method === 'POST' && 'uploadId' in request.query;
      const replyPeriods = isCompletion ? completionPeriods : 1;
      const stopWatching = this.watch(outgoing, () => sentBytes, replyPeriods, fail);
      const stopListening = onAbort(abortSignal, () => fail(new Error('the request was canceled')));
      outgoing.once('close', () => (stopWatching(), stopListening()));
      this.countUntilConfirmed(outgoing, body.length);
      sendNext();
    });
  }

  updateHttpClientConfig(): void {}

  httpHandlerConfigs(): Record<string, never> {
    return {};
  }

  private open({ protocol, hostname, port, method, path, query, headers }: HttpRequest): ClientRequest {
    const search = buildQueryString(query);
    const host = withoutBrackets(hostname);
    // Without `protocol`, the proxy's agent would infer it from the call stack, and not reuse its connections.
    const options = { protocol, host, port, method, headers, path: search === '' ? path : `${path}?${search}` };
    return protocol === 'https:'
      ? requestHttps({ ...options, agent: this.agents.httpsAgent })
      : requestHttp({ ...options, agent: this.agents.httpAgent });
  }

  /** Counts a body as unconfirmed from when its connection is established until the service replies. */
  private countUntilConfirmed(outgoing: ClientRequest, bytes: number): void {
    const startedAt = performance.now();
    let countedBytes = 0;
    const count = (total: number) => {
      this.unconfirmedBytes += total - countedBytes;
      countedBytes = total;
    };
    outgoing.once('socket', (socket) =>
      socket.connecting ? socket.once('connect', () => count(bytes)) : count(bytes),
    );
    outgoing.once('close', () => count(0));
    outgoing.once('response', ({ statusCode }) => {
      count(0);
      if (statusCode !== 200 || bytes < minSampleBytes) return;
      if (performance.now() - startedAt < this.periodMs / 4) this.speed = 'fast';
      else if (this.speed === 'fast') this.speed = 'unknown';
    });
  }

  /**
   * Calls `onStall` if a request is silent for too long, and returns the function that stops watching. It counts checks
   * instead of time, so that a suspended process does not blame the service.
   */
  private watch(
    outgoing: ClientRequest,
    countSentBytes: () => number,
    replyPeriods: number,
    onStall: (error: StallError) => void,
  ): () => void {
    let reply: IncomingMessage | undefined;
    outgoing.once('response', (incoming) => (reply = incoming));
    let lastProgress = '';
    let silentChecks = 0;
    let peakBytes = 0;
    const timer = setInterval(() => {
      const isConnected = outgoing.socket?.connecting === false;
      const progress = isConnected ? `${countSentBytes()} ${outgoing.socket?.bytesRead}` : '';
      // Unread data means that this process is the slow side.
      const isWaitingForReader = reply !== undefined && (reply.complete || reply.readableLength > 0);
      if (progress !== lastProgress || isWaitingForReader) silentChecks = peakBytes = 0;
      else silentChecks++;
      lastProgress = progress;
      peakBytes = Math.max(peakBytes, this.unconfirmedBytes);
      const drainPeriods = Math.min(peakBytes / minBytesPerPeriod, maxDrainPeriods[this.speed]);
      if (silentChecks < ((isConnected ? replyPeriods : this.connectPeriods) + drainPeriods) * checksPerPeriod) return;
      // The uploads may have needed more time than they were given, so the next attempt gets more.
      if (drainPeriods === maxDrainPeriods[this.speed]) this.speed = 'slow';
      this.closeIdleConnections();
      onStall(new StallError(isConnected));
    }, this.periodMs / checksPerPeriod);
    return () => clearInterval(timer);
  }

  /** Makes the next attempt use a new connection. A firewall that silently drops one connection often drops all. */
  private closeIdleConnections(): void {
    const pools = [this.agents.httpAgent, this.agents.httpsAgent].flatMap((agent) => Object.values(agent.freeSockets));
    for (const socket of pools.flatMap((sockets) => sockets ?? [])) socket.destroy();
  }
}

/** Returns the host name of a URL as a socket expects it, which differs for an IPv6 address. */
export function withoutBrackets(hostname: string): string {
  return hostname.replace(/^\[(.*)\]$/, '$1');
}
