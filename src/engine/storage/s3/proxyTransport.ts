import type { HttpRequest, HttpResponse } from '@smithy/core/protocols';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { Agent as HttpAgent, type ClientRequest, type IncomingMessage } from 'node:http';
import type { AgentOptions } from 'node:https';
import { BlockList, isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { messageOf } from '../../errors';
import { escapeInvisible } from '../../util/text/escape';
import { describeInvalidProxy, type ProxySetting } from '../proxySetting';
import {
  isCertificateError,
  isUnreachable,
  ProxyError,
  systemCodeOf,
  type Diagnosis,
  type ProxiedReply,
} from './diagnoseFailure';
import { HttpTransport, StallError, withoutBrackets, type SendOptions } from './httpTransport';

/** Stall timeouts in which a tunnel must be open. That takes two connections, so it exceeds the limit for a direct one. */
const tunnelPeriods = 1 / 2;

/** Error for a proxy that replied itself instead of connecting to the service. */
class RefusalError extends Error {
  constructor(readonly status: number) {
    super(`status ${status}`);
  }
}

/** Sends HTTPS requests through a proxy, unless their host is excluded. This module is imported only if a proxy is set. */
export class ProxyTransport {
  /** Whether the latest attempt failed because the proxy did not respond. */
  isSilent = false;
  /** Undefined if the setting is not valid, which must not fail the requests that need no proxy. */
  private readonly proxy: { url: URL; transport: HttpTransport } | undefined;

  constructor(
    private readonly setting: ProxySetting,
    private readonly direct: HttpTransport,
    agentOptions: AgentOptions,
    periodMs: number,
  ) {
    const { url } = setting;
    // The library's `getName` is typed with options that only it passes.
    const agents = url && { httpAgent: new HttpAgent(), httpsAgent: new TunnelAgent(url, agentOptions) as HttpAgent };
    this.proxy = agents && { url, transport: new HttpTransport(agents, periodMs, tunnelPeriods) };
  }

  async handle(request: HttpRequest, options: SendOptions = {}): Promise<{ response: HttpResponse }> {
    const { protocol, hostname, port = protocol === 'https:' ? 443 : 80 } = request;
    this.isSilent = false;
    if (isException(this.setting.exceptions, hostname, port)) return await this.direct.handle(request, options);
    if (protocol !== 'https:') return await this.sendWithoutTls(request, options);
    return await this.sendThroughProxy(request, options);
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
      const text =
        `the service is unreachable (${systemCodeOf(error) || 'timeout'}), and the proxy in ${this.setting.source} ` +
        'is not used for an http endpoint. Check the endpoint and the network, or use https.';
      throw new ProxyError({ recovery: 'reconnect', outage: 'suspected', text });
    }
  }

  private async sendThroughProxy(request: HttpRequest, options: SendOptions): Promise<{ response: HttpResponse }> {
    const bypass = `To connect directly, add ${withoutBrackets(request.hostname)} to ${this.setting.exceptionsSource}.`;
    if (this.proxy === undefined)
      throw new ProxyError({ recovery: 'none', text: `${describeInvalidProxy(this.setting)} ${bypass}` });
    const { url, transport } = this.proxy;
    try {
      const { response } = await transport.handle(request, options);
      if (isProxyReply(request, response)) {
        (response.body as IncomingMessage).destroy();
        throw new RefusalError(response.statusCode);
      }
      const proxyHint = `The bucket's policy may also deny the address of the proxy ${url.origin}. ${bypass}`;
      return { response: Object.assign(response, { proxyHint } satisfies ProxiedReply) };
    } catch (error) {
      if (error instanceof StallError && error.wasConnected) throw error;
      this.isSilent = error instanceof StallError;
      const diagnosis = diagnoseProxyFailure(error, url, this.setting.source);
      throw new ProxyError({ ...diagnosis, text: `${diagnosis.text} ${bypass}` });
    }
  }
}

/** Opens each connection through a tunnel, and fails the request if the proxy refuses that. */
class TunnelAgent extends HttpsProxyAgent<string> {
  constructor(
    { origin, username, password }: URL,
    private readonly agentOptions: AgentOptions,
  ) {
    const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
    // The library logs its URL if DEBUG is set, so the password must not be in it.
    super(origin, { ...agentOptions, headers: username === '' ? {} : { 'Proxy-Authorization': `Basic ${login}` } });
  }

  override async connect(
    request: ClientRequest,
    options: Parameters<HttpsProxyAgent<string>['connect']>[1],
  ): Promise<Socket> {
    let status = 200;
    request.once('proxyConnect', ({ statusCode }: { statusCode: number }) => (status = statusCode));
    // The library applies the options of its constructor only to the connection to the proxy.
    return await super.connect(request, { ...this.agentOptions, ...options }).finally(() => {
      // The library would pass a refusal on as the service's reply. tinyproxy rejects a wrong password with 401.
      if (status !== 200) throw new RefusalError(status === 401 ? 407 : status);
    });
  }
}

/** Never quotes the setting, because it can contain a password. */
function diagnoseProxyFailure(error: unknown, { origin, username }: URL, source: string): Diagnosis {
  const proxy = `the proxy ${origin}`;
  if (isCertificateError(error)) {
    const text = `the TLS certificate received through ${proxy} is not trusted (${escapeInvisible(messageOf(error))}). Check the endpoint, or add the certificate authority to this computer or to AWS_CA_BUNDLE.`;
    return { recovery: 'trust', text };
  }
  if (!(error instanceof RefusalError)) {
    const cause =
      error instanceof StallError
        ? `${proxy} did not respond`
        : `the connection through ${proxy} failed (${systemCodeOf(error) || 'no valid reply'})`;
    const text = `${cause}. Check the endpoint, the network and ${source}.`;
    return { recovery: isUnreachable(error) ? 'reconnect' : 'retry', outage: 'suspected', text };
  }
  if (error.status === 407) {
    const text =
      username === ''
        ? `${proxy} requires a user name and password. Add them to the URL in ${source}.`
        : `${proxy} rejected the user name or password. Correct them in ${source}.`;
    return { recovery: 'reconnect', outage: 'suspected', text };
  }
  const text = `${proxy} did not connect to the service (${error.message}). Check the endpoint, and that the proxy allows it.`;
  return { recovery: error.status >= 500 ? 'retry' : 'reconnect', outage: 'suspected', text };
}

/**
 * Returns whether a reply comes from a proxy that inspects TLS. Such a proxy opens every tunnel, and then refuses the
 * request with a web page or plain text. The services send their errors as XML or JSON.
 */
function isProxyReply({ method }: HttpRequest, { statusCode, headers }: HttpResponse): boolean {
  // Google Cloud Storage labels its multipart replies as HTML, but marks them with its own header.
  if ('x-amz-request-id' in headers || 'x-guploader-uploadid' in headers) return false;
  // It labels even an empty success as HTML. A page can have an ETag too, but not in the form of an object's.
  const { etag, 'content-length': length } = headers;
  const seemsEmpty = statusCode === 204 || (length === undefined ? etag !== undefined : length === '0');
  const isWrite = method !== 'GET' && method !== 'HEAD';
  if (statusCode < 300 && ((isWrite && seemsEmpty) || /^"?[\da-f]{32}\b/i.test(etag ?? ''))) return false;
  const type = headers['content-type'] ?? '';
  return type.startsWith('text/html') || (type.startsWith('text/plain') && (statusCode === 403 || statusCode >= 500));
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
