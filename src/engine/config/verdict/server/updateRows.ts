import type { ConfigurationKind } from '../../../results/configurationResults';
import type { JsonValue } from '../../../model';
import { isAtLeast } from '../../../util/serverVersion';
import { sameValue } from '../../fields/differences';
import { violation, type RuleInput, type Rule } from './ruleContext';
import { updateTable, type UpdateRow } from './updateTable';

/** Converts the update table's stream or consumer rows to rules. */
export function rulesFromUpdateTable(kind: ConfigurationKind): Rule[] {
  return updateTable[kind].map(
    (row) => (input) =>
      appliesToVersion(row, input.server.version) && isViolated(row, input)
        ? violation(row.field, reasonOf(row, kind))
        : undefined,
  );
}

/** Returns whether a field cannot be unset after it has been set. */
export function isOneWay(kind: ConfigurationKind, field: string): boolean {
  return updateTable[kind].some((row) => row.field === field && row.rule === 'only set');
}

function appliesToVersion({ since, until }: UpdateRow, version: string): boolean {
  return (
    (since === undefined || isAtLeastVersion(version, since)) &&
    (until === undefined || !isAtLeastVersion(version, until))
  );
}

function isAtLeastVersion(version: string, first: string): boolean {
  const [, minor = 0, patch = 0] = first.split('.').map(Number);
  return isAtLeast(version, minor, patch);
}

function isViolated({ field, rule }: UpdateRow, { live = {}, desired }: RuleInput): boolean {
  const [from, to] = [live[field], desired[field]];
  if (rule === 'bars updates') return isSet(from) || isSet(to);
  if (sameValue(field, from, to)) return false;
  const change = !isSet(from) ? 'set' : isSet(to) ? 'replaced' : 'removed';
  return rule !== `only ${change}`;
}

/** Returns whether a value from a normal form is set. */
function isSet(value: JsonValue | undefined): boolean {
  return value !== undefined && value !== null && value !== false && value !== '';
}

const ruleDescriptions: Readonly<Record<UpdateRow['rule'], string>> = {
  'never changes': "change a KIND's",
  'only set': "disable a KIND's",
  'only replaced': "add or remove a KIND's",
  'only removed': "add or replace a KIND's",
  'bars updates': 'update a KIND that has',
};

function reasonOf({ field, rule, since, until, code, text }: UpdateRow, kind: ConfigurationKind): string {
  const versions = [since && `${since} and later`, until && `before ${until}`].filter(Boolean).join(' but ');
  const servers = versions === '' ? 'The server' : `Servers ${versions}`;
  const what = `${ruleDescriptions[rule].replace('KIND', kind)} ${field}`;
  return `${servers} cannot ${what}${code === undefined ? '' : ` (${code})`}. ${text}`;
}
