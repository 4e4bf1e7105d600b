import type { JsonObject, JsonValue } from '../../../model';
import { objectField, objectArrayField, stringField, stringArrayField } from './normalForm';
import { mirrorAndSourcesOf } from '../../names/origins';
import { subjectsOverlap } from '../../names/subjects';
import { foldName } from '../../../util/json/repeatedName';

/** Subjects on which the server treats a message as a request, an acknowledgment or part of a transfer. */
const commandSubjects = ['$JS.API.>', '$JS.*.API.>', '$JS.ACK.>', '$JS.FC.>', '$JS.SNAPSHOT.>'];

/**
 * A configuration field that would make the server itself publish to a JetStream control subject, such as an API
 * request, with the account's permissions.
 */
export interface PublishedCommand {
  /** Path of the field, such as `republish.dest`. */
  field: string;
  /** Destination subject, with wildcards for the tokens that depend on the message. */
  subject: string;
  /**
   * Whether commands are published only for stored messages with certain subjects. If false, the destination alone
   * makes the messages commands.
   */
  byMessages: boolean;
}

/**
 * Finds a field in a stream's configuration that would make the server publish commands. For example, an empty message
 * republished to `$JS.API.STREAM.DELETE.ORDERS` deletes ORDERS.
 *
 * @param apiPrefix The context's API prefix, which can point to another account.
 */
export function findStreamCommand(config: JsonObject, apiPrefix: string): PublishedCommand | undefined {
  const stream = withFoldedKeys(config);
  const mirrorAndSources = mirrorAndSourcesOf(stream);
  const transform = objectField(stream, 'subject_transform');
  const republish = objectField(stream, 'republish');
  const destinations = [
    ['subject_transform.dest', stringField(transform ?? {}, 'dest')] as const,
    ...mirrorAndSources.flatMap((mirrorOrSource) => [
      ...objectArrayField(mirrorOrSource, 'subject_transforms').map(
        (each) => ['subject_transforms.dest', stringField(each, 'dest')] as const,
      ),
      ...['api', 'deliver'].map(
        (field) => [`external.${field}`, stringField(objectField(mirrorOrSource, 'external') ?? {}, field)] as const,
      ),
    ]),
    ['republish.dest', stringField(republish ?? {}, 'dest')] as const,
  ].map(([field, destination]) => ({ field, subject: toSubjectPattern(destination), byMessages: false }));
  const definiteCommand = destinations.find(
    ({ subject }) => !/^[*>]/.test(subject) && isCommandSubject(subject, apiPrefix),
  );
  if (definiteCommand !== undefined || republish === undefined) return definiteCommand;
  // If the destination is empty or ">", each message keeps its subject.
  const subject = toSubjectPattern(stringField(republish, 'dest')) || '>';
  const inputSubjects =
    mirrorAndSources.length === 0 && transform === undefined ? stringArrayField(stream, 'subjects') : ['>'];
  const possibleSubjects = subject === '>' ? inputSubjects : [subject];
  return possibleSubjects.some((each) => isCommandSubject(each, apiPrefix))
    ? { field: 'republish.dest', subject, byMessages: true }
    : undefined;
}

/** Detects a push consumer whose deliver subject would turn every message into a command. */
export function findConsumerCommand(config: JsonObject, apiPrefix: string): PublishedCommand | undefined {
  const subject = stringField(withFoldedKeys(config), 'deliver_subject');
  return isCommandSubject(subject, apiPrefix) ? { field: 'deliver_subject', subject, byMessages: false } : undefined;
}

/** Returns the subject that a stream republishes to, with wildcards for the tokens that depend on the message. */
export function republishSubjectOf(config: JsonObject): string | undefined {
  const republish = objectField(withFoldedKeys(config), 'republish');
  return republish === undefined ? undefined : toSubjectPattern(stringField(republish, 'dest')) || '>';
}

function isCommandSubject(subject: string, apiPrefix: string): boolean {
  return subject !== '' && [...commandSubjects, `${apiPrefix}.>`].some((each) => subjectsOverlap(subject, each));
}

/**
 * Converts a mapping destination to a subject pattern. `{{wildcard(1)}}` and `$1` produce one token. Other functions
 * can produce several.
 */
function toSubjectPattern(destination: string): string {
  const tokens = destination
    .split('.')
    .map((token) => (/^\$\d+$|^\{\{\s*wildcard\(/i.test(token) ? '*' : token.includes('{{') ? '>' : token));
  const end = tokens.indexOf('>');
  return (end < 0 ? tokens : tokens.slice(0, end + 1)).join('.');
}

function withFoldedKeys(config: JsonObject): JsonObject {
  const foldKeys = (value: JsonValue | undefined): JsonValue | undefined => {
    if (Array.isArray(value)) return value.map((each) => foldKeys(each) ?? null);
    return typeof value === 'object' && value !== null ? withFoldedKeys(value) : value;
  };
  return Object.fromEntries(Object.entries(config).map(([key, value]) => [foldName(key), foldKeys(value)]));
}
