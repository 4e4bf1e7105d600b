import { once } from 'node:events';
import {
  createServer,
  request as sendRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface ProxiedRequest {
  /** Position among the requests since the last call of `inject`, starting at 1. */
  number: number;
  method: string;
  /** Decoded key of the object. Empty for a listing. */
  key: string;
  query: URLSearchParams;
  headers: IncomingHttpHeaders;
}

export interface Reply {
  status: number;
  headers: IncomingHttpHeaders;
  body: Buffer;
}

/** Faults that keep a request from reaching the server intact. */
const requestFaults = [
  'unavailable',
  'expired',
  'denied',
  'htmlPage',
  'reset',
  'stall',
  'truncateRequest',
  'corruptRequest',
] as const;
/** Faults after the server has carried out the request. `cutReply` halves the body and adjusts its length. */
const replyFaults = ['loseReply', 'truncateReply', 'stallReply', 'cutReply', 'corruptReply'] as const;
export const namedFaults = [...requestFaults, ...replyFaults];

/** A named fault, a reply to send instead of forwarding, or a function that changes the server's reply. */
export type Fault = (typeof namedFaults)[number] | Reply | ((reply: Reply) => Reply | Promise<Reply>);
/** Called before each request is forwarded. May wait, or act on the server or the client. */
export type FaultHook = (request: ProxiedRequest) => Fault | undefined | Promise<Fault | undefined>;

/** An HTTP proxy on 127.0.0.1 in front of an S3 server. It holds each body in memory. */
export interface FaultyProxy {
  readonly endpoint: string;
  /** The requests since the last call of `inject`. */
  readonly requests: readonly ProxiedRequest[];
  /** Milliseconds that are added to the Date header of each reply. */
  dateShiftMs: number;
  /** Sets the hook, or removes it, and clears `requests`. */
  inject(hook?: FaultHook): void;
  stop(): Promise<void>;
}

/** A hook that denies every deletion. */
export const refuseDeletes: FaultHook = ({ method, query }) =>
  method === 'DELETE' || query.has('delete') ? 'denied' : undefined;

/** Returns an error reply in the format of S3. */
export function errorReply(status: number, code: string, headers: IncomingHttpHeaders = {}): Reply {
  const body = `<?xml version="1.0" encoding="UTF-8"?><Error><Code>${code}</Code><Message>Injected.</Message></Error>`;
  return { status, headers: { 'content-type': 'application/xml', ...headers }, body: Buffer.from(body) };
}

const cannedReplies: Partial<Record<string, Reply>> = {
  unavailable: errorReply(503, 'SlowDown'),
  expired: errorReply(400, 'ExpiredToken'),
  denied: errorReply(403, 'AccessDenied'),
  htmlPage: {
    status: 200,
    headers: { 'content-type': 'text/html' },
    body: Buffer.from('<html><body>Sign in</body></html>'),
  },
};

/** Starts a proxy for the suite, and removes its faults after each test. Call this after `useS3Server`. */
export function useFaultyProxy(server: { readonly endpoint: string }): () => FaultyProxy {
  let proxy: FaultyProxy;
  before(async () => void (proxy = await startFaultyProxy(server.endpoint)));
  afterEach(() => {
    proxy.inject();
    proxy.dateShiftMs = 0;
  });
  after(() => proxy.stop());
  return () => proxy;
}

export async function startFaultyProxy(target: string): Promise<FaultyProxy> {
  let hook: FaultHook | undefined;
  const requests: ProxiedRequest[] = [];

  async function serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url = '', headers } = incoming;
    const [path = '', query] = url.split('?');
    const key = decodeURIComponent(path.split('/').slice(2).join('/'));
    const request = { number: requests.length + 1, method, key, query: new URLSearchParams(query), headers };
    requests.push(request);
    const body = await buffer(incoming);
    const fault = await hook?.(request);
    if (fault === 'stall') return;
    if (fault === 'reset') return void incoming.socket.resetAndDestroy();
    const canned = typeof fault === 'object' ? fault : cannedReplies[String(fault)];
    let reply =
      canned ??
      (await forward(target, incoming, fault === 'corruptRequest' ? flipBit(body) : body, fault === 'truncateRequest'));
    if (typeof fault === 'function') reply = await fault(reply);
    if (fault === 'loseReply') return void incoming.socket.resetAndDestroy();
    const sent =
      fault === 'corruptReply' ? flipBit(reply.body) : fault === 'cutReply' ? firstHalf(reply.body) : reply.body;
    const date = new Date(Date.now() + proxy.dateShiftMs).toUTCString();
    const replyHeaders = {
      ...reply.headers,
      date,
      ...(method !== 'HEAD' && { 'content-length': String(sent.length) }),
    };
    delete replyHeaders['transfer-encoding'];
    response.writeHead(reply.status, replyHeaders);
    if (fault !== 'truncateReply' && fault !== 'stallReply') return void response.end(sent);
    response.write(firstHalf(sent), () => fault === 'truncateReply' && incoming.socket.end());
  }

  const server = createServer((incoming, response) => void serve(incoming, response).catch(() => response.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const proxy: FaultyProxy = {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    dateShiftMs: 0,
    inject(newHook) {
      hook = newHook;
      requests.length = 0;
    },
    async stop() {
      const closed = once(server.close(), 'close');
      server.closeAllConnections();
      await closed;
    },
  };
  return proxy;
}

/** Forwards a request with its signed Host header. A truncated request ends in the middle of its body, and fails. */
function forward(
  target: string,
  { method, url, headers }: IncomingMessage,
  body: Buffer,
  truncates: boolean,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const request = sendRequest(target, { method, path: url, headers, agent: false }, (reply) => {
      buffer(reply).then(
        (bytes) =>
          resolve({
            status: reply.statusCode ?? 0,
            headers: { ...reply.headers, connection: 'keep-alive' },
            body: bytes,
          }),
        reject,
      );
    });
    request.on('error', reject);
    if (truncates && body.length > 0) request.write(firstHalf(body), () => request.destroy(new Error('truncated')));
    else request.end(body);
  });
}

function firstHalf(bytes: Buffer): Buffer {
  return bytes.subarray(0, bytes.length >> 1);
}

let flipCount = 0;

/** Flips a bit near the middle. Like a real fault, it does not hit the same byte twice in a row. */
function flipBit(bytes: Buffer): Buffer {
  const changed = Buffer.from(bytes);
  const offset = ((bytes.length >> 1) + (flipCount++ % 97)) % bytes.length;
  if (bytes.length > 0) changed.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  return changed;
}
