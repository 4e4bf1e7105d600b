import type { PeerCertificate } from 'node:tls';
import { ErrorCode as NatsCode, NatsError } from 'nats/lib/nats-base-client/core';
import { BackupError, ContextError, isBackupError, messageOf, reasonOf, type ErrorCode } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { isLoopbackAddress } from '../../util/isLoopbackAddress';
import { joinFirstNames } from '../../util/text/format';
import { isCommandLine, remoteMachineName } from '../../util/userTerms';
import { connectionLimitAdvice, isConnectionLimit } from './accountLimits';
import { lastAddressOf } from './lastAddress';
import { RouteError } from './routeError';
import { expiryOfJwt } from './userJwt';

/** The error for a peer that closed the connection before sending its INFO greeting. */
export class NoGreetingError extends Error {
  constructor() {
    super('the connection was closed before the server sent its INFO greeting');
  }
}

/** The error for a server that did not respond to two pings. */
export class DeadConnectionError extends Error {
  constructor() {
    super('the server stopped responding');
  }
}

const maxCertificateNames = 10;
const untrustedCodePattern = /SELF_SIGNED|DEPTH_ZERO|UNABLE_TO_/;
const untrustedCause = "the server's certificate is not trusted";
const untrustedAdvice = 'Set "ca" in the context to the certificate authority that signed it.';

/** The diagnosis of a failure: an error code, a human-readable cause, and advice. */
interface Diagnosis {
  code: ErrorCode;
  cause: string;
  advice: string;
  mayBeAtConnectionLimit?: true;
}

/** Creates the error for a failed connection attempt to a server of a context. The message contains no secrets. */
export function toConnectError(error: unknown, settings: ConnectionSettings, server: string): BackupError {
  if (isBackupError(error)) return error;
  const { code, cause, advice: diagnosisAdvice, ...details } = diagnose(error, settings, server);
  const reason = `cannot connect to ${describeRoute(server, settings)}: ${cause}. ${diagnosisAdvice}`;
  return new ContextError(code, settings.context, reason, { ...details, cause: error, context: settings.context });
}

/**
 * Creates the error for an established connection that was lost. `error` is the client's error, which is often
 * undefined.
 */
export function toConnectionLostError(error: unknown, settings: ConnectionSettings, server: string): BackupError {
  const {
    code,
    cause,
    advice: diagnosisAdvice,
  } = error === undefined || error === null
    ? { code: undefined, cause: 'the server closed it or became unreachable', advice: '' }
    : diagnose(error, settings, server);
  const errorCode = code === 'unauthorized' || code === 'timeout' ? code : 'connectionLost';
  const advice = errorCode === 'unauthorized' ? diagnosisAdvice : 'Check the server and the network, then try again.';
  const reason = `the connection to ${describeRoute(server, settings)} was lost: ${cause}. ${advice}`;
  return new ContextError(errorCode === 'timeout' ? 'connectionLost' : errorCode, settings.context, reason, {
    cause: error,
    ...(code === 'unauthorized' && { serverText: messageOf(error) }),
  });
}

/** Combines the failures of all servers into one error, with the most informative first. */
export function toAllServersFailedError(failures: readonly BackupError[], settings: ConnectionSettings): BackupError {
  const { context } = settings;
  const priority: ErrorCode[] = ['unauthorized', 'tlsFailed', 'invalidContext', 'timeout'];
  const ranked = [...failures].sort((a, b) => rank(priority, a.code) - rank(priority, b.code));
  const [first] = ranked;
  if (first === undefined) {
    return new BackupError('invalidContext', `Context "${context}" has no server URL. Set its "url".`, { context });
  }
  if (failures.length === 1) return first;
  const reason = `could not connect to any of its ${failures.length} servers. ${ranked.map(reasonOf).join(' ')}`;
  return new ContextError(first.code, context, reason, {
    cause: first,
    context,
    ...(failures.some((each) => each.mayBeAtConnectionLimit) && { mayBeAtConnectionLimit: true }),
  });
}

