import type { JsonObject } from '../../model';
import type { ConfigurationKind, FieldChange } from '../../results/configurationResults';
import { withoutAnnotations } from '../fields/annotations';
import { describeShortDuration } from '../fields/describeShortDuration';
import { checkFieldType } from '../fields/fieldTypes';
import { fieldAt } from '../fields/knownFields';
import { newestKnownVersion, omitPaths } from '../fields/serverFields';
import { formatFieldPath } from '../fields/unreadableValue';
import { valueAt } from '../fields/valueAt';
import { withoutNullFields } from '../fields/withoutNullFields';
import { InvalidFieldsError } from '../text/configurationError';
import { evaluateCreate } from './evaluateConfiguration';
import { AccountStreams } from './server/accountStreams';
import { stringArrayField } from './server/normalForm';
import { isValidSubject } from './server/subjectChecks';

/** Lists the fields that the newest server rejects whatever the other fields are, without a server. */
export function listRejectedValues(kind: ConfigurationKind, config: JsonObject): FieldChange[] {
  const server = { version: newestKnownVersion, clustered: true, streams: new AccountStreams() };
  return evaluateCreate(kind, config, server).filter(({ field, to: value, verdict }) => {
    if (verdict !== 'refused') return false;
    if (field === 'subjects') return !stringArrayField(config, field).every(isValidSubject);
    const type = fieldAt(kind, field)?.type;
    return (
      type === undefined ||
      checkFieldType(type, valueAt(config, field), server.version) !== undefined ||
      describeShortDuration(kind, { field, value }, true) !== undefined
    );
  });
}

/** Adds those fields to the error of an unusable file, which would hide them until the next plan. */
export function withRejectedValues({ written, mistakes }: InvalidFieldsError, file: string): InvalidFieldsError {
  const config = omitPaths(withoutNullFields(withoutAnnotations(written.config)), mistakes.map(formatFieldPath));
  const rejected = listRejectedValues(written.kind, config).map(({ field, reason }) => ({
    path: field.split('.'),
    message: `has a mistake in ${JSON.stringify(field)}: ${reason}`,
  }));
  return new InvalidFieldsError(file, written, [...mistakes, ...rejected]);
}
