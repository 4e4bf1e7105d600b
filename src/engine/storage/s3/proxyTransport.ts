import type { HttpRequest, HttpResponse } from '@smithy/core/protocols';
import { Agent as HttpAgent, request as requestHttp, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as requestHttps, type AgentOptions, type RequestOptions } from 'node:https';
import { BlockList, isIP } from 'node:net';
import { unescape } from 'node:querystring';
import type { Duplex } from 'node:stream';
import { messageOf } from '../../errors';
import { escapeInvisible } from '../../util/text/escape';
import { isCertificateError, isUnreachable, NoRouteError, systemCodeOf } from './diagnoseFailure';
import { HttpTransport, StallError, withoutBrackets, type SendOptions } from './httpTransport';

interface ProxySetting {
  /** The URL as the user wrote it. It can contain a password. */
  url: string;
  /** Name of the variable or setting, for error messages. */
  source: string;
  /** The hosts that never use the proxy, in the format of `NO_PROXY`. */
  exceptions: string;
}

/** Timeout in milliseconds after which a tunnel that is not open yet is closed. Its request normally fails earlier. */
const tunnelTimeoutMs = 60_000;

/** Error for a proxy that replied itself instead of connecting to the service, or whose address the service may have denied. */
class RefusalError extends Error {
  constructor(
    readonly status: number | undefined,
    readonly isFromService = false,
  ) {
    super(`status ${status}`);
  }
}

/**
 * Sends HTTPS requests directly, and through a proxy if no direct connection can be established. Other tools always use
 * the proxy, but many proxies refuse a company's internal services. This module is imported only if a proxy is set.
 */
export class ProxyTransport {
  /** Whether the latest attempt failed because the proxy did not respond. */
  isSilent = false;
  /** Undefined if the setting is not valid, which must not fail the requests that need no proxy. */
  private readonly proxy: { url: URL; transport: HttpTransport } | undefined;
  /** The services, as `host:port`, whose last request through the proxy worked. They try the proxy first. */
  private readonly proxiedServices = new Set<string>();
  /** The services that have replied directly. Their access policy may deny the proxy's address. */
  private readonly directServices = new Set<string>();
  /** The services whose direct TLS handshake gets as much time as it does without a proxy setting. */
  private readonly slowServices = new Set<string>();

  constructor(
    private readonly setting: ProxySetting,
    private readonly direct: HttpTransport,
    agentOptions: AgentOptions,
    periodMs: number,
  ) {
    const url = parseProxyUrl(setting.url);
    const agents = url && { httpAgent: new HttpAgent(), httpsAgent: new TunnelAgent(url, agentOptions) };
    this.proxy = agents && { url, transport: new HttpTransport(agents, periodMs) };
  }

  async handle(request: HttpRequest, options: SendOptions = {}): Promise<{ response: HttpResponse }> {
    const { protocol, hostname, port = protocol === 'https:' ? 443 : 80 } = request;
    this.isSilent = false;
    if (isException(this.setting.exceptions, hostname, port)) return await this.direct.handle(request, options);
    if (protocol !== 'https:') return await this.sendWithoutTls(request, options);
    const service = `${hostname}:${port}`;
    const routes = this.proxiedServices.has(service) ? (['proxy', 'direct'] as const) : (['direct', 'proxy'] as const);
    const errors: { direct?: unknown; proxy?: unknown } = {};
    const isSlow = this.slowServices.has(service);
    for (const route of routes) {
      const attempt = { ...options, handshake: { isDone: false, isUrgent: route === 'proxy' || !isSlow } };
      try {
        if (route === 'direct') {
          const result = await this.direct.handle(request, attempt);
          this.directServices.add(service);
          return result;
        }
        const result = await this.sendThroughProxy(request, attempt, this.directServices.has(service));
        this.proxiedServices.add(service);
        return result;
      } catch (error) {
        if ((options.abortSignal as AbortSignal | undefined)?.aborted) throw error;
        if (route === 'proxy') this.proxiedServices.delete(service);
        // If the service may have received the request, the caller decides whether to repeat it.
        if (attempt.handshake.isDone && !(error instanceof RefusalError)) throw error;
        if (route === 'direct' && !isNetworkError(error)) throw error;
        errors[route] = error;
      }
    }
    // After a timeout, the next direct attempt waits longer. If it fails too, the service is not merely slow.
    if (isSlow) this.slowServices.delete(service);
    else if (errors.direct instanceof StallError) this.slowServices.add(service);
    this.isSilent = errors.proxy instanceof StallError;
    const text = `${describeDirectFailure(errors.direct)}, and ${this.describeProxyFailure(errors.proxy)}`;
    throw new NoRouteError(text, errors.direct, errors.proxy, isSlow && this.isSilent);
  }