/** Returns whether a TLS handshake failed because no trusted authority signed the server's certificate. */
export function isUntrustedCertificateError(error: unknown): boolean {
  return untrustedCodePattern.test(codeOf(error));
}

/**
 * Creates the error for a certificate that the system does not trust.
 *
 * @param problems Sentences about the certificate paths in environment variables that were unusable.
 */
export function toUntrustedError(problems: readonly string[]): RouteError {
  const advice = `${untrustedAdvice} Alternatively, add that authority to the system's trust store or to SSL_CERT_FILE.`;
  return new RouteError('tlsFailed', untrustedCause, [advice, ...problems].join(' '));
}

function describeRoute(server: string, { socksProxy: proxy }: ConnectionSettings): string {
  return proxy === undefined ? server : `${server} through the SOCKS proxy ${proxy.host}:${proxy.port}`;
}

function rank(order: readonly ErrorCode[], code: ErrorCode): number {
  const position = order.indexOf(code);
  return position < 0 ? order.length : position;
}

function diagnose(error: unknown, settings: ConnectionSettings, server: string): Diagnosis {
  if (error instanceof RouteError) return { code: error.errorCode, cause: error.message, advice: error.advice };
  const code = codeOf(error);
  if (code === 'ECONNREFUSED')
    return { code: 'connectionRefused', cause: 'connection refused', advice: adviseOnRefusal(server) };
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return diagnoseCertificateName(error);
  return natsDiagnoses[code]?.(error, settings) ?? diagnoseSystemError(code, error, settings);
}

function adviseOnRefusal(server: string): string {
  if (!isLoopbackAddress(server)) return 'Start the server or correct the address.';
  const advice = 'Start the server or its port forward, or correct the address.';
  const machine = remoteMachineName();
  if (machine !== undefined) return `This window is remote, so the address refers to ${machine}. ${advice}`;
  return isCommandLine() ? `In a container, this address refers to the container itself. ${advice}` : advice;
}

function diagnoseCertificateName(error: unknown): Diagnosis {
  const { cert } = ((error instanceof NatsError && error.chainedError) || error) as { cert?: Partial<PeerCertificate> };
  const alternatives = cert?.subjectaltname?.match(/(?<=(?:^|, )(?:DNS|IP Address):)[^,]+/g);
  const names = [alternatives ?? cert?.subject?.CN ?? []].flat();
  return {
    code: 'tlsFailed',
    cause: `the server's certificate is for ${names.length > 0 ? joinFirstNames(names, maxCertificateNames) : 'another name'}, not for this address`,
    advice: 'Connect by a name in the certificate, or add this address to the certificate.',
  };
}

/** Diagnoses for errors from the NATS client or server, by the client's error code. */
const natsDiagnoses: Partial<Record<string, (error: unknown, settings: ConnectionSettings) => Diagnosis>> = {
  [NatsCode.AuthorizationViolation]: diagnoseUnauthorized,
  [NatsCode.AuthenticationExpired]: diagnoseUnauthorized,
  [NatsCode.AccountExpired]: diagnoseUnauthorized,
  [NatsCode.AuthenticationTimeout]: () => ({
    code: 'timeout',
    cause: 'authentication timed out',
    advice: 'Try again.',
  }),
  [NatsCode.Timeout]: (_, settings) => ({
    code: 'timeout',
    cause: 'the connection timed out',
    advice: getTimeoutAdvice(settings),
  }),
  [NatsCode.ServerOptionNotAvailable]: (_, { tls }) => (tls?.handshakeFirst ? tlsTerminatedByProxy : tlsNotOffered),
  [NatsCode.ProtocolError]: (error) => ({
    code: 'connectionRefused',
    cause: `the server reported ${quoteServerMessage(error)}`,
    advice: "Check the server's limits and log.",
    ...(isConnectionLimit({ serverText: messageOf(error) }) && {
      advice: connectionLimitAdvice,
      mayBeAtConnectionLimit: true,
    }),
  }),
};

