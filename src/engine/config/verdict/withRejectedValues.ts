import { withoutAnnotations } from '../fields/annotations';
import { newestKnownVersion, omitPaths } from '../fields/serverFields';
import { formatFieldPath } from '../fields/unreadableValue';
import { withoutNullFields } from '../fields/withoutNullFields';
import { InvalidFieldsError } from '../text/configurationError';
import { evaluateCreate } from './evaluateConfiguration';
import { AccountStreams } from './server/accountStreams';

/** Adds the values that the newest server rejects to the error of an unusable file, which would hide them until the next plan. */
export function withRejectedValues({ written, mistakes }: InvalidFieldsError, file: string): InvalidFieldsError {
  const reported = mistakes.map(formatFieldPath);
  const config = omitPaths(withoutNullFields(withoutAnnotations(written.config)), reported);
  const server = { version: newestKnownVersion, clustered: true, streams: new AccountStreams() };
  const rejected = evaluateCreate(written.kind, config, server).flatMap(({ field, verdict, reason }) =>
    verdict === 'refused' && !reported.includes(field) && written.lineOf(field.split('.')) !== undefined
      ? { path: field.split('.'), message: `has a mistake in ${JSON.stringify(field)}: ${reason}` }
      : [],
  );
  return new InvalidFieldsError(file, written, [...mistakes, ...rejected]);
}