  updateHttpClientConfig(): void {}

  httpHandlerConfigs(): Record<string, never> {
    return {};
  }

  private async sendWithoutTls(request: HttpRequest, options: SendOptions): Promise<{ response: HttpResponse }> {
    try {
      return await this.direct.handle(request, options);
    } catch (error) {
      if (!isUnreachable(error)) throw error;
      const text = `${describeDirectFailure(error)}, and the proxy in ${this.setting.source} is not used for an http endpoint.`;
      throw new NoRouteError(`${text} Check the endpoint and the network, or use https.`, error, undefined);
    }
  }

  /** @param wasDirect Whether the direct route has worked. A denial then counts as the failure of this route. */
  private async sendThroughProxy(
    request: HttpRequest,
    options: SendOptions,
    wasDirect: boolean,
  ): Promise<{ response: HttpResponse }> {
    if (this.proxy === undefined) throw new Error('the proxy is not valid');
    const result = await this.proxy.transport.handle(request, options);
    const isRefusal = isProxyReply(request, result.response);
    if (!isRefusal && !(wasDirect && result.response.statusCode === 403)) return result;
    (result.response.body as IncomingMessage).destroy();
    throw new RefusalError(result.response.statusCode, !isRefusal);
  }

  /** Returns the cause and the next step. Never quotes the setting, because it can contain a password. */
  private describeProxyFailure(error: unknown): string {
    const { source } = this.setting;
    if (this.proxy === undefined)
      return `${source} is not the URL of an HTTP proxy. Write it as http://host:port, optionally with a percent-encoded user:password@ before the host.`;
    const { origin, username } = this.proxy.url;
    const proxy = `the proxy ${origin}`;
    if (error instanceof RefusalError && error.status === 407) {
      return username === ''
        ? `${proxy} requires a user name and password. Add them to the URL in ${source}.`
        : `${proxy} rejected the user name or password. Correct them in ${source}.`;
    }
    if (error instanceof RefusalError && error.isFromService)
      return `it denied the access through ${proxy}. Check the credentials, and that the bucket's policy allows the proxy.`;
    if (error instanceof RefusalError)
      return `${proxy} did not connect to it (${error.message}). Check the endpoint, and that the proxy allows it.`;
    if (isCertificateError(error))
      return `the TLS certificate received through ${proxy} is not trusted (${escapeInvisible(messageOf(error))}). Check the endpoint, or add the certificate authority to this computer or to AWS_CA_BUNDLE.`;
    const cause = error instanceof StallError ? 'did not respond' : `failed (${systemCodeOf(error)})`;
    return `${proxy} ${cause}. Check the endpoint, the network and ${source}.`;
  }
}

/** Opens each connection through a tunnel. The TLS handshake with the service is the same as on a direct connection. */
class TunnelAgent extends HttpsAgent {
  constructor(
    private readonly proxy: URL,
    options: AgentOptions,
  ) {
    super(options);
  }