const tlsNotOffered: Diagnosis = {
  code: 'tlsFailed',
  cause: 'the context requires TLS, but the server does not offer it; no credentials were sent',
  advice: 'Use a server with TLS, or remove tls://, "ca" and "cert" from the context.',
};

/**
 * Diagnosis for a proxy that terminates TLS in front of the server. With `tls_first`, the INFO greeting arrives over
 * TLS, so if the greeting offers no TLS, a proxy must have performed the handshake.
 */
const tlsTerminatedByProxy: Diagnosis = {
  code: 'tlsFailed',
  cause:
    'a load balancer or proxy terminates TLS, and the server behind it does not offer TLS; no credentials were sent',
  advice:
    'Configure TLS passthrough to a server that has TLS, or add a "tls" block and "allow_non_tls: true" to ' +
    "the server's configuration.",
};

function getTimeoutAdvice({ tls, webSocketPaths, socksProxy }: ConnectionSettings): string {
  const advice = `Check the address, ${socksProxy === undefined ? '' : 'the proxy, '}the network and whether the server is stalled.`;
  if (webSocketPaths !== undefined) return advice;
  const tlsFirstAdvice = tls?.handshakeFirst ? '' : ' If the server expects the TLS handshake first, set "tls_first".';
  return `${advice}${tlsFirstAdvice} If the port is for WebSocket, use ws:// or wss://.`;
}

function diagnoseUnauthorized(error: unknown, settings: ConnectionSettings): Diagnosis {
  const expiry = settings.credentials.jwt === undefined ? undefined : expiryOfJwt(settings.credentials.jwt);
  const expired = expiry !== undefined && expiry.getTime() <= Date.now();
  if (expired) {
    const cause = `the credentials expired on ${expiry.toISOString()}`;
    return { code: 'unauthorized', cause, advice: 'Update the context with new credentials.' };
  }
  const cause =
    codeOf(error) === (NatsCode.AuthorizationViolation as string)
      ? `the server rejected ${describeCredentials(settings)} (${quoteServerMessage(error)})`
      : `the server reported ${quoteServerMessage(error)}`;
  return { code: 'unauthorized', cause, advice: "Check the context's credentials." };
}

function describeCredentials({ credentials }: ConnectionSettings): string {
  if (credentials.jwt !== undefined) return "the context's credentials";
  if (credentials.seed !== undefined) return "the context's NKEY";
  // Omit the user name, because a token may have been entered in its place by mistake.
  if (credentials.user !== undefined) return 'the user name or password';
  return credentials.token === undefined ? 'a connection without credentials' : "the context's token";
}

