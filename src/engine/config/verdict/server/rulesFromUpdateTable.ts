import type { ConfigurationKind } from '../../../results/configurationResults';
import type { JsonValue } from '../../../model';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { isSameValue } from '../../fields/differences';
import { findRecreationObstacle } from './findRecreationObstacle';
import { createViolation, type RuleInput, type RuleViolation, type ConfigurationRule } from './ruleContext';
import { updateTable, type UpdateRestriction } from './updateTable';

/** Converts the update table's stream or consumer rows to rules. */
export function rulesFromUpdateTable(kind: ConfigurationKind): ConfigurationRule[] {
  return updateTable[kind].map(
    (row) => (input) =>
      appliesToVersion(row, input.server.version) && isViolated(row, input)
        ? createFixedFieldViolation(kind, row, describeRestriction(row, kind), input)
        : undefined,
  );
}

/** Returns the violation for a change that no update can make, with its remedy. Returns none if a recreation makes the change. */
export function createFixedFieldViolation(
  kind: ConfigurationKind,
  { field, isFinal, text }: Pick<UpdateRestriction, 'field' | 'isFinal' | 'text'>,
  restriction: string,
  input: RuleInput,
): RuleViolation | undefined {
  const { live = {}, desired, server } = input;
  const remedy = typeof text === 'string' ? text : text(input);
  if (isFinal || (kind === 'consumer' && !live['durable_name']))
    return createViolation(field, `${restriction} ${remedy}`);
  const obstacle = findRecreationObstacle(kind === 'stream' ? [live, desired] : [server.stream ?? {}], server.version);
  if (obstacle !== undefined)
    return createViolation(field, `${restriction} The stream cannot be recreated, because ${obstacle}. ${remedy}`);
  if (server.recreates) return undefined;
  return createViolation(
    field,
    `${restriction} Recreating the stream can change it, and keeps the messages and consumer positions.`,
  );
}

/** Returns whether a field cannot be unset after it has been set. */
export function isIrreversibleField(kind: ConfigurationKind, field: string): boolean {
  return updateTable[kind].some((row) => row.field === field && row.rule === 'only set');
}

function appliesToVersion({ since, until }: UpdateRestriction, version: string): boolean {
  return (
    (since === undefined || isAtLeastVersion(version, since)) &&
    (until === undefined || !isAtLeastVersion(version, until))
  );
}

function isAtLeastVersion(version: string, minVersion: string): boolean {
  const [, minor = 0, patch = 0] = minVersion.split('.').map(Number);
  return isServerVersionAtLeast(version, minor, patch);
}

function isViolated({ field, rule }: UpdateRestriction, { live = {}, desired }: RuleInput): boolean {
  const from = live[field];
  const to = desired[field];
  if (rule === 'bars updates') return isSet(from) || isSet(to);
  if (isSameValue(field, from, to)) return false;
  const change = !isSet(from) ? 'set' : isSet(to) ? 'replaced' : 'removed';
  return rule !== `only ${change}`;
}

/** Returns whether a value from a normal form is set. */
function isSet(value: JsonValue | undefined): boolean {
  return value !== undefined && value !== null && value !== false && value !== '';
}

const ruleDescriptions: Readonly<Record<UpdateRestriction['rule'], string>> = {
  'never changes': "change a KIND's",
  'only set': "disable a KIND's",
  'only replaced': "add or remove a KIND's",
  'only removed': "add or replace a KIND's",
  'bars updates': 'update a KIND that has',
};

function describeRestriction({ field, rule, since, until, code }: UpdateRestriction, kind: ConfigurationKind): string {
  const versions = [since && `${since} and later`, until && `before ${until}`].filter(Boolean).join(' but ');
  const servers = versions === '' ? 'The server' : `Servers ${versions}`;
  const what = `${ruleDescriptions[rule].replace('KIND', kind)} ${field}`;
  return `${servers} cannot ${what}${code === undefined ? '' : ` (${code})`}.`;
}