  override createConnection(options: RequestOptions, done: (error: Error | null, socket: Duplex) => void): undefined {
    const { protocol, hostname, port, username, password } = this.proxy;
    const host = withoutBrackets(hostname);
    const target = `${options.host?.includes(':') ? `[${options.host}]` : options.host}:${options.port}`;
    const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
    const headers = { host: target, ...(username !== '' && { 'proxy-authorization': `Basic ${login}` }) };
    const common = { method: 'CONNECT', host, port, path: target, headers };
    // By default, Node would check the proxy's certificate against the Host header, which names the service.
    const tls = { secureContext: this.options.secureContext, servername: isIP(host) === 0 ? host : '' };
    const tunnel =
      protocol === 'https:'
        ? requestHttps({ ...common, agent: new HttpsAgent(tls) })
        : requestHttp({ ...common, agent: new HttpAgent() });
    const timer = setTimeout(() => tunnel.destroy(new StallError(false)), tunnelTimeoutMs).unref();
    tunnel.once('close', () => clearTimeout(timer)).on('error', done);
    tunnel.once('connect', ({ statusCode = 0 }, socket) => {
      if (statusCode >= 200 && statusCode < 300)
        return done(null, super.createConnection({ ...options, socket } as RequestOptions) as Duplex);
      // tinyproxy rejects a wrong password with 401. Before the tunnel is open, that cannot be the service's reply.
      done(new RefusalError(statusCode === 401 ? 407 : statusCode), socket.destroy());
    });
    tunnel.end();
  }
}

/**
 * Returns whether a reply comes from a proxy that inspects TLS. Such a proxy opens every tunnel, and then refuses the
 * request with a web page or plain text. The services send their errors as XML or JSON.
 */
function isProxyReply({ method }: HttpRequest, { statusCode, headers }: HttpResponse): boolean {
  if ('x-amz-request-id' in headers) return false;
  // Google Cloud Storage labels even an empty success as HTML. A page can have an ETag too, but not in the form of an object's.
  const { etag, 'content-length': length } = headers;
  const seemsEmpty = statusCode === 204 || (length === undefined ? etag !== undefined : length === '0');
  const isWrite = method !== 'GET' && method !== 'HEAD';
  if (statusCode < 300 && ((isWrite && seemsEmpty) || /^"?[\da-f]{32}\b/i.test(etag ?? ''))) return false;
  const type = headers['content-type'] ?? '';
  return type.startsWith('text/html') || (type.startsWith('text/plain') && (statusCode === 403 || statusCode >= 500));
}

function parseProxyUrl(text: string): URL | undefined {
  const withScheme = text.includes('://') ? text : `http://${text.trim()}`;
  const url = URL.canParse(withScheme) ? new URL(withScheme) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol)) return undefined;
  // With an unencoded `/`, `?` or `#` in the password, the user name would be taken for the host.
  return (url.pathname + url.search + url.hash).includes('@') ? undefined : url;
}

/** Returns whether a list has `*`, the host or one of its parent domains, with or without the port, or a range with it. */
export function isException(list: string, hostname: string, port: number): boolean {
  const host = withoutBrackets(hostname);
  return list
    .toLowerCase()
    .split(/[\s,]+/)
    .some((entry) => {
      if (entry.includes('/')) return isInRange(host, entry);
      const domain = entry.replace(/^\*?\./, '');
      const names = [host, hostname, `${hostname}:${port}`];
      return entry === '*' || (domain !== '' && names.some((name) => `.${name}`.endsWith(`.${domain}`)));
    });
}

function isInRange(host: string, range: string): boolean {
  const [network = '', bits = ''] = range.split('/');
  const family = isIP(network) === 6 ? 'ipv6' : 'ipv4';
  if (isIP(network) === 0 || !/^\d+$/.test(bits) || Number(bits) > (family === 'ipv6' ? 128 : 32)) return false;
  const addresses = new BlockList();
  addresses.addSubnet(network, Number(bits), family);
  return addresses.check(host, family);
}

/** Returns whether an error is a timeout or has a code of the operating system. No error about a certificate has one. */
function isNetworkError(error: unknown): boolean {
  return error instanceof StallError || /^E(?!RR)/.test(systemCodeOf(error));
}

function describeDirectFailure(error: unknown): string {
  const code = systemCodeOf(error) || 'timeout';
  const detail = code === 'EPROTO' ? 'TLS failed; the endpoint may use http' : code;
  return `the service is not reachable directly (${detail})`;
}
