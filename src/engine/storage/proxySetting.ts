import type { S3Settings } from './s3Settings';

export interface ProxySetting {
  /** Undefined if the setting is not the URL of an HTTP proxy. The URL can contain a password. */
  url: URL | undefined;
  /** Name of the variable or setting with the URL, for error messages. */
  source: string;
  /** The hosts that never use the proxy, in the format of `NO_PROXY`. */
  exceptions: string;
  /** Name of the variable or setting with those hosts, for error messages. */
  exceptionsSource: string;
}

/** The hosts for which VS Code never uses a proxy. */
const loopbackHosts = 'localhost,127.0.0.1,::1';

/** Returns the proxy for HTTPS requests from VS Code's settings or the environment, or undefined if none is set. */
export function readProxySetting({ proxy, noProxy, skipsProxyForLoopback }: S3Settings = {}): ProxySetting | undefined {
  const proxyVariable = selectVariable('https_proxy');
  const noProxyVariable = selectVariable('no_proxy');
  const url = proxy ?? process.env[proxyVariable];
  if (!url) return undefined;
  const exceptions = noProxy ?? process.env[noProxyVariable] ?? '';
  const alternative = proxy === undefined ? '' : ' or the setting "http.noProxy"';
  return {
    url: parseProxyUrl(url),
    source: proxy === undefined ? proxyVariable : 'the setting "http.proxy"',
    exceptions: skipsProxyForLoopback ? `${exceptions},${loopbackHosts}` : exceptions,
    // The setting replaces the variable, so advice to change the variable would have no effect then.
    exceptionsSource: noProxy === undefined ? noProxyVariable + alternative : 'the setting "http.noProxy"',
  };
}

/** Never quotes the setting, because it can contain a password. */
export function describeInvalidProxy({ source }: ProxySetting): string {
  return `${source} is not the URL of an HTTP proxy. Write it as http://host:port, optionally with a percent-encoded user:password@ before the host.`;
}

/** Prefers the lowercase name if that variable is set, as curl and the AWS CLI do. */
function selectVariable(name: string): string {
  return process.env[name] ? name : name.toUpperCase();
}

function parseProxyUrl(text: string): URL | undefined {
  const withScheme = text.includes('://') ? text : `http://${text.trim()}`;
  const url = URL.canParse(withScheme) ? new URL(withScheme) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol)) return undefined;
  // With an unencoded `/`, `?` or `#` in the password, the user name would be taken for the host.
  return (url.pathname + url.search + url.hash).includes('@') ? undefined : url;
}
