/** Preloaded with `--require`, this sets the clock of a process and its threads back by `JETSTREAM_TEST_DAYS_AGO`. */
import { createHash, createHmac } from 'node:crypto';
import http, { type IncomingMessage, type RequestOptions } from 'node:http';

const shiftMs = Number(process.env['JETSTREAM_TEST_DAYS_AGO']) * 24 * 3_600_000;
const realNow = Date.now;
Date.now = () => realNow() - shiftMs;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) =>
    Reflect.construct(target, args.length === 0 ? [Date.now()] : args, newTarget) as Date,
});

const { request } = http;
http.request = ((options: RequestOptions, onReply: (reply: IncomingMessage) => void) =>
  request({ ...options, headers: signAgain(options) }, onReply)) as typeof request;

/** An object store rejects a signature from another day. */
function signAgain({ method, path = '', headers: original }: RequestOptions): Record<string, string> {
  const time = new Date(realNow()).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const headers: Record<string, string> = { ...(original as object), 'x-amz-date': time };
  const pattern = /Credential=([^/]+)\/\d+\/([^,]+), SignedHeaders=([^,]+)/;
  const [, keyId, service, names = ''] = pattern.exec(headers['authorization'] ?? '') ?? [];
  const scope = `${time.slice(0, 8)}/${service}`;
  const [pathname, query = ''] = (path ?? '').split('?');
  const canonical = [
    method,
    pathname,
    query.replaceAll(/(?<=^|&)[^=&]+(?=&|$)/g, '$&='),
    ...names.split(';').map((name) => `${name}:${new Headers(headers).get(name)}`),
    '',
    names,
    headers['x-amz-content-sha256'],
  ];
  const hash = createHash('sha256').update(canonical.join('\n')).digest('hex');
  const signature = [...scope.split('/'), ['AWS4-HMAC-SHA256', time, scope, hash].join('\n')]
    .reduce(
      (key: Buffer, text) => createHmac('sha256', key).update(text).digest(),
      Buffer.from(`AWS4${process.env['AWS_SECRET_ACCESS_KEY']}`),
    )
    .toString('hex');
  return {
    ...headers,
    authorization: `AWS4-HMAC-SHA256 Credential=${keyId}/${scope}, SignedHeaders=${names}, Signature=${signature}`,
  };
}
