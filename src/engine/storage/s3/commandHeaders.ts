import { createHash } from 'node:crypto';
import type { S3Client } from '@aws-sdk/client-s3';

/** Adds headers to a command that its input has no fields for. They are signed. */
export function withHeaders<Command extends { middlewareStack: unknown }>(
  command: Command,
  headers: Record<string, string>,
): Command {
  (command.middlewareStack as S3Client['middlewareStack']).add(
    (next) => (args) => {
      Object.assign((args.request as { headers: object }).headers, headers);
      return next(args);
    },
    { step: 'build' },
  );
  return command;
}

/** Omits the query parameter `x-id`, with which the SDK names the operation. No service needs it, and some reject it. */
export function omitOperationId(client: S3Client): void {
  client.middlewareStack.add(
    (next) => (args) => {
      delete (args.request as { query: Record<string, unknown> }).query['x-id'];
      return next(args);
    },
    // Before the request is signed.
    { step: 'build' },
  );
}

/** Returns a function that gives the headers of the reply, after the command has been sent. */
export function captureHeaders(command: { middlewareStack: unknown }): () => Record<string, string | undefined> {
  let headers: Record<string, string | undefined> = {};
  (command.middlewareStack as S3Client['middlewareStack']).add(
    (next) => async (args) => {
      const result = await next(args);
      headers = (result.response as { headers: typeof headers }).headers;
      return result;
    },
    { step: 'deserialize' },
  );
  return () => headers;
}

/** Returns the time of a reply by the store's clock, or by this computer's if the reply has none. */
export function timeOf(headers: Record<string, string | undefined>): number {
  return Date.parse(headers['date'] ?? '') || Date.now();
}

/**
 * Sends the checksum that a batch deletion requires as `Content-MD5`. The SDK sends a CRC32 instead, which some services
 * reject (aws-sdk-js-v3#6819).
 */
export function withMd5Checksum<Command extends { middlewareStack: unknown }>(command: Command): Command {
  (command.middlewareStack as S3Client['middlewareStack']).add(
    (next) => (args) => {
      const { headers, body } = args.request as { headers: Record<string, string>; body: string };
      for (const name of Object.keys(headers)) if (/^x-amz-(sdk-)?checksum-/i.test(name)) delete headers[name];
      headers['content-md5'] = createHash('md5').update(body).digest('base64');
      return next(args);
    },
    // After the SDK has added its checksum, and before the request is signed.
    { step: 'build', priority: 'low' },
  );
  return command;
}
