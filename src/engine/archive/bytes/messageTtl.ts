import type { StreamConfig } from '../../model';

const ttlHeaderPrefix = Buffer.from('\r\nNats-TTL:');
const secondsPerUnit: Readonly<Record<string, number>> = {
  ns: 1e-9,
  us: 1e-6,
  µs: 1e-6,
  μs: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3600,
};
const goDurationPattern = /^[+-]?(?:(?:\d+\.?\d*|\.\d+)(?:ns|us|\u00b5s|\u03bcs|ms|s|m|h))+$/;

/** Returns the raw per-message TTL (server 2.11 and later) from the headers in `bytes[start..end)`. */
export function readTtlHeader(bytes: Uint8Array, start: number, end: number): string | undefined {
  const headers = Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start);
  const at = headers.indexOf(ttlHeaderPrefix);
  if (at < 0) return undefined;
  const value = headers.subarray(at + ttlHeaderPrefix.length);
  const size = value.indexOf('\r\n');
  return value.toString('utf8', 0, size < 0 ? value.length : size).replace(/^ +/, '');
}

/**
 * Returns a TTL in whole seconds, 0 for none, `Infinity` for "never", or undefined if a server cannot parse it. Valid values are an
 * empty string, "never", a whole number of seconds, or a Go duration of at least one second. Only a stream without `allow_msg_ttl`
 * accepts messages with other values.
 */
export function parseTtlSeconds(ttl: string): number | undefined {
  if (ttl === '') return 0;
  if (ttl.toLowerCase() === 'never') return Infinity;
  if (/^[+-]?0$/.test(ttl)) return undefined;
  if (!goDurationPattern.test(ttl)) return /^\d+$/.test(ttl) ? Number(ttl) : undefined;
  const parts = ttl.matchAll(/([\d.]+)([a-z\u00b5\u03bc]+)/g);
  const totalSeconds = [...parts].reduce(
    (total, [, count, unit]) => total + Number(count) * (secondsPerUnit[unit ?? ''] ?? 0),
    0,
  );
  return !ttl.startsWith('-') && totalSeconds >= 1 ? Math.floor(totalSeconds) : undefined;
}

/** Returns the age in nanoseconds at which a stream removes a message with the given `Nats-TTL` header, or `Infinity`. */
export function lifetimeOf(config: StreamConfig, ttl = ''): number {
  const ttlSeconds = config['allow_msg_ttl'] === true ? (parseTtlSeconds(ttl) ?? 0) : 0;
  if (ttlSeconds === Infinity) return Infinity;
  return Math.min(ttlSeconds * 1e9 || Infinity, Number(config.max_age ?? 0) || Infinity);
}
