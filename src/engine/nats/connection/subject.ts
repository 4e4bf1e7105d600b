import { BackupError, ContextError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { findTokenProblem } from '../../util/token';

declare const validated: unique symbol;

/** Matches most valid subjects, and no invalid one. */
const plainSubject = /^[\w$=/-]+(?:\.[\w$=/-]+)*$/;

/**
 * A validated subject without wildcards. A connection accepts only this type for publishes, requests and subscriptions.
 * Only this file creates it, validating each token: a name with a line break would otherwise end the protocol line and
 * inject a command with the user's permissions.
 */
export type Subject = string & { readonly [validated]: true };

/**
 * Appends tokens to a subject.
 *
 * @throws BackupError `invalidOption` if a string is not a single valid token
 */
export function appendSubjectTokens(prefix: Subject, ...tokens: readonly string[]): Subject {
  return joinTokens([prefix, ...tokens.map(validateToken)]);
}

/**
 * Validates a complete subject.
 *
 * @throws BackupError `invalidOption`
 */
export function parseSubject(text: string): Subject {
  // A restore parses two subjects for each key.
  return joinTokens(plainSubject.test(text) ? [text] : text.split('.').map(validateToken));
}

function joinTokens(tokens: readonly string[]): Subject {
  // eslint-disable-next-line no-restricted-syntax -- both callers have validated each token
  return tokens.join('.') as Subject;
}

function validateToken(token: string): string {
  const problem = findTokenProblem(token);
  if (problem === undefined) return token;
  const text = `${JSON.stringify(token)} cannot be part of a subject, because it ${problem}. Nothing was sent.`;
  throw new BackupError('invalidOption', text);
}

/** Returns an API subject as a server in its JetStream domain maps it. That server checks the permission for this form. */
export function withoutDomain(subject: Subject): string {
  return subject.replace(/^\$JS\.[^.]+\.API\./, '$$JS.API.');
}

/** The subject prefixes of a context. */
interface SubjectPrefixes {
  /** Prefix of JetStream API requests. */
  api: Subject;
  /** Prefix of reply inboxes. */
  inbox: Subject;
}

/**
 * Validates and returns a context's JetStream API prefix and inbox prefix.
 *
 * @throws BackupError `invalidContext` if either is not a valid subject.
 */
export function parseSubjectPrefixes({ context, apiPrefix, inboxPrefix }: ConnectionSettings): SubjectPrefixes {
  const prefix = (description: string, text: string) => {
    try {
      return parseSubject(text);
    } catch (cause) {
      const reason = `${description} ${JSON.stringify(text)} is not a valid subject. Edit the context.`;
      throw new ContextError('invalidContext', context, reason, { cause, context });
    }
  };
  return {
    api: prefix('the JetStream API prefix', apiPrefix),
    inbox: prefix('"inbox_prefix"', inboxPrefix ?? '_INBOX'),
  };
}

/**
 * Validates the subject that a server specifies for chunks or their acknowledgments. The reply is untrusted, because it
 * may come from a program in another account, and an empty message to a JetStream API subject could delete a stream.
 * Across gateways, the subject is prefixed with `_GR_` and two more tokens.
 *
 * @throws BackupError `serverError` if it is not a snapshot subject
 */
export function parseSnapshotSubject(text: string, kind: 'ACK' | 'RESTORE', description: string): Subject {
  const withoutGatewayPrefix = text.replace(/^_GR_\.[^.]+\.[^.]+\./, '');
  if (
    withoutGatewayPrefix.startsWith(`$JS.SNAPSHOT.${kind}.`) &&
    text.split('.').every((token) => findTokenProblem(token) === undefined)
  ) {
    return parseSubject(text);
  }
  const advice =
    'Nothing was sent to that subject. Check whether another program is replying to JetStream API requests.';
  throw new BackupError(
    'serverError',
    `${description}: the server specified an unexpected subject for the transfer, ${JSON.stringify(text)}. ${advice}`,
  );
}