/** Diagnoses an error from the operating system, the resolver or the TLS library. */
function diagnoseSystemError(code: string, error: unknown, settings: ConnectionSettings): Diagnosis {
  const text = messageOf(error);
  // The client reports a connection that was closed during its handshake as refused, without a system error.
  const wasClosed =
    error === undefined || code === (NatsCode.ConnectionRefused as string) || code === 'EPIPE' || code === 'ECONNRESET';
  // The same settings have worked in this run, so neither the address nor the certificates are the likely cause.
  if ((wasClosed || error instanceof NoGreetingError) && lastAddressOf(settings) !== undefined) {
    return {
      code: 'connectionRefused',
      cause: 'the connection was closed during its handshake',
      advice: `Check the server and the network. If they are up, the server may be at its connection limit. ${connectionLimitAdvice}`,
      mayBeAtConnectionLimit: true,
    };
  }
  if (error instanceof NoGreetingError) {
    const diagnosisAdvice =
      'Check that it is a NATS server. If it expects the TLS handshake first, set "tls_first" in the context.';
    return {
      code: settings.tls === undefined ? 'connectionRefused' : 'tlsFailed',
      cause: text,
      advice: diagnosisAdvice,
      mayBeAtConnectionLimit: true,
    };
  }
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    return {
      code: 'connectionRefused',
      cause: 'the host name could not be resolved',
      advice: 'Check the address and the network.',
    };
  }
  if (wasClosed) {
    // With TLS 1.3, a server rejects a certificate after the handshake, and its alert may be lost when the connection
    // closes. So may the error of a server that is at its limit of connections.
    const limitAdvice = `The server may be at its connection limit or shutting down. ${connectionLimitAdvice}`;
    if (settings.tls !== undefined) {
      const cause = 'the server closed the connection during the TLS handshake or right after it';
      return {
        code: 'tlsFailed',
        cause,
        advice: `Check "ca", "cert" and "key" in the context, and see the server log for the reason. ${limitAdvice}`,
        mayBeAtConnectionLimit: true,
      };
    }
    return {
      code: 'connectionRefused',
      cause: 'the server closed the connection',
      advice: limitAdvice,
      mayBeAtConnectionLimit: true,
    };
  }
  if (code === 'ETIMEDOUT') {
    return { code: 'timeout', cause: 'the connection timed out', advice: 'Check the address and the network.' };
  }
  if (error instanceof Error && error.name === 'NKeysError') {
    return { code: 'invalidContext', cause: 'the NKEY seed is invalid', advice: 'Replace the seed in the context.' };
  }
  if (isTlsCode(code))
    return { code: 'tlsFailed', cause: describeTlsError(code, text), advice: getTlsAdvice(code, settings) };
  return { code: 'connectionRefused', cause: text, advice: 'Check the address and the network.' };
}

function isTlsCode(code: string): boolean {
  return /^(?:ERR_(?:TLS|SSL|OSSL)|CERT_|UNABLE_TO_|SELF_SIGNED|DEPTH_ZERO|HOSTNAME_MISMATCH|INVALID_CA|EPROTO|TLS$)/.test(
    code,
  );
}

function describeTlsError(code: string, text: string): string {
  if (code === 'CERT_HAS_EXPIRED') return "the server's certificate has expired";
  if (untrustedCodePattern.test(code)) return untrustedCause;
  // OpenSSL prefixes the reason with its source file and line.
  const reason = /SSL alert number|routines:[^:]*:([^:]+)/.exec(text)?.[1] ?? text;
  return `TLS failed (${reason.trim()})`;
}

function getTlsAdvice(code: string, { webSocketPaths }: ConnectionSettings): string {
  if (untrustedCodePattern.test(code)) return untrustedAdvice;
  // TLS 1.2 has no separate alert for a missing client certificate.
  if (code.includes('HANDSHAKE_FAILURE')) {
    return 'The server may require a signature algorithm, cipher or curve that this client lacks, or a client certificate. See the server log for the reason.';
  }
  if (/CERTIFICATE_REQUIRED|BAD_CERTIFICATE|UNKNOWN_CA/.test(code)) {
    return 'The server requires a trusted client certificate. Check "cert" and "key" in the context.';
  }
  if (/WRONG_VERSION|PACKET_LENGTH|RECORD/.test(code)) {
    return webSocketPaths === undefined
      ? 'Check the port and "tls_first" in the context.'
      : 'Check the port. If it has no TLS, use ws:// and remove "ca", "cert" and "tls_first" from the context.';
  }
  return "Check the address and the context's TLS settings.";
}

/** Returns the server's message in double quotes, replacing the single quotes that the client passes on. */
function quoteServerMessage(error: unknown): string {
  return `"${messageOf(error).replace(/^'|'$/g, '')}"`;
}

function codeOf(error: unknown): string {
  // The client wraps system errors, and the wrapped error is more specific.
  if (error instanceof NatsError && error.chainedError !== undefined) return codeOf(error.chainedError) || error.code;
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : '';
}
